#include "node/restore/record_versions.h"

#include <algorithm>
#include <cstdlib>
#include <functional>
#include <iterator>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/mutant.h"
#include "node/backup/backups.h"
#include "node/backup/portable_records.h"
#include "node/cluster/cluster_metadata.h"
#include "node/cluster/dataset_records.h"
#include "node/ledger/records.h"
#include "node/privacy/stored_forms.h"
#include "node/txn/oracle.h"

namespace quadraft::node {
namespace {

// A version's value is this and the old value, or empty if the record did not exist.
constexpr std::string_view kExisted = "=";

struct RecordVersion {
  Timestamp at;
  std::string name;
  std::string_view value;

  std::string Key() const { return RecordVersionName(at, name); }
};

// The oldest comes first.
std::vector<RecordVersion> VersionsIn(const txn::RecordTable& records) {
  std::vector<RecordVersion> versions;
  VisitRecords(records, kRecordVersions, [&](std::string_view rest, const std::string& value) {
    versions.push_back({Timestamp(std::strtoull(std::string(rest).c_str(), nullptr, 10)),
                        std::string(rest.substr(rest.find('/') + 1)), value});
  });
  return versions;
}

// The progress of a ledger and the signals to the expiry job mean nothing to a restored cluster.
bool ChangesMeaning(const StateKinds& kinds, const txn::RecordTable& records,
                    const txn::RecordChange& change) {
  // The records of a moment need the formats of that moment.
  if (kinds.OfRecord(change.name).reach != StateKind::kExactMoment && change.name != kFormatsRecord)
    return false;
  const std::string* const old = records.Find(change.name);
  if (old == nullptr || !change.value) return old != nullptr || change.value.has_value();
  if (!change.name.starts_with(kLedgerRecords))
    return change.name != kExpiryRecord && *old != *change.value;
  const std::string ledger = change.name.substr(kLedgerRecords.size());
  const auto before = LedgerRecord::Decode(ledger, *old);
  const auto after = LedgerRecord::Decode(ledger, *change.value);
  return !before.ok() || !after.ok() || before->id != after->id ||
         before->dropping != after->dropping;
}

// Replaces the versions up to `at` by a gap.
std::vector<txn::RecordChange> GapThrough(const txn::RecordTable& records, Timestamp at) {
  std::vector<txn::RecordChange> changes;
  for (const RecordVersion& version : VersionsIn(records)) {
    if (version.at <= at) changes.push_back({version.Key(), std::nullopt});
  }
  changes.push_back({RecordVersionName(at, ""), ""});
  return changes;
}

}  // namespace

std::vector<txn::RecordChange> VersionsFor(const txn::RecordTable& records,
                                           const std::vector<txn::RecordChange>& changes,
                                           Timestamp allocated, const StateKinds& kinds) {
  const std::vector<RecordVersion> kept = VersionsIn(records);
  // A change with a higher timestamp may have overtaken this one, which then counts as its part.
  const bool is_overtaken =
      !kept.empty() && (kept.back().at > allocated || QR_MUTANT("record-version-too-old"));
  const Timestamp at = is_overtaken ? kept.back().at : allocated;
  std::vector<txn::RecordChange> added;
  size_t bytes = 0;
  for (const txn::RecordChange& change : changes) {
    std::string key = RecordVersionName(at, change.name);
    if (!ChangesMeaning(kinds, records, change) || records.Find(key) != nullptr) continue;
    const std::string* const old = records.Find(change.name);
    std::string value = old == nullptr ? "" : StrCat(kExisted, *old);
    if (key.size() + value.size() > txn::kRecordBytesMax) return GapThrough(records, at);
    bytes += key.size() + value.size();
    added.push_back({std::move(key), std::move(value)});
  }
  size_t count = added.size();
  const auto fits = [&] { return count <= kRecordVersionsMax && bytes <= kRecordVersionBytesMax; };
  if (!fits() || records.summary().count + changes.size() + count >= txn::kRecordsMax)
    return GapThrough(records, at);
  for (auto version = kept.rbegin(); version != kept.rend(); ++version) {
    ++count;
    bytes += version->Key().size() + version->value.size();
    if (fits()) continue;
    std::ranges::move(GapThrough(records, version->at), std::back_inserter(added));
    break;
  }
  return added;
}

std::optional<std::vector<txn::RecordChange>> ChangesUpTo(Timestamp at,
                                                          const txn::RecordTable& earlier,
                                                          const txn::RecordTable& later,
                                                          const StateKinds& kinds) {
  for (const txn::RecordTable* const records : {&earlier, &later}) {
    if (records->Find(RecordVersionName(Timestamp(), "")) == nullptr) return std::nullopt;
  }
  // The first value that a name gets is that of the moment.
  std::map<std::string, std::optional<std::string>> values;
  for (const RecordVersion& version : VersionsIn(later)) {
    if (version.at < at || QR_MUTANT("restore-keeps-later-records")) continue;
    if (version.name.empty()) return std::nullopt;
    const auto [value, is_first] = values.try_emplace(version.name);
    if (is_first && !version.value.empty()) value->second = version.value.substr(kExisted.size());
  }
  values.insert(later.records().begin(), later.records().end());
  for (const auto& [name, value] : earlier.records()) values.try_emplace(name);
  // The sweeper must still remove the records without versions, such as a dataset's named feeds.
  for (const auto& [id, name] : DatasetNamesIn(earlier)) {
    if (!values[StrCat(kDatasetRecords, name)].value_or("").starts_with(id))
      values[StrCat(kDroppedDatasetRecords, id)] = name;
  }
  std::vector<txn::RecordChange> changes;
  for (auto& [name, value] : values) {
    txn::RecordChange change{name, std::move(value)};
    if (ChangesMeaning(kinds, earlier, change)) changes.push_back(std::move(change));
  }
  return changes;
}

RecordVersions::RecordVersions(const Parts& parts) : parts_(parts) {
  parts_.metadata.AmendWith(std::bind_front(&RecordVersions::AddVersions, this));
}

const txn::RecordTable& RecordVersions::records() const { return parts_.system.state().records(); }

Task<Status> RecordVersions::AddVersions(std::vector<txn::RecordChange>* changes,
                                         MonotonicTime deadline) {
  Shard& system = parts_.system;
  const StateKinds& kinds = parts_.metadata.kinds();
  const auto matters = [&](const auto& change) { return ChangesMeaning(kinds, records(), change); };
  // The backups of a single log need no versions, because they replay that log.
  if (!parts_.backups.CheckHasIncrements().ok() || system.formats() < kFormatsWithRecordVersions ||
      std::ranges::none_of(*changes, matters))
    co_return OkStatus();
  QR_CO_ASSIGN_OR_RETURN(const Timestamp at, co_await parts_.oracle.AllocateTimestamp(deadline));
  const Status fresh = co_await system.Freshen(deadline);
  if (!fresh.ok()) co_return Unavailable(fresh.message());
  std::ranges::move(VersionsFor(records(), *changes, at, kinds), std::back_inserter(*changes));
  co_return OkStatus();
}

// Versions that appear during an erasure are of later changes, so they never restart it.
Task<StatusOr<bool>> RecordVersions::BeforeCompaction(ErasureRequest request) {
  if (!parts_.backups.CheckHasIncrements().ok()) co_return false;
  QR_CO_RETURN_IF_ERROR(co_await parts_.system.Freshen(request.deadline));
  const std::vector<RecordVersion> versions = VersionsIn(records());
  if (std::ranges::all_of(versions, [](const auto& one) { return one.name.empty(); }))
    co_return false;
  QR_CO_RETURN_IF_ERROR(
      co_await parts_.metadata.Change(GapThrough(records(), versions.back().at), request.deadline));
  co_return false;
}

}  // namespace quadraft::node
