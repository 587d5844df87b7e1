#include "node/saga/catalog.h"

#include <utility>

#include "core/base/mutant.h"
#include "core/rdf/text.h"
#include "node/auth/access.h"
#include "node/auth/owner_name.h"
#include "node/base/fields.h"
#include "node/cluster/cluster_metadata.h"
#include "node/feature/owners.h"
#include "node/shard/shards.h"

namespace quadraft::node::saga {
namespace {

constexpr std::string_view kSagaEpochRecord = "saga/epoch";
constexpr uint32_t kFormatsWithOwnerGenerations = 17;
// A full table of records must never prevent the removal of an account.
constexpr size_t kRecordsForGenerationsMax = txn::kRecordsMax / 2;

DefinitionRecord DecodeDefinitionRecord(std::string_view, std::string_view encoded) {
  FieldReader in(encoded);
  DefinitionRecord record;
  record.version = in.Number();
  record.text = in.Text();
  return record;
}

std::string EncodeDefinitionRecord(const DefinitionRecord& record) {
  FieldWriter out;
  out.Number(record.version);
  out.Text(record.text);
  return out.encoded();
}

std::string EncodeTrigger(const TriggerRecord& trigger) {
  FieldWriter out;
  for (const std::string* text : {&trigger.saga, &trigger.nonce, &trigger.epoch}) out.Text(*text);
  for (const std::string& term : trigger.pattern) out.Text(term);
  out.User(trigger.owner);
  out.Number(trigger.hold.value());
  out.Number(static_cast<uint64_t>(trigger.renewed.unix_us));
  for (const bool flag : {trigger.lost, trigger.gap, trigger.scan}) out.Number(flag ? 1 : 0);
  return out.encoded();
}

StatusOr<TriggerRecord> DecodeTrigger(std::string_view key, std::string_view encoded) {
  FieldReader in(encoded);
  TriggerRecord trigger;
  trigger.dataset = rdf::SplitDatasetKey(key).dataset;
  trigger.name = rdf::SplitDatasetKey(key).name;
  for (std::string* text : {&trigger.saga, &trigger.nonce, &trigger.epoch}) *text = in.Text();
  for (std::string& term : trigger.pattern) term = in.Text();
  trigger.owner = in.User();
  trigger.hold = Timestamp(in.Number());
  trigger.renewed = {static_cast<int64_t>(in.Number())};
  for (bool* flag : {&trigger.lost, &trigger.gap, &trigger.scan}) *flag = in.Flag();
  QR_RETURN_IF_ERROR(in.Finish("record of a trigger"));
  trigger.read_as = Fingerprint(encoded);
  return trigger;
}

}  // namespace

Parameters TriggerRecord::Given() const {
  Parameters given = {{"subject", ""}, {"predicate", ""}, {"object", ""}};
  // The default graph has no name.
  if (pattern.back() != "default") given.push_back({"graph", ""});
  return given;
}

Catalog::Catalog(const FeatureContext& context)
    : context_(context),
      definitions_(context, "saga/definition/", DecodeDefinitionRecord, EncodeDefinitionRecord),
      triggers_(context, "saga/trigger/", DecodeTrigger, EncodeTrigger) {}

bool Catalog::used() const { return records().Find(kSagaEpochRecord) != nullptr; }

const std::string& Catalog::epoch() {
  if (epoch_of_ != records().summary()) {
    epoch_of_ = records().summary();
    epoch_ = StrCat(EpochOf(records()));
  }
  return epoch_;
}

bool Catalog::paused() {
  const std::string* const allowed = records().Find(kSagaEpochRecord);
  return allowed != nullptr && *allowed != epoch() && !QR_MUTANT("restored-saga-calls-out");
}

bool Catalog::running() {
  const Shards& shards = context_.shards;
  return used() && !paused() && !shards.awaits_directory() && !shards.has_left() &&
         shards.CheckServesData().ok() && !shards.system().is_witness();
}

Task<Status> Catalog::BeginPause() {
  return ChangeRecord(context_, std::string(kSagaEpochRecord), [](auto* allowed) {
    *allowed = allowed->value_or("unknown");
    return OkStatus();
  });
}

Task<Status> Catalog::EndPause() {
  if (!paused()) co_return OkStatus();
  co_return co_await SetRecord(context_, std::string(kSagaEpochRecord), epoch());
}

bool Catalog::Exists(std::string_view dataset) const {
  return context_.access.DatasetNameOf(dataset).ok();
}

DatasetIds Catalog::Datasets() {
  std::set<std::string> ids = {std::string()};
  if (!used() || paused()) {
    for (const auto& [id, name] : DatasetNamesIn(records())) ids.insert(id);
  }
  for (const auto& [key, record] : definitions_.all()) {
    const std::string_view id = rdf::SplitDatasetKey(key).dataset;
    if (Exists(id)) ids.emplace(id);
  }
  return DatasetIds(ids.begin(), ids.end());
}

Task<Status> Catalog::Remember(const SagaState& state) {
  const auto as_deleted = [version = state.version](std::optional<DefinitionRecord>* record) {
    if (!*record) record->emplace().version = version;
    return OkStatus();
  };
  return definitions_.Change(rdf::KeyInDataset(state.dataset, state.name), as_deleted);
}

StatusOr<DefinitionVersion> Catalog::Find(std::string_view dataset, std::string_view name) {
  QR_RETURN_IF_ERROR(CheckName("saga", name));
  QR_ASSIGN_OR_RETURN(const DefinitionRecord* const record,
                      definitions_.Find(rdf::KeyInDataset(dataset, name)));
  if (record == nullptr || record->text.empty())
    return NotFound("no saga is defined as '", name, "'; `quadraft saga define` defines one");
  QR_ASSIGN_OR_RETURN(DefinitionPtr parsed, Parse(record->text));
  return DefinitionVersion{std::string(name), record->version, std::move(parsed),
                           std::string(dataset)};
}

std::vector<DefinitionVersion> Catalog::Definitions(std::optional<std::string_view> dataset) const {
  std::vector<DefinitionVersion> all;
  for (const auto& [key, record] : definitions_.all()) {
    const auto [id, name] = rdf::SplitDatasetKey(key);
    if (record.ok() && !record->text.empty() && dataset.value_or(id) == id && Exists(id))
      all.push_back({std::string(name), record->version, nullptr, std::string(id)});
  }
  return all;
}

Task<StatusOr<DefinitionVersion>> Catalog::Define(std::string dataset, std::string name,
                                                  std::string text, bool* created) {
  QR_CO_RETURN_IF_ERROR(CheckName("saga", name));
  QR_CO_ASSIGN_OR_RETURN(const DefinitionPtr parsed, Parse(rdf::WithoutByteOrderMark(text)));
  for (const TriggerRecord& trigger : Triggers(dataset)) {
    if (trigger.saga != name) continue;
    // Each insert would otherwise be used up by a saga that fails.
    const std::string why = StrCat("the trigger '", trigger.name,
                                   "' starts this saga, and gives it only the terms of a quad");
    QR_CO_RETURN_IF_ERROR(Annotate(CheckNeedsAtStart(parsed->definition, trigger.Given()), why));
  }
  QR_CO_RETURN_IF_ERROR(co_await EnsureClusterId(context_));
  const std::string key = rdf::KeyInDataset(dataset, name);
  DefinitionRecord record;
  RecordPlan plan = [&]() -> StatusOr<RecordChanges> {
    QR_ASSIGN_OR_RETURN(const DefinitionRecord* const before, definitions_.Find(key));
    record = before == nullptr ? DefinitionRecord() : *before;
    *created = record.text.empty();
    if (*created && Definitions().size() >= kDefinitionsMax)
      return AlreadyExists("the cluster has ", kDefinitionsMax, " definitions; delete one first");
    if (std::exchange(record.text, parsed->text) != parsed->text) ++record.version;
    RecordChanges changes = {definitions_.Replacing(key, record)};
    if (!used()) changes.push_back({std::string(kSagaEpochRecord), epoch(), std::nullopt});
    return changes;
  };
  QR_CO_RETURN_IF_ERROR(co_await ChangeRecords(context_, std::move(plan)));
  co_return DefinitionVersion{name, record.version, parsed, dataset};
}

Task<Status> Catalog::Remove(std::string dataset, std::string name) {
  std::string key = rdf::KeyInDataset(dataset, name);
  return definitions_.Change(std::move(key), [=, this](std::optional<DefinitionRecord>* record) {
    QR_RETURN_IF_ERROR(Find(dataset, name).status());
    for (const TriggerRecord& trigger : Triggers(dataset)) {
      if (trigger.saga != name) continue;
      return AlreadyExists("nothing was done: the trigger '", trigger.name,
                           "' starts this saga; drop it first");
    }
    (*record)->text.clear();
    return OkStatus();
  });
}

StatusOr<DefinitionPtr> Catalog::Parse(std::string_view text) {
  std::string digest = Fingerprint(text).ToHex();
  if (DefinitionPtr known = Cached(digest); known != nullptr && known->text == text) return known;
  QR_ASSIGN_OR_RETURN(Definition definition, ParseDefinition(text));
  if (cache_.size() >= kCachedMax) cache_.clear();
  ParsedDefinition parsed{std::string(text), digest, std::move(definition)};
  return cache_[std::move(digest)] = std::make_shared<const ParsedDefinition>(std::move(parsed));
}

DefinitionPtr Catalog::Cached(const std::string& digest) const {
  const auto found = cache_.find(digest);
  return found == cache_.end() ? nullptr : found->second;
}

StatusOr<TriggerRecord> Catalog::FindTrigger(std::string_view dataset,
                                             std::string_view name) const {
  QR_RETURN_IF_ERROR(CheckName("trigger", name));
  QR_ASSIGN_OR_RETURN(const TriggerRecord* const trigger,
                      triggers_.Find(rdf::KeyInDataset(dataset, name)));
  if (trigger == nullptr || !Exists(dataset)) return NotFound("there is no trigger '", name, "'");
  return *trigger;
}

std::vector<TriggerRecord> Catalog::Triggers(std::optional<std::string_view> dataset) const {
  std::vector<TriggerRecord> all;
  for (const auto& [key, trigger] : triggers_.all()) {
    if (trigger.ok() && (!dataset || *dataset == trigger->dataset) && Exists(trigger->dataset))
      all.push_back(*trigger);
  }
  return all;
}

Task<Status> Catalog::Disown(std::vector<txn::RecordChange>* changes, MonotonicTime) const {
  const std::set<std::string> removed = OwnersRemovedBy(*changes);
  if (removed.empty()) co_return OkStatus();
  for (TriggerRecord& trigger : Triggers()) {
    if (removed.contains(OwnerNameOf(&trigger.owner))) {
      trigger.owner = {};
      changes->push_back(ChangeOf(trigger));
    }
  }
  if (context_.system.formats() < kFormatsWithOwnerGenerations ||
      records().summary().count >= kRecordsForGenerationsMax)
    co_return OkStatus();
  for (const std::string& owner : removed) {
    if (!used() && records().Find(GenerationRecordOf(owner)) == nullptr) continue;
    FieldWriter next;
    next.Number(GenerationOf(owner) + 1);
    changes->push_back({GenerationRecordOf(owner), next.encoded(), std::nullopt});
  }
  co_return OkStatus();
}

uint64_t Catalog::GenerationOf(std::string_view owner) const {
  return GenerationIn(records(), owner);
}

auth::Principal Catalog::OwnerOf(const SagaState& state) const {
  return PresentOwner(records(), state.owner, state.owner_generation);
}

txn::RecordChange Catalog::ChangeOf(const TriggerRecord& trigger) const {
  return {triggers_.NameOf(trigger.key()), EncodeTrigger(trigger), trigger.read_as};
}

Task<Status> Catalog::WriteTrigger(const TriggerRecord& trigger) {
  return context_.metadata.Change({ChangeOf(trigger)}, context_.Deadline());
}

Task<Status> Catalog::RemoveTrigger(const TriggerRecord& trigger) {
  return context_.metadata.Change(
      {{triggers_.NameOf(trigger.key()), std::nullopt, trigger.read_as}}, context_.Deadline());
}

Task<Status> Catalog::RemoveUnreadableTrigger(std::string_view dataset, std::string_view name) {
  const std::string key = rdf::KeyInDataset(dataset, name);
  return context_.metadata.Change({triggers_.Replacing(key, std::nullopt)}, context_.Deadline());
}

}  // namespace quadraft::node::saga
