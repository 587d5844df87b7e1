#include "node/saga/catalog.h"

#include <utility>

#include "core/base/mutant.h"
#include "core/rdf/text.h"
#include "node/auth/owner_name.h"
#include "node/base/service.h"
#include "node/cluster/cluster_metadata.h"
#include "node/feed/cursor.h"
#include "node/saga/fields.h"
#include "node/shard/shards.h"

namespace quadraft::node::saga {
namespace {

constexpr std::string_view kDefinitionRecords = "saga/definition/";
constexpr std::string_view kTriggerRecords = "saga/trigger/";
constexpr std::string_view kSagaEpochRecord = "saga/epoch";
constexpr uint32_t kFormatsWithOwnerGenerations = 17;
// A full table of records must never prevent the removal of an account.
constexpr size_t kRecordsForGenerationsMax = txn::kRecordsMax / 2;

// The record outlives the account, so it does not spell out its name.
std::string GenerationRecordOf(std::string_view owner) {
  return StrCat("saga/generation/", Fingerprint(owner).ToHex());
}

struct DefinitionRecord {
  uint64_t version = 0;
  // This is empty if the definition was deleted or has never existed.
  std::string text;
};

DefinitionRecord DecodeDefinitionRecord(const std::string* encoded) {
  if (encoded == nullptr) return {};
  FieldReader in(*encoded);
  DefinitionRecord record;
  record.version = in.Number();
  record.text = in.Text();
  return record;
}

std::string EncodeDefinitionRecord(uint64_t version, std::string_view text) {
  FieldWriter out;
  out.Number(version);
  out.Text(text);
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

StatusOr<TriggerRecord> DecodeTrigger(std::string_view name, std::string_view encoded) {
  FieldReader in(encoded);
  TriggerRecord trigger;
  trigger.name = name;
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

template <typename Visit>
void ForEachRecordIn(const txn::RecordTable& table, std::string_view prefix, Visit visit) {
  const auto& all = table.records();
  for (auto it = all.lower_bound(prefix); it != all.end() && it->first.starts_with(prefix); ++it)
    visit(it->first.substr(prefix.size()), it->second);
}

}  // namespace

const txn::RecordTable& Catalog::records() const {
  return context_.shards.system().state().records();
}

Task<Status> Catalog::Freshen() {
  Shard& system = context_.shards.system();
  if (system.is_witness())
    co_return Unavailable("node ", context_.self, " is a witness and holds no data; ask another");
  QR_CO_RETURN_IF_ERROR(co_await system.Freshen(context_.Deadline()));
  QR_CO_RETURN_IF_ERROR(CheckApplicationFormats(system.formats(), "sagas"));
  co_return context_.shards.CheckServesData();
}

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

Task<Status> Catalog::Change(txn::RecordChange change) {
  std::vector<txn::RecordChange> changes;
  // Without an id, a restored copy of the cluster would have the same epoch.
  if (records().Find(kClusterRecord) == nullptr) {
    std::vector<txn::RecordChange> id;
    id.push_back({std::string(kClusterRecord), NewClusterId(context_.env), std::nullopt});
    QR_CO_RETURN_IF_ERROR(co_await context_.metadata.Change(std::move(id), context_.Deadline()));
  }
  changes.push_back(std::move(change));
  if (!used()) changes.push_back({std::string(kSagaEpochRecord), epoch(), std::nullopt});
  co_return co_await context_.metadata.Change(std::move(changes), context_.Deadline());
}

Task<Status> Catalog::BeginPause() {
  std::vector<txn::RecordChange> changes = {
      {std::string(kSagaEpochRecord), "unknown", Fingerprint("")}};
  const Status changed = co_await context_.metadata.Change(std::move(changes), context_.Deadline());
  if (!absl::IsAborted(changed)) co_return changed;
  co_return co_await Freshen();
}

Task<Status> Catalog::EndPause() {
  if (!paused()) co_return OkStatus();
  txn::RecordChange change{std::string(kSagaEpochRecord), epoch(), std::nullopt};
  co_return co_await Change(std::move(change));
}

StatusOr<DefinitionVersion> Catalog::Find(std::string_view name) {
  QR_RETURN_IF_ERROR(CheckName("saga", name));
  const DefinitionRecord record =
      DecodeDefinitionRecord(records().Find(StrCat(kDefinitionRecords, name)));
  if (record.text.empty())
    return NotFound("no saga is defined as '", name, "'; `quadraft saga define` defines one");
  QR_ASSIGN_OR_RETURN(DefinitionPtr parsed, Parse(record.text));
  return DefinitionVersion{std::string(name), record.version, std::move(parsed)};
}

std::vector<DefinitionVersion> Catalog::Definitions() const {
  std::vector<DefinitionVersion> all;
  ForEachRecordIn(records(), kDefinitionRecords, [&](std::string name, const std::string& value) {
    const DefinitionRecord record = DecodeDefinitionRecord(&value);
    if (!record.text.empty()) all.push_back({std::move(name), record.version, nullptr});
  });
  return all;
}

Task<StatusOr<DefinitionVersion>> Catalog::Define(std::string name, std::string text,
                                                  bool* created) {
  QR_CO_RETURN_IF_ERROR(CheckName("saga", name));
  QR_CO_ASSIGN_OR_RETURN(const DefinitionPtr parsed, Parse(rdf::WithoutByteOrderMark(text)));
  const std::string key = StrCat(kDefinitionRecords, name);
  const DefinitionRecord before = DecodeDefinitionRecord(records().Find(key));
  DefinitionVersion defined{name, before.version, parsed};
  *created = before.text.empty();
  if (before.text == parsed->text) co_return defined;
  for (const TriggerRecord& trigger : Triggers()) {
    if (trigger.saga != name) continue;
    // Each insert would otherwise be used up by a saga that fails.
    Parameters given = {{"subject", ""}, {"predicate", ""}, {"object", ""}};
    if (trigger.pattern.back() != "default") given.push_back({"graph", ""});
    const std::string why = StrCat("the trigger '", trigger.name,
                                   "' starts this saga, and gives it only the terms of a quad");
    QR_CO_RETURN_IF_ERROR(Annotate(CheckNeedsAtStart(parsed->definition, given), why));
  }
  if (*created && Definitions().size() >= kDefinitionsMax)
    co_return AlreadyExists("the cluster has ", kDefinitionsMax, " definitions; delete one first");
  txn::RecordChange change{key, EncodeDefinitionRecord(++defined.version, parsed->text),
                           records().FingerprintOf(key)};
  QR_CO_RETURN_IF_ERROR(co_await Change(std::move(change)));
  co_return defined;
}

Task<Status> Catalog::Remove(std::string name) {
  QR_CO_ASSIGN_OR_RETURN(const DefinitionVersion found, Find(name));
  for (const TriggerRecord& trigger : Triggers()) {
    if (trigger.saga != name) continue;
    co_return AlreadyExists("nothing was done: the trigger '", trigger.name,
                            "' starts this saga; drop it first");
  }
  const std::string key = StrCat(kDefinitionRecords, name);
  txn::RecordChange change{key, EncodeDefinitionRecord(found.version, ""),
                           records().FingerprintOf(key)};
  co_return co_await Change(std::move(change));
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

StatusOr<TriggerRecord> Catalog::FindTrigger(std::string_view name) const {
  QR_RETURN_IF_ERROR(CheckName("trigger", name));
  const std::string* const encoded = records().Find(StrCat(kTriggerRecords, name));
  if (encoded == nullptr) return NotFound("there is no trigger '", name, "'");
  return DecodeTrigger(name, *encoded);
}

std::vector<TriggerRecord> Catalog::Triggers() const {
  std::vector<TriggerRecord> all;
  ForEachRecordIn(records(), kTriggerRecords, [&](std::string_view name, std::string_view value) {
    if (auto trigger = DecodeTrigger(name, value); trigger.ok()) all.push_back(*std::move(trigger));
  });
  return all;
}

Task<Status> Catalog::Disown(std::vector<txn::RecordChange>* changes, MonotonicTime) const {
  const std::set<std::string> removed = OwnersRemovedBy(*changes);
  if (removed.empty()) co_return OkStatus();
  for (TriggerRecord& trigger : Triggers()) {
    if (removed.contains(OwnerNameOf(&trigger.owner))) {
      trigger.owner = {};
      changes->push_back(
          {StrCat(kTriggerRecords, trigger.name), EncodeTrigger(trigger), trigger.read_as});
    }
  }
  if (!used() || context_.shards.system().formats() < kFormatsWithOwnerGenerations ||
      records().summary().count >= kRecordsForGenerationsMax)
    co_return OkStatus();
  for (const std::string& owner : removed) {
    FieldWriter next;
    next.Number(GenerationOf(owner) + 1);
    changes->push_back({GenerationRecordOf(owner), next.encoded(), std::nullopt});
  }
  co_return OkStatus();
}

uint64_t Catalog::GenerationOf(std::string_view owner) const {
  const std::string* const stored = records().Find(GenerationRecordOf(owner));
  return stored == nullptr ? 0 : FieldReader(*stored).Number();
}

auth::Principal Catalog::OwnerOf(const SagaState& state) const {
  if (state.owner_generation >= GenerationOf(OwnerNameOf(&state.owner))) return state.owner;
  return {.name = StrCat(state.owner.name, " (removed)"), .proof = "password"};
}

Task<Status> Catalog::WriteTrigger(TriggerRecord trigger) {
  txn::RecordChange change{StrCat(kTriggerRecords, trigger.name), EncodeTrigger(trigger),
                           trigger.read_as};
  co_return co_await Change(std::move(change));
}

Task<Status> Catalog::RemoveTrigger(TriggerRecord trigger) {
  txn::RecordChange change{StrCat(kTriggerRecords, trigger.name), std::nullopt, trigger.read_as};
  co_return co_await Change(std::move(change));
}

}  // namespace quadraft::node::saga
