// Brings back a shard that has lost the majority of its replicas (`quadraft shard recover`).
//
// The leader of the system group asks every live node what it has of the shard and of the shard's
// transactions. It then logs ONE change, so a crash or an election leaves nothing half done:
//
// 1. The shard gets a new Raft group, whose only voter is the node with the best replica. That node
//    founds the group from its replica when it sees the change (recovered_replica.h). The number of
//    the lost group is never used again, so nothing that returning nodes do in it has any effect.
// 2. The oracle gives no timestamp to a node that has not applied the change. So no node can serve
//    a linearizable read or a write from the lost group, even if that elects a leader again.
//    No shard accepts a further prepare of a transaction that has an older timestamp.
// 3. The lost voters are decommissioned, which lets the placer restore the copies at once.
// 4. The report is stored, with the torn transactions and the entries that end them.
//
// Transactions that are merely prepared end by the ordinary recovery, once the shard has a leader.
#ifndef QUADRAFT_NODE_PLACEMENT_SHARD_RECOVERY_H_
#define QUADRAFT_NODE_PLACEMENT_SHARD_RECOVERY_H_

#include <memory>
#include <string>

#include "node/placement/context.h"
#include "node/placement/recovery_plan.h"
#include "node/placement/reports.h"
#include "node/placement/transaction_journal.h"

namespace quadraft::node {

class ShardRecovery {
 public:
  ShardRecovery(PlacementContext& context, PlacementReports& reports, TransactionJournal& journal);

  static bool Handles(const proto::PlacementCommand& command);
  // Runs such a command on the leader of the system group, and returns JSON. Unavailable means that
  // nothing was done, and that the caller may ask again. Other errors are those of PlanRecovery.
  Task<StatusOr<std::string>> Run(proto::PlacementCommand command);
  // The FailedPrecondition with which a classic cluster answers.
  static Status ClassicClusterError();

 private:
  Task<StatusOr<std::string>> Recover(ShardId shard, bool empty, bool dry_run);
  // Describes the shard's last recovery, or returns NotFound.
  Task<StatusOr<std::string>> Describe(ShardId shard);
  StatusOr<proto::LossAnswer> Answer(const proto::LossInquiry& inquiry);
  // Returns Unavailable if a node neither answers nor has been silent for long.
  Task<StatusOr<LossAnswers>> AskLiveNodes(proto::LossInquiry inquiry);
  Task<Status> Ask(NodeId node, std::string request, std::shared_ptr<LossAnswers> answers);
  Task<Status> AddTransactions(placement::ShardRow row, proto::LossInquiry inquiry,
                               proto::RecoveryReport* report);
  Task<Status> Decide(placement::ShardRow row, GroupId source, const proto::RecoveryReport* report);

  PlacementContext& context_;
  PlacementReports& reports_;
  TransactionJournal& journal_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_PLACEMENT_SHARD_RECOVERY_H_
