// Opens or closes a session of an elastic cluster, on the leader of the session's home shard
// (Shards::HomeOf). A new session gets a key that makes this shard its home, and a timestamp as its
// number, because log indexes are not unique among the shards.
//
// It also serves the requests that enrolments.h sends to the home and to other shards.
#ifndef QUADRAFT_NODE_UPDATE_SESSION_CHANGE_H_
#define QUADRAFT_NODE_UPDATE_SESSION_CHANGE_H_

#include <optional>

#include "node/shard/shards.h"
#include "node/txn/oracle.h"
#include "node/update/enrolments.h"
#include "node/update/update_attempt.h"

namespace quadraft::node {

class SessionChange : public UpdateAttempt {
 public:
  struct Parts {
    Shard& system;
    Shard& home;
    BucketRange buckets;
    Oracle& oracle;
    // Only enrolled sessions need these two.
    ShardLeader* leader = nullptr;
    Enrolments* enrolments = nullptr;
  };

  SessionChange(Parts parts, PendingUpdate& update) : parts_(parts), update_(update) {}

  std::optional<proto::MutationResponse> KnownAnswer() override { return known_; }
  Task<StatusOr<DatasetView>> Begin() override;
  Task<StatusOr<Verdict>> Validate(const StatusOr<Evaluated>& result) override;
  Task<StatusOr<proto::MutationResponse>> Commit(StatusOr<Evaluated> result) override;

 private:
  // Returns the command for the log, after the steps that must share its turn of the loop.
  StatusOr<txn::SessionCommand> BeginCommand();
  // Waits until no transaction of a session that has ended is prepared in this shard.
  Task<Status> AwaitPrepared(txn::SessionId session);

  const Parts parts_;
  PendingUpdate& update_;
  // The number of the new session, or zero if a session is closed.
  Timestamp number_;
  // The answer to a request of the kind ASK.
  std::optional<proto::MutationResponse> known_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_UPDATE_SESSION_CHANGE_H_
