// Checks changes of the `replicas` setting, which is the number of copies of each shard.
#ifndef QUADRAFT_NODE_PLACEMENT_REPLICAS_SETTING_H_
#define QUADRAFT_NODE_PLACEMENT_REPLICAS_SETTING_H_

#include "core/base/status.h"
#include "core/txn/records.h"
#include "node/shard/shards.h"

namespace quadraft::node {

// Returns FailedPrecondition if the cluster cannot keep the number of copies that `change` asks
// for. The change must have passed the checks of the settings table.
Status CheckReplicasChange(const Shards& shards, const txn::RecordChange& change);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_PLACEMENT_REPLICAS_SETTING_H_
