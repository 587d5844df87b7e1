// Runs the protocol of enrolled sessions, whose outcomes lie in the shards that their updates name
// (docs/adr/0063-enrolled-sessions.md).
//
// The leader of such a shard asks the session's home before it serves the session, and the home
// logs the shard's buckets. A close goes to the home first, and then has those buckets released.
// Each request is a SessionRequest of the same user, which takes the ordinary path of updates to
// SessionChange (session_change.h).
#ifndef QUADRAFT_NODE_UPDATE_ENROLMENTS_H_
#define QUADRAFT_NODE_UPDATE_ENROLMENTS_H_

#include <functional>
#include <optional>
#include <vector>

#include "node/txn/shard_leader.h"
#include "node/update/update_attempt.h"

namespace quadraft::node {

class Enrolments {
 public:
  using Response = StatusOr<proto::MutationResponse>;
  using Known = StatusOr<std::optional<txn::SessionResult>>;
  // Takes a request through the rest of the path of updates.
  using Path = std::function<Task<Response>(PendingUpdate update, Duration leader_timeout)>;

  // For each new guest, the leader asks about this many others. Guests whose sessions have expired
  // therefore leave faster than new ones come.
  static constexpr int kSweptPerGuest = 2;
  // The leader looks at no more guests than this to find them.
  static constexpr int kSweepStepsMax = 64;
  static constexpr Duration kSweepTimeout = seconds(10);

  Enrolments(Env& env, TaskScope& tasks, Shards& shards, Path path)
      : env_(env), tasks_(tasks), shards_(shards), path_(std::move(path)) {}

  // Serves a client's update in an enrolled session, or its close. A close returns
  // DeadlineExceeded if a shard may still serve the session.
  Task<Response> Run(PendingUpdate update, Duration leader_timeout);

  // Returns the answer that the session has for `update` already, if the leader of its place can
  // tell. Otherwise that leader has enrolled the session, unless the shard is its home. An error
  // means that nothing was done.
  Task<Known> AskHere(const PendingUpdate& update, Shard& shard, ShardLeader& leader);
  // Has the leader of the update's place do the same, wherever it is.
  Task<Known> Ask(const PendingUpdate& update);

 private:
  // Sends a request about the session of `about`, with its user and until its deadline.
  Task<Response> Send(const PendingUpdate& about, proto::SessionRequest::Kind kind,
                      BucketRange buckets);
  // `closed` is the answer of the home.
  Task<Status> ReleaseAfterClose(const PendingUpdate& close, const proto::MutationResponse& closed);
  // Returns false if the session has ended.
  Task<StatusOr<bool>> Enrol(const PendingUpdate& update, Shard& shard,
                             EnrolmentTable::Enrolment& enrolment);
  // Goes on through the present owners of `buckets`, however the shards have been cut.
  Task<Status> Release(PendingUpdate about, BucketRange buckets);
  void Sweep(const PendingUpdate& update, Shard& shard, EnrolmentTable& table);
  // Releases the guest if its session has ended. If `evicts` is set, it ends the session first.
  Task<void> SweepGuest(PendingUpdate about, BucketRange buckets, bool evicts);

  Env& env_;
  TaskScope& tasks_;
  Shards& shards_;
  const Path path_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_UPDATE_ENROLMENTS_H_
