// Works on the folder of a stopped node. It checks whether the folder is sound, and founds a new
// cluster from it when the majority of the old cluster is lost for good.
//
//   QR_ASSIGN_OR_RETURN(auto recovery, QuorumLossRecovery::Open(env, NodeId{}));
//   for (const QuorumLossRecovery::Group& group : recovery->groups()) ...
//   QR_CO_RETURN_IF_ERROR(co_await recovery->FoundCluster());
//
// Afterwards, `quadraft start --node N --data FOLDER` starts the new cluster. Whatever the lost
// nodes had acknowledged without this one is lost with them. Everything in this node's log counts
// as committed from then on.
//
// The survivors of an elastic cluster can also go on together (system_recovery.h).
#ifndef QUADRAFT_NODE_RECOVERY_QUORUM_LOSS_RECOVERY_H_
#define QUADRAFT_NODE_RECOVERY_QUORUM_LOSS_RECOVERY_H_

#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/task.h"
#include "core/env/env.h"
#include "core/raft/configuration.h"
#include "node/recovery/elastic_folder.h"
#include "node/recovery/system_recovery.h"
#include "node/recovery/torn_transactions.h"
#include "node/shard/storage.h"

namespace quadraft::node {

class QuorumLossRecovery {
 public:
  struct Group {
    GroupId id;
    // The applied index of the state on disk.
    LogIndex applied;
    // The last index in the log.
    LogIndex last;
    // The commit index that this node last wrote to its disk.
    LogIndex committed;
    RaftTerm term;
    // The members according to the log. It is empty if the group still has its founding members.
    raft::Configuration members;
  };

  // Opens the folder of node `id`. If `id` is zero, the folder says whose it is, and
  // InvalidArgument means that an older program wrote it without an id. Returns DataLoss if the
  // folder is damaged, and moves nothing aside.
  static StatusOr<std::unique_ptr<QuorumLossRecovery>> Open(Env& env, NodeId id);
  static StatusOr<std::unique_ptr<QuorumLossRecovery>> Open(Env& env, NodeId id,
                                                            const store::KvOptions& kv);

  NodeId id() const { return id_; }
  bool is_witness() const { return storage_->is_witness(); }
  bool is_dense() const { return storage_->is_dense(); }
  const std::vector<Group>& groups() const { return groups_; }
  // Counts the quads of the state on disk. Entries that are only in the log are applied at the next
  // start.
  uint64_t quads() const;
  // Reads and verifies everything. DataLoss says which parts contradict each other.
  Status Check() const;

  // Returns true if the cluster is elastic, or becomes so by an entry in this node's log.
  bool is_elastic() const { return storage_->elastic() || !shards_.directory.shards.empty(); }
  const FolderShards& shards() const { return shards_; }
  bool has_several_shards() const { return shards_.held.size() > 1; }
  // Returns the transactions that this node holds only in part. There are none with one shard.
  const TransactionDamage& transaction_damage() const { return transaction_damage_; }

  // Returns FailedPrecondition for a witness, which has no data, and for a node of an elastic
  // cluster that is not a voter of every shard.
  Status CheckRecoverable() const;
  // Makes this node the only member of every group, unless CheckRecoverable fails.
  Task<Status> FoundCluster();

  // Describes the folder to the other survivors. Returns FailedPrecondition unless it has the
  // directory of an elastic cluster.
  StatusOr<proto::SurvivorReport> Report() const;
  // Makes this node the only voter of the system group. It must be the plan's leader, and the plan
  // must have been made from the present Report.
  Task<Status> LeadSystemGroup(SystemRecoveryPlan plan);

 private:
  QuorumLossRecovery(Env& env, NodeId id) : env_(env), id_(id) {}
  Status ReadGroups();
  void FindTransactionDamage(const std::map<GroupId, replica::RecoveredGroup>& logs);
  bool HasWholeReplica(const placement::ShardRow& row) const;
  std::vector<txn::RecordChange> DirectoryOfOneNode() const;
  std::vector<std::string> FirstProposals(GroupId group);
  Status Append(const Group& group);
  Status BeginLogBehindState(const Group& group);
  void DescribeReplica(const Group& group, const replica::RecoveredGroup& log,
                       LogIndex configuration_index);

  Env& env_;
  NodeId id_;
  std::unique_ptr<Storage> storage_;
  std::vector<Group> groups_;
  FolderShards shards_;
  TransactionDamage transaction_damage_;
  proto::SurvivorReport report_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_RECOVERY_QUORUM_LOSS_RECOVERY_H_
