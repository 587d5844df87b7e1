// An update of several shards, on the node that received it. It is evaluated at a snapshot, cut
// into the parts of the shards, and committed as one transaction (docs/life_of_an_update.md). The
// prepares detect conflicts. An update in a session records its outcome in the session's home
// shard with the same commit.
#ifndef QUADRAFT_NODE_UPDATE_CROSS_SHARD_UPDATE_H_
#define QUADRAFT_NODE_UPDATE_CROSS_SHARD_UPDATE_H_

#include <optional>
#include <string>

#include "core/txn/coordinator.h"
#include "node/txn/read_snapshots.h"
#include "node/txn/transactions.h"
#include "node/update/hot_subjects.h"
#include "node/update/update_attempt.h"
#include "node/update/update_parts.h"

namespace quadraft::node {

class CrossShardUpdate : public UpdateAttempt {
 public:
  // Up to this many shards that are only read log a prepare, too, so that one round is enough.
  static constexpr size_t kLoggedReadsMax = 4;

  struct Parts {
    Env& env;
    Shards& shards;
    ReadSnapshots& snapshots;
    Transactions& transactions;
    RemoteShards& remote_shards;
    // Draws the pauses between conflicts.
    Random& random;
    HotSubjects& hot_subjects;
  };
  CrossShardUpdate(Parts parts, PendingUpdate& update)
      : parts_(parts),
        update_(update),
        map_(parts.shards.map()),
        generation_(parts.shards.generation()) {}

  std::optional<proto::MutationResponse> KnownAnswer() override;
  Task<StatusOr<DatasetView>> Begin() override;
  Task<StatusOr<Verdict>> Validate(const StatusOr<Evaluated>& result) override;
  Task<StatusOr<proto::MutationResponse>> Commit(StatusOr<Evaluated> result) override;

 private:
  Task<StatusOr<TouchedParts>> Cut(Evaluated done);
  Task<txn::TransactionPlan> PlanOf(TouchedParts cut, txn::TransactionId id, std::string session);

  const Parts parts_;
  PendingUpdate& update_;
  // The shards by which the last Commit has cut the update into parts. A leader turns away the part
  // for a shard that was split or merged since, and the update then begins again.
  ShardMap map_;
  uint64_t generation_;
  // This is empty before the first Begin. Its view is not restricted by rights.
  std::optional<ReadSnapshot> snapshot_;
  // What the session's home shard knew of the update at that snapshot.
  std::optional<txn::SessionResult> known_;
  // The longest pause before the next Begin. It doubles with each conflict.
  Duration pause_{0};
  HotSubjects::Turn turn_{parts_.hot_subjects};
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_UPDATE_CROSS_SHARD_UPDATE_H_
