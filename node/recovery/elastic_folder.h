// What the folder of a stopped node says about an elastic cluster, for `quadraft fsck` and
// `quadraft recover`.
#ifndef QUADRAFT_NODE_RECOVERY_ELASTIC_FOLDER_H_
#define QUADRAFT_NODE_RECOVERY_ELASTIC_FOLDER_H_

#include <map>
#include <vector>

#include "core/meta/meta_data.h"
#include "core/placement/directory.h"
#include "core/replica/log_store.h"
#include "node/shard/storage.h"

namespace quadraft::node {

struct FolderShards {
  // The records of the system group once its whole log is applied.
  txn::RecordTable records;
  // The directory in those records. It has no shards if the cluster is classic, or is not founded.
  placement::Directory directory;
  // The shards of which the folder has a replica, in the order of their buckets.
  std::vector<meta::ShardRow> held;
};

// `logs` are the recovered logs of `storage`. Changes nothing. Returns DataLoss if the directory is
// malformed.
StatusOr<FolderShards> ReadFolderShards(const Storage& storage,
                                        const std::map<GroupId, replica::RecoveredGroup>& logs);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_RECOVERY_ELASTIC_FOLDER_H_
