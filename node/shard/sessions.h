// Exactly-once sessions of clients on a node (core/txn/session.h; Ongaro's thesis, section 6.3): what a leader adds to their commands,
// and whether there may be any yet.
//
// Time: a leader counts on from the time that it finds in the state, by its own monotonic clock, from the first command of its term
// on. So no wall clock matters, time stands still while nobody uses a session, and a leader whose clock is off lets sessions live
// longer or expire early, alike on all replicas: a client of an expired session is told so, and nothing is done twice.
//
// Upgrades: a program of before sessions takes their commands for damage, and one of before RDF 1.2 the triple terms in a write set.
// The first of either in a cluster therefore asks every member whether it knows them (RpcMethod::kDescribe). Once they are in the
// state nobody is asked: an older program must not be added again.
#ifndef QUADRAFT_NODE_SHARD_SESSIONS_H_
#define QUADRAFT_NODE_SHARD_SESSIONS_H_

#include <algorithm>
#include <map>
#include <optional>
#include <string>

#include "core/base/task.h"
#include "core/env/env.h"
#include "core/proto/rpc.pb.h"
#include "core/replica/replica_host.h"
#include "core/txn/session.h"
#include "node/base/rpc.h"
#include "store/state/graph_state.h"

namespace quadraft::node {

struct SessionOptions {
  // Open at once; the one that would expire first makes room. With full windows a session takes some 20 KB of memory.
  size_t sessions_max = 4096;
  Duration timeout = seconds(3600);  // Not used for so long, in the time above, it is forgotten. Of sessions registered from now on.
  bool known = true;                 // False: as a program of before sessions. For tests of upgrades.
};

// What entries of the log hold, each with all before it.
enum class PayloadFormat : uint32_t { kWriteSets = 1, kSessions = 2, kTripleTerms = 3 };

class Sessions {
 public:
  Sessions(Env& env, NodeId self, GroupId group, const replica::ReplicaHost& replicas, const store::GraphState& state,
           RpcEndpoint& rpc, const SessionOptions& options);

  // What stands in the log for a request, but for an update's effect. On the leader.
  txn::SessionCommand CommandOf(const proto::SessionRequest& request);
  // The same of an encoded command that a coordinator has made (core/txn/transaction.h): its time is the leader's. Empty: nothing.
  void SetTime(std::string* command);
  // Returns the time for a command that this leader proposes now.
  uint64_t TimeMs();
  // An answer that needs no entry (SessionTable::KnownAnswer).
  std::optional<txn::SessionResult> KnownAnswer(const proto::SessionRequest& update) const;
  // As KnownAnswer, for a caller whose state holds everything that was committed when the update
  // arrived. A session that such a state lacks is unknown, even if its number lies beyond the log.
  std::optional<txn::SessionResult> FreshAnswer(const txn::SessionCommand& update) const;
  // Returns the entry that expires `session` if it has been idle for too long by this leader's
  // time. The entry only advances the clock of the session table.
  std::optional<std::string> ExpiryEntry(const txn::SessionId& session);
  // What the request itself says.
  static txn::SessionCommand Decoded(const proto::SessionRequest& request);
  static proto::MutationResponse ResponseOf(const txn::SessionCommand& command, const txn::SessionResult& result);
  // Returns the result that the answer to a request of the kind ASK has, if any.
  static std::optional<txn::SessionResult> KnownResultIn(const proto::MutationResponse& response);
  // A session can be a guest in every shard, so a shard takes more of those than of its own.
  size_t guests_max() const { return kGuestsPerSession * std::max<size_t>(options_.sessions_max, 1); }

  // Whether the first entry of that format may be proposed. FailedPrecondition: a member runs an older program. Unavailable: one
  // did not say.
  Task<Status> CheckMembers(PayloadFormat format, MonotonicTime deadline);

 private:
  static constexpr size_t kGuestsPerSession = 16;

  StatusOr<bool> IsInUse(PayloadFormat format) const;

  Env& env_;
  const NodeId self_;
  const GroupId group_;
  const replica::ReplicaHost& replicas_;
  const store::GraphState& state_;
  RpcEndpoint& rpc_;
  const SessionOptions options_;
  Random& random_;
  std::map<NodeId, uint32_t> formats_;  // What members have said that they know.
  // Of this term the time is base_ms_ at base_.
  RaftTerm term_;
  MonotonicTime base_;
  uint64_t base_ms_ = 0;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_SHARD_SESSIONS_H_
