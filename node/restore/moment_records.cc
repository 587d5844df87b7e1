#include "node/restore/moment_records.h"

#include <algorithm>
#include <utility>

#include "core/rdf/internal_graph.h"
#include "node/cluster/cluster_metadata.h"
#include "node/cluster/dataset_records.h"
#include "node/cluster/live_settings.h"
#include "node/ledger/records.h"
#include "node/privacy/stored_forms.h"
#include "node/restore/record_versions.h"
#include "node/txn/schema_guard.h"

namespace quadraft::node {
namespace {

constexpr std::string_view kMergeableRecords = "merge/graph/";

}  // namespace

void MomentRecords::NoteQuad(const std::array<std::string_view, 4>& terms) {
  if (terms[3].find("urn:quadraft:") == std::string_view::npos) return;
  const rdf::Term graph = rdf::DecodeTerm(terms[3]).value_or(rdf::Term());
  if (const std::string_view id = rdf::DatasetOfGraph(graph); !id.empty()) datasets_.emplace(id);
  if (!rdf::IsInternalGraph(graph)) return;
  const auto [dataset, name] = rdf::SplitInternalGraph(graph);
  if (!dataset.empty()) datasets_.emplace(dataset);
  internal_names_.emplace(rdf::FamilyOfInternalName(graph.value));
  if (name == "ledger") internal_names_.emplace(terms[1]);
  if (name == "merge/creations") internal_names_.emplace(terms[0]);
  if (name == "expiry")
    expiry_records_.insert({std::string(kErasureKeyRecord), std::string(kExpiryRecord),
                            ExpiringDatasetRecord(dataset)});
}

bool MomentRecords::HasInternalName(std::string_view part) const {
  return std::ranges::any_of(
      internal_names_, [part](const std::string& name) { return name.find(part) != name.npos; });
}

bool MomentRecords::IsNeeded(std::string_view name, std::string_view value) const {
  const auto has_graph = [this](std::string_view graph) {
    return internal_names_.contains(rdf::InternalGraph(graph).value);
  };
  if (expiry_records_.contains(name)) return true;
  if (name == kHasDatasetsRecord) return !datasets_.empty();
  if (name == kShapesRecord) return has_graph("schema");
  if (name == kErasureKeyRecord) return has_graph("erasures");
  if (name.starts_with(kMergeableRecords)) {
    const auto [dataset, id] = rdf::SplitDatasetKey(name.substr(kMergeableRecords.size()));
    return HasInternalName(rdf::InternalGraphIn(dataset, StrCat("merge/", id)).value) ||
           HasInternalName(rdf::InternalGraphIn(dataset, StrCat("dots/", id)).value);
  }
  if (!name.starts_with(kLedgerRecords)) return false;
  const auto ledger = LedgerRecord::Decode(name.substr(kLedgerRecords.size()), value);
  return ledger.ok() && HasInternalName(ledger->id);
}

void MomentRecords::ChooseDatasets(const txn::RecordTable& earlier, const txn::RecordTable& later) {
  const auto before = DatasetNamesIn(earlier), after = DatasetNamesIn(later);
  for (const std::string& id : datasets_) {
    const std::string dropped = StrCat(kDroppedDatasetRecords, id);
    if (before.contains(id) || earlier.Find(dropped) != nullptr) continue;
    // The cluster remembers the name of a dropped dataset for about an hour.
    std::string name = after.contains(id)               ? after.at(id)
                       : later.Find(dropped) != nullptr ? *later.Find(dropped)
                                                        : "";
    const auto successor = FindDataset(later, name);
    const bool is_taken = chosen_.contains(StrCat(kDatasetRecords, name)) ||
                          (successor && successor->id != id && datasets_.contains(successor->id));
    if (name.empty() || is_taken) name = "restored-" + id;
    chosen_[StrCat(kDatasetRecords, name)] =
        after.contains(id) && successor ? successor->Encode() : DatasetRecord{id}.Encode();
    if (!after.contains(id)) uncertain_.insert("the dataset " + name);
    if (const auto replaced = FindDataset(earlier, name))
      chosen_[StrCat(kDroppedDatasetRecords, replaced->id)] = name;
    for (const std::string& record : kinds_.RecordsOf(id, later)) {
      if (kinds_.OfRecord(record).reach == StateKind::kExactMoment)
        chosen_[record] = *later.Find(record);
    }
  }
}

std::vector<txn::RecordChange> MomentRecords::Choose(const txn::RecordTable& earlier,
                                                     const txn::RecordTable& later) {
  if (auto changes = ChangesUpTo(at_, earlier, later, kinds_)) {
    txn::RecordTable exact = earlier;
    exact_ = exact.Apply(*changes).ok();
    // A transaction that overlaps the creation of its dataset can have the lower timestamp.
    const auto names = DatasetNamesIn(exact);
    for (const std::string& id : datasets_)
      exact_ &= names.contains(id) || exact.Find(StrCat(kDroppedDatasetRecords, id)) != nullptr;
    if (exact_) return *std::move(changes);
  }
  ChooseDatasets(earlier, later);
  for (const auto& [name, value] : later.records()) {
    const std::string* const old = earlier.Find(name);
    if (IsNeeded(name, value) && (old == nullptr || !IsNeeded(name, *old))) chosen_[name] = value;
  }
  // Those records need the formats of their features, and no later index may get their numbers.
  for (const std::string_view name : {kFormatsRecord, std::string_view("index/last")}) {
    if (!chosen_.empty() && later.Find(name) != nullptr)
      chosen_[std::string(name)] = *later.Find(name);
  }
  for (const txn::RecordTable* const records : {&earlier, &later}) {
    for (const auto& [name, value] : records->records()) {
      if (chosen_.contains(name) || earlier.FingerprintOf(name) == later.FingerprintOf(name))
        continue;
      if (name.starts_with(kDatasetRecords))
        uncertain_.insert("the dataset " + name.substr(kDatasetRecords.size()));
      if (name.starts_with(kSettingRecords) &&
          kinds_.OfRecord(name).reach == StateKind::kExactMoment)
        uncertain_.insert("the setting " + name.substr(kSettingRecords.size()));
      if (name.starts_with(kPrefixRecords) || name.starts_with(kDatasetPrefixRecords))
        uncertain_.insert("a stored prefix");
      if (name.starts_with(kIndexRecords)) uncertain_.insert("an index");
      if (earlier.Find(name) != nullptr && later.Find(name) != nullptr) continue;
      if (name.starts_with(kLedgerRecords))
        uncertain_.insert("the ledger " + name.substr(kLedgerRecords.size()));
      if (name.starts_with(kMergeableRecords)) uncertain_.insert("a mergeable graph");
    }
  }
  std::vector<txn::RecordChange> changes;
  for (const auto& [name, value] : chosen_) changes.push_back({name, value});
  return changes;
}

}  // namespace quadraft::node
