// Lists a node's long-running work for /tasks: backups, snapshots from and to other nodes, a scrub,
// a compaction, and merges that are behind.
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

// The most tasks that are shown for one node.
inline constexpr int kTasksShownMax = 100;
// Merges with fewer remaining rows are not shown, because they finish at once.
inline constexpr uint64_t kMergeRowsShownMin = 1'000'000;

class Compaction;

struct LongTaskSources {
  Env& env;
  const replica::ReplicaHost& replicas;
  const Shards& shards;
  const Backups& backups;
  const Scrub& scrub;
  // This may be null.
  const Compaction* compaction = nullptr;
};
void AddLongTasks(const LongTaskSources& sources, proto::NodeReport* report);

// Returns JSON of this form:
//
//   {"kind": "backup", "node": 1, "what": "sends the state to a backup", "done": 123,
//    "unit": "bytes", "started": 1798675200}
//
// "done", "total" and "started" appear only if they are known. Together with "done", "total" is an
// estimate. Without it, "total" is what remains.
std::string LongTaskJson(NodeId node, const proto::LongTask& task);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_MONITOR_LONG_TASKS_H_
