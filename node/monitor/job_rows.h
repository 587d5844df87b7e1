// Describes the background jobs of all nodes (node/cluster/leader_job.h) for /tasks.
#ifndef QUADRAFT_NODE_MONITOR_JOB_ROWS_H_
#define QUADRAFT_NODE_MONITOR_JOB_ROWS_H_

#include <cstdint>
#include <map>

#include "core/proto/rpc.pb.h"
#include "node/base/json_text.h"

namespace quadraft::node {

class LeaderJobs;

struct JobsShown {
  enum class Which : uint8_t { kNone, kFailing, kAll };
  Which which = Which::kNone;
  // Keys and errors may have the terms of any graph, and the addresses of other servers.
  bool with_errors = false;
};

// Returns a row of the schema Job for each job and each node that reports it, ordered by name. A
// job of `own` that no node reports gets one row without a node.
Json JobRows(const LeaderJobs& own, const std::map<NodeId, const proto::NodeReport*>& reports,
             JobsShown shown);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_MONITOR_JOB_ROWS_H_
