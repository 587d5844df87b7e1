// Says which records of the cluster metadata mean something in another cluster.
#ifndef QUADRAFT_NODE_BACKUP_PORTABLE_RECORDS_H_
#define QUADRAFT_NODE_BACKUP_PORTABLE_RECORDS_H_

#include <cstdint>
#include <cstdlib>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/placement/directory.h"
#include "node/cluster/dataset_records.h"
#include "node/cluster/state_kinds.h"
#include "node/txn/oracle.h"

namespace quadraft::node {

// The name of a hold on versions (version_holds.h) is this, followed by its timestamp in decimal.
inline constexpr std::string_view kHoldRecords = "backup/hold/";

// Increments also carry the old versions of some records (node/restore/record_versions.h).
inline constexpr uint32_t kFormatsWithRecordVersions = 17;
inline constexpr std::string_view kRecordVersions = "record-version/";
// These names sort by their timestamps.
inline std::string RecordVersionName(Timestamp at, std::string_view record) {
  constexpr size_t kDigits = 20;
  const std::string number = StrCat(at);
  return StrCat(kRecordVersions, std::string(kDigits - number.size(), '0'), number, "/", record);
}

inline bool IsPortableRecord(std::string_view name, const StateKinds& kinds = {}) {
  return kinds.OfRecord(name).reach != StateKind::kThisCluster;
}

// Returns the changes that remove all other records. A digest of shapes that no node has confirmed
// since the last recovery only loses its timestamp, so a restored cluster notices lost shapes too.
inline std::vector<txn::RecordChange> RemovalsOfUnportable(const txn::RecordTable& records,
                                                           const StateKinds& kinds = {}) {
  std::vector<txn::RecordChange> removals;
  for (const auto& [name, value] : records.records()) {
    if (IsPortableRecord(name, kinds)) continue;
    removals.push_back({name, std::nullopt});
    const size_t space = value.find(' ');
    if (name.starts_with(kDatasetShapesRecords) && space != std::string::npos &&
        Timestamp(std::strtoull(value.c_str(), nullptr, 10)) <= LastRecoveryIn(records))
      removals.back().value = StrCat(kUnconfirmedDigest, value.substr(space + 1));
  }
  return removals;
}

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_BACKUP_PORTABLE_RECORDS_H_
