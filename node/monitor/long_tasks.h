// What a node is busy with for long, for /tasks: backups, snapshots from and to other nodes, a scrub, merges that are behind.
#ifndef QUADRAFT_NODE_MONITOR_LONG_TASKS_H_
#define QUADRAFT_NODE_MONITOR_LONG_TASKS_H_

#include <string>

#include "core/env/env.h"
#include "core/proto/rpc.pb.h"
#include "core/replica/replica_host.h"
#include "node/backup/backups.h"
#include "node/shard/scrub.h"
#include "node/shard/shards.h"

namespace quadraft::node {

inline constexpr int kTasksShownMax = 100;  // Of one node.
inline constexpr uint64_t kMergeRowsShownMin =
    1'000'000;  // Merges that have fewer before them are over at once.

struct LongTaskSources {
  Env& env;
  const replica::ReplicaHost& replicas;
  const Shards& shards;
  const Backups& backups;
  const Scrub& scrub;
};
void AddLongTasks(const LongTaskSources& sources, proto::NodeReport* report);

// {"kind": "backup", "node": 1, "what": "sends the state to a backup", "done": 123, "unit": "bytes", "started": 1798675200}; "done", "total"
// and "started" only when they are known. Beside "done", "total" is an estimate; alone, it is what remains.
std::string LongTaskJson(NodeId node, const proto::LongTask& task);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_MONITOR_LONG_TASKS_H_
