// An update of one shard among several, on that shard's leader. It is evaluated at the latest
// state, ShardLeader::Holds detects conflicts, and one entry commits it at a timestamp from the
// oracle. In a session, the same entry records the outcome.
#ifndef QUADRAFT_NODE_UPDATE_SHARD_UPDATE_H_
#define QUADRAFT_NODE_UPDATE_SHARD_UPDATE_H_

#include <memory>
#include <optional>
#include <vector>

#include "node/txn/oracle.h"
#include "node/txn/shard_leader.h"
#include "node/update/enrolments.h"
#include "node/update/hot_subjects.h"
#include "node/update/update_attempt.h"

namespace quadraft::node {

// Returns the only shard that the change reads and writes. Returns nullopt if there are more, or if
// the change needs a transaction because it has a condition or empties graphs. The caller must
// compare the result with the place of an update in a session.
std::optional<ShardRef> OnlyShardOf(const Change& change,
                                    const std::vector<txn::ReadPattern>& read_set,
                                    const Shards& shards);

class ShardUpdate : public UpdateAttempt {
 public:
  struct Parts {
    Env& env;
    Shard& system;
    Shard& shard;
    ShardLeader& leader;
    UpdateEvaluation& evaluation;
    // No transaction may use these queues, because it would claim the updates in them.
    HotSubjects& hot_subjects;
    size_t part_bytes_max = 0;
    // Errors name the shard without a majority that an update waits for. This may be null.
    const Shards* shards = nullptr;
    // It is asked while the system group does not answer. This may be null.
    Oracle* oracle = nullptr;
    // An update in a session needs this and `shards`.
    Enrolments* enrolments = nullptr;
  };
  ShardUpdate(Parts parts, PendingUpdate& update);

  std::optional<proto::MutationResponse> KnownAnswer() override;
  Task<StatusOr<DatasetView>> Begin() override;
  Task<StatusOr<Verdict>> Validate(const StatusOr<Evaluated>& result) override;
  Task<StatusOr<proto::MutationResponse>> Commit(StatusOr<Evaluated> result) override;
  bool Sees(std::span<const txn::ReadPattern> reads) const override;
  Timestamp SchemaFloor() const override { return parts_.leader.SchemaFloor(); }

 private:
  // Waits until the accounts are fresh, after a first attempt has run out of time. Returns
  // Unavailable if this node hands the shard over meanwhile.
  Task<Status> AwaitSystemGroup();
  // Returns true while the update still yields to transactions that are starving.
  bool GivesWay() const { return parts_.env.clock().Now() < gives_way_until_; }
  // Returns Unavailable if the update's locks conflict with those of a transaction that waits for a
  // shard without a majority.
  Status CheckNoLostShardIsAwaited() const;

  const Parts parts_;
  PendingUpdate& update_;
  const MonotonicTime gives_way_until_;
  HotSubjects::Turn turn_;
  bool has_conflicted_ = false;
  ShardLeader::Since since_;
  std::optional<txn::SessionResult> known_;
  std::shared_ptr<const txn::Footprint> locks_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_UPDATE_SHARD_UPDATE_H_
