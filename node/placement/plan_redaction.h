// The two steps by which an erasure (node/cluster/compaction.h) removes the IRIs of a partition
// plan. The redacted plan places every quad as the original does (Partitioner::Redacted), so the
// nodes need not change over at the same moment, and a crash between the steps does no harm.
#ifndef QUADRAFT_NODE_PLACEMENT_PLAN_REDACTION_H_
#define QUADRAFT_NODE_PLACEMENT_PLAN_REDACTION_H_

#include "core/base/task.h"
#include "node/cluster/cluster_metadata.h"
#include "node/shard/shards.h"
#include "node/shard/storage.h"

namespace quadraft::node {

// The coordinator replaces the plan in the cluster metadata, and returns true if that has changed
// it. The plan stays as it is while an older program may still have to read it.
Task<StatusOr<bool>> RedactPartitionPlan(const Shard& system, ClusterMetadata& metadata,
                                         MonotonicTime deadline);

// Each node replaces its own copies by the plan in the metadata, before it rewrites its files.
Status AdoptPartitionPlan(Storage& storage, Shards& shards);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_PLACEMENT_PLAN_REDACTION_H_
