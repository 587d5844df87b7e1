// Says what an operator's move, split or merge would do. The caller has checked that it can begin.
#ifndef QUADRAFT_NODE_PLACEMENT_DRY_RUNS_H_
#define QUADRAFT_NODE_PLACEMENT_DRY_RUNS_H_

#include "core/placement/directory.h"
#include "core/placement/observations.h"
#include "node/base/dry_run.h"

namespace quadraft::node {

struct ShardChangeFacts {
  // This is the directory without the change.
  const placement::Directory& directory;
  placement::Observations seen;
  placement::Policy policy;
};

DryRunReport DryRunOfMove(const ShardChangeFacts& facts, ShardId shard, NodeId from, NodeId to);
// `shard` is the shard to split, or either one of a merge.
DryRunReport DryRunOfCut(const ShardChangeFacts& facts, ShardId shard, const placement::Cut& cut);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_PLACEMENT_DRY_RUNS_H_
