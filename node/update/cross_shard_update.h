// An update of several shards, on the node that received it. It is evaluated at a snapshot, cut
// into the parts of the shards, and committed as one transaction (docs/life_of_an_update.md). The
// prepares detect conflicts. An update in a session records its outcome in the shard of its
// place (node/shard/session_place.h) with the same commit.
#ifndef QUADRAFT_NODE_UPDATE_CROSS_SHARD_UPDATE_H_
#define QUADRAFT_NODE_UPDATE_CROSS_SHARD_UPDATE_H_

#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/txn/coordinator.h"
#include "node/cluster/state_kinds.h"
#include "node/txn/read_snapshots.h"
#include "node/txn/transactions.h"
#include "node/update/batch_options.h"
#include "node/update/blind_writes.h"
#include "node/update/enrolments.h"
#include "node/update/hot_subjects.h"
#include "node/update/update_attempt.h"
#include "node/update/update_group.h"
#include "node/update/update_parts.h"

namespace quadraft::node {

class CrossShardUpdate : public UpdateAttempt {
 public:
  // Up to this many shards that are only read log a prepare, too, so that one round is enough.
  static constexpr size_t kLoggedReadsMax = 4;
  // In a large cluster, only the anchor's prepare lists more participants than this.
  static constexpr size_t kListedParticipantsMax = 64;

  struct Parts {
    Env& env;
    Shards& shards;
    const StateKinds& kinds;
    ReadSnapshots& snapshots;
    Transactions& transactions;
    RemoteShards& remote_shards;
    // Draws the pauses between conflicts.
    Random& random;
    HotSubjects& hot_subjects;
    BlindWrites& blind_writes;
    UpdateEvaluation& evaluation;
    const QueryResources& resources;
    // Returns an error if a disk is too full for the writes.
    std::function<Status(const txn::WriteSet&)> check_room;
    BatchOptions batches = {};
    // An update in an enrolled session needs this.
    Enrolments* enrolments = nullptr;
  };
  CrossShardUpdate(Parts parts, PendingUpdate& update)
      : parts_(std::move(parts)),
        update_(update),
        map_(parts_.shards.map()),
        generation_(parts_.shards.generation()) {}

  std::optional<proto::MutationResponse> KnownAnswer() override;
  Task<StatusOr<DatasetView>> Begin() override;
  Task<StatusOr<Verdict>> Validate(const StatusOr<Evaluated>& result) override;
  Task<StatusOr<proto::MutationResponse>> Commit(StatusOr<Evaluated> result) override;
  bool Sees(std::span<const txn::ReadPattern> reads) const override;

 private:
  using Response = StatusOr<proto::MutationResponse>;

  Task<StatusOr<UpdateGroup>> GroupWith(Evaluated first,
                                        const std::vector<HotSubjects::WaiterPtr>& followers);
  // Commits the update together with those that wait behind it. Returns nullopt if none can join.
  Task<std::optional<Response>> CommitGroup(const Evaluated& first);
  Status CheckSizes(const TouchedParts& cut) const;
  // `status` is the outcome for the update's session.
  Task<Response> CommitParts(TouchedParts cut, Status status);
  Task<StatusOr<TouchedParts>> Cut(Evaluated done);
  Task<txn::TransactionPlan> PlanOf(TouchedParts cut, txn::TransactionId id, Status status);
  Task<Enrolments::Known> AskSession();

  const Parts parts_;
  PendingUpdate& update_;
  // The shards by which the last Commit has cut the update into parts. A leader turns away the part
  // for a shard that was split or merged since, and the update then begins again.
  ShardMap map_;
  uint64_t generation_;
  // The place of an update in a session, under the partitioner of that map.
  uint32_t place_ = 0;
  // This is empty before the first Begin. Its view is not restricted by rights.
  std::optional<ReadSnapshot> snapshot_;
  // What the session knew of the update at that snapshot.
  std::optional<txn::SessionResult> known_;
  // The longest pause before the next Begin. It doubles with each conflict.
  Duration pause_{0};
  // When the last attempt began, after its pause.
  MonotonicTime begun_;
  // How many transactions have been planned for the update.
  int attempts_ = 0;
  // The snapshot has no shard, and the leaders check the counts (blind_writes.h).
  bool blind_ = false;
  // This is the claim of the result that is being committed.
  SchemaClaim claim_;
  HotSubjects::Turn turn_{parts_.hot_subjects, update_};
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_UPDATE_CROSS_SHARD_UPDATE_H_
