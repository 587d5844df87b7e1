// The record that closes an elastic cluster to its clients while a backup is restored into it
// (node/backup/cluster_restore.h).
#ifndef QUADRAFT_NODE_SHARD_RESTORE_MARK_H_
#define QUADRAFT_NODE_SHARD_RESTORE_MARK_H_

#include <string_view>

#include "core/base/status.h"
#include "core/txn/records.h"

namespace quadraft::node {

inline constexpr std::string_view kRestoringRecord = "placement/restoring";

// Returns Unavailable if `records`, which are those of the system group, have the mark.
inline Status CheckNotRestoring(const txn::RecordTable& records) {
  if (records.Find(kRestoringRecord) == nullptr) return OkStatus();
  return Unavailable(
      "a backup is being restored into this cluster, which serves no data until that is complete; "
      "if `quadraft backup restore --into` was interrupted, run it again");
}

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_SHARD_RESTORE_MARK_H_
