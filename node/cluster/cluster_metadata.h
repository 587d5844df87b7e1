// Changes of the cluster's records (core/txn/records.h), asked for on any node and made by the leader of the first shard.
//
//   const Status done = co_await records.Change({{"setting/query-timeout", value}}, deadline);
#ifndef QUADRAFT_NODE_CLUSTER_CLUSTER_METADATA_H_
#define QUADRAFT_NODE_CLUSTER_CLUSTER_METADATA_H_

#include <string>
#include <vector>

#include "core/base/task.h"
#include "core/env/env.h"
#include "core/txn/records.h"
#include "node/base/rpc.h"
#include "node/shard/leader_call.h"
#include "node/shard/shard.h"

namespace quadraft::node {

// Says which formats the cluster may write (upgrade.h): a number.
inline constexpr std::string_view kFormatsRecord = "formats";

// Names the cluster, whatever its nodes and its name are: two that were restored from one backup have different ones.
inline constexpr std::string_view kClusterRecord = "cluster";
std::string NewClusterId(Env& env);

// When the last whole backup was stored, in seconds since 1970.
inline constexpr std::string_view kLastBackupRecord = "backup/last";

// The names of stored prefixes (prefixes.h) begin with this.
inline constexpr std::string_view kPrefixRecords = "prefix/";

class ClusterMetadata {
 public:
  ClusterMetadata(Env& env, NodeId self, Shard& shard, replica::ReplicaHost& replicas,
                  RpcEndpoint& rpc, TaskScope& tasks);

  // All changes are made, or none. OK once they are applied here. FailedPrecondition: older programs may still have to read the log.
  // Unavailable: nothing was done. DeadlineExceeded: the outcome is unknown.
  Task<Status> Change(std::vector<txn::RecordChange> changes, MonotonicTime deadline);
  // The same for what only the leader decides: Unavailable when this node does not lead.
  Task<Status> ChangeAsLeader(const std::vector<txn::RecordChange>& changes,
                              MonotonicTime deadline) {
    return Propose(txn::EncodeRecordChanges(changes), deadline);
  }

 private:
  Task<Status> Propose(std::string payload, MonotonicTime deadline);
  Task<Status> Forward(NodeId leader, std::string payload, MonotonicTime deadline);
  Status MayWrite(const std::vector<txn::RecordChange>& changes) const;

  Env& env_;
  const NodeId self_;
  Shard& shard_;
  replica::ReplicaHost& replicas_;
  TaskScope& tasks_;
  LeaderCalls calls_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_CLUSTER_CLUSTER_METADATA_H_
