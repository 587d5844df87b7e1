// Changes the cluster metadata (core/txn/records.h). Any node may request a change, and the leader
// of the system shard makes it.
//
//   const Status done = co_await metadata.Change({{"setting/query-timeout", value}}, deadline);
#ifndef QUADRAFT_NODE_CLUSTER_CLUSTER_METADATA_H_
#define QUADRAFT_NODE_CLUSTER_CLUSTER_METADATA_H_

#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/task.h"
#include "core/env/env.h"
#include "core/txn/records.h"
#include "node/base/rpc.h"
#include "node/cluster/metadata_batch.h"
#include "node/cluster/state_kinds.h"
#include "node/shard/leader_call.h"
#include "node/shard/shard.h"

namespace quadraft::node {

// This record holds the number that says which formats the cluster may write (upgrade.h).
inline constexpr std::string_view kFormatsRecord = "formats";
// Returns the number in that record, or nullopt if `records` have none.
std::optional<uint32_t> RecordedFormats(const txn::RecordTable& records);

// This record holds the cluster's id, which depends on neither its nodes nor its name. Two clusters
// that were restored from one backup have different ids.
inline constexpr std::string_view kClusterRecord = "cluster";
std::string NewClusterId(Env& env);

// This record holds the time at which the last complete backup was stored, in seconds since 1970.
inline constexpr std::string_view kLastBackupRecord = "backup/last";

// The names of stored prefixes (prefixes.h) begin with this.
inline constexpr std::string_view kPrefixRecords = "prefix/";

// The names of the records of search indexes (node/indexes/index_records.h) begin with this.
inline constexpr std::string_view kIndexRecords = "index/";

// The names of the newest heads of the nodes' audit logs begin with this.
inline constexpr std::string_view kAuditHeadRecords = "audit/head/";

class ClusterMetadata {
 public:
  ClusterMetadata(Env& env, NodeId self, Shard& shard, replica::ReplicaHost& replicas,
                  RpcEndpoint& rpc, TaskScope& tasks);

  // Makes all changes or none, and returns OK once this node has applied them. FailedPrecondition
  // means that older programs may still have to read the log, Unavailable that nothing was done,
  // and DeadlineExceeded that the outcome is unknown.
  Task<Status> Change(std::vector<txn::RecordChange> changes, MonotonicTime deadline);
  // Like Change, for decisions that only the leader may make. Returns Unavailable if this node does
  // not lead.
  Task<Status> ChangeAsLeader(const std::vector<txn::RecordChange>& changes,
                              MonotonicTime deadline) {
    return Propose(txn::EncodeRecordChanges(changes), deadline);
  }

  // The leader calls `amend` just before it logs changes. It may add further ones.
  using Amend = std::function<Task<Status>(std::vector<txn::RecordChange>*, MonotonicTime)>;
  void AmendWith(Amend amend) { amendments_.push_back(std::move(amend)); }

  StateKinds& kinds() { return kinds_; }

 private:
  // Makes a change that another node has forwarded.
  Task<Status> Serve(std::string payload, MonotonicTime deadline);
  Task<Status> Propose(std::string payload, MonotonicTime deadline);
  Task<Status> Forward(NodeId leader, std::string payload, MonotonicTime deadline);
  Status MayWrite(const std::vector<txn::RecordChange>& changes) const;

  Env& env_;
  const NodeId self_;
  Shard& shard_;
  replica::ReplicaHost& replicas_;
  TaskScope& tasks_;
  LeaderCalls calls_;
  MetadataBatch audit_heads_;
  std::vector<Amend> amendments_;
  StateKinds kinds_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_CLUSTER_CLUSTER_METADATA_H_
