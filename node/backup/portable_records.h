// Says which records of the cluster metadata mean something in another cluster.
#ifndef QUADRAFT_NODE_BACKUP_PORTABLE_RECORDS_H_
#define QUADRAFT_NODE_BACKUP_PORTABLE_RECORDS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/placement/directory.h"

namespace quadraft::node {

// The name of a hold on versions (version_holds.h) is this, followed by its timestamp in decimal.
inline constexpr std::string_view kHoldRecords = "backup/hold/";

// Increments also carry the old versions of some records (node/privacy/record_versions.h).
inline constexpr uint32_t kFormatsWithRecordVersions = 17;
inline constexpr std::string_view kRecordVersions = "record-version/";
// These names sort by their timestamps.
inline std::string RecordVersionName(Timestamp at, std::string_view record) {
  constexpr size_t kDigits = 20;
  const std::string number = StrCat(at);
  return StrCat(kRecordVersions, std::string(kDigits - number.size(), '0'), number, "/", record);
}

// The directory and the number of replicas describe one cluster's machines. A backup leaves them
// out, so that it restores into a classic cluster, or into an elastic one of any size. The marks
// of the history name versions that a backup lacks, and a restore must not revive a browser's
// login. A restored node has no audit log, so an old head would make its chain look broken.
// A site of a mergeable graph learns from the loss of its lineage that it was restored. The
// digest of shapes has a timestamp of one cluster.
inline bool IsPortableRecord(std::string_view name) {
  return !name.starts_with(placement::kRecordPrefix) && name != "setting/replicas" &&
         !name.starts_with(kHoldRecords) && !name.starts_with("history/") &&
         !name.starts_with("login/") && !name.starts_with("audit/head/") &&
         !name.starts_with("merge/lineage/") && !name.starts_with(kRecordVersions) &&
         !name.starts_with("shapes/digest/");
}

// Returns the changes that remove all other records.
inline std::vector<txn::RecordChange> RemovalsOfUnportable(const txn::RecordTable& records) {
  std::vector<txn::RecordChange> removals;
  for (const auto& [name, value] : records.records()) {
    if (!IsPortableRecord(name)) removals.push_back({name, std::nullopt});
  }
  return removals;
}

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_BACKUP_PORTABLE_RECORDS_H_
