// The parts of a node that its datasets use. They outlive them, and `tasks` is destroyed first.
#ifndef QUADRAFT_NODE_DATASETS_PARTS_H_
#define QUADRAFT_NODE_DATASETS_PARTS_H_

#include "core/base/task.h"
#include "core/env/env.h"
#include "core/txn/records.h"
#include "node/shard/shards.h"

namespace quadraft::node {

class Changes;
class ClusterMetadata;
class Mutations;
class Queries;
struct QueryResources;
class ReadSnapshots;
class VersionHolds;

struct DatasetParts {
  Env& env;
  TaskScope& tasks;
  Shards& shards;
  ReadSnapshots& snapshots;
  Changes& changes;
  VersionHolds& holds;
  Queries& queries;
  Mutations& mutations;
  ClusterMetadata& metadata;
  const QueryResources& resources;
  // This is how long a request waits for a leader.
  Duration leader_timeout;

  const txn::RecordTable& records() const { return shards.system().state().records(); }
  MonotonicTime Deadline() const { return env.clock().Now() + leader_timeout; }
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_DATASETS_PARTS_H_
