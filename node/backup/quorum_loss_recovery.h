// The folder of a stopped node, by itself: whether it is sound, and a new cluster of it when the majority of the old one is lost for good.
//
//   QR_ASSIGN_OR_RETURN(auto survivor, QuorumLossRecovery::Open(env, NodeId{}));       // As the folder says whose it is.
//   for (const Survivor::Group& group : survivor->groups()) ...             // What it has, and whom it knew.
//   QR_CO_RETURN_IF_ERROR(co_await survivor->FoundCluster("rescued"));      // Then `quadraft start --node N --data FOLDER` goes on.
//
// What the lost nodes had acknowledged without this one is lost with them. Whatever this one has in its log counts from then on.
#ifndef QUADRAFT_NODE_BACKUP_QUORUM_LOSS_RECOVERY_H_
#define QUADRAFT_NODE_BACKUP_QUORUM_LOSS_RECOVERY_H_

#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/task.h"
#include "core/env/env.h"
#include "core/raft/configuration.h"
#include "node/backup/torn_transactions.h"
#include "node/shard/storage.h"

namespace quadraft::node {

class QuorumLossRecovery {
 public:
  struct Group {
    GroupId id;
    LogIndex applied;    // In the state on disk.
    LogIndex last;       // In the log.
    LogIndex committed;  // By a majority, as far as this node had heard when it wrote that down.
    RaftTerm term;
    raft::Configuration members;  // As the log has them; nobody: as the group was founded.
  };

  // `id`: zero for the node that the folder says. InvalidArgument: it says none, as older programs wrote it. DataLoss: it is damaged;
  // nothing of it is moved aside.
  static StatusOr<std::unique_ptr<QuorumLossRecovery>> Open(Env& env, NodeId id);

  NodeId id() const { return id_; }
  bool is_witness() const { return storage_->is_witness(); }
  const std::vector<Group>& groups() const { return groups_; }
  uint64_t quads()
      const;  // Of the state on disk; what is in the log alone comes with the next start.
  // Everything is read, and nothing believed. DataLoss says what contradicts what.
  Status Check() const;

  bool has_several_shards() const { return storage_->has_several(); }
  // What this node holds only in part. It is empty with one shard.
  const TransactionDamage& transaction_damage() const { return transaction_damage_; }

  // This node alone is every group's only member from now on. FailedPrecondition: it is a witness, and has no data.
  Task<Status> FoundCluster();

 private:
  QuorumLossRecovery(Env& env, NodeId id) : env_(env), id_(id) {}
  Status ReadGroups();
  void FindTransactionDamage(const std::map<GroupId, replica::RecoveredGroup>& logs);
  std::vector<std::string> FirstProposals(GroupId group);
  Status Append(const Group& group);

  Env& env_;
  NodeId id_;
  std::unique_ptr<Storage> storage_;
  std::vector<Group> groups_;
  TransactionDamage transaction_damage_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_BACKUP_QUORUM_LOSS_RECOVERY_H_
