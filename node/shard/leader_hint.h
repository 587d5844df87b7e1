// Finds the leader of a shard for a node that has no replica of it, by asking the nodes that do.
//
//   LeaderHint hint(env, self, group, rpc);
//   hint.SetHolders(voters);
//   const std::optional<NodeId> leader = hint.leader();   // A guess, which costs nothing.
//   hint.Doubt();                                         // After a call to it has failed.
//
// A wrong hint only costs a retry, because a node that does not lead refuses the request.
#ifndef QUADRAFT_NODE_SHARD_LEADER_HINT_H_
#define QUADRAFT_NODE_SHARD_LEADER_HINT_H_

#include <functional>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "core/base/task.h"
#include "core/env/env.h"
#include "core/replica/replica_host.h"
#include "node/base/rpc.h"
#include "node/base/signal.h"

namespace quadraft::node {

// Makes this node answer the lookups of other nodes. `replicas` must outlive `rpc`'s use.
void AnswerLeaderLookups(RpcEndpoint& rpc, const replica::ReplicaHost& replicas);
// Returns the leader of `group` as `node`, which is another node, knows it. Returns nullopt if that
// node knows none, or has not answered within `timeout`.
Task<std::optional<NodeId>> LookUpLeader(RpcEndpoint& rpc, NodeId node, GroupId group,
                                         Duration timeout);

class LeaderHint {
 public:
  // The shortest time between two lookups, and how long a node has to answer one.
  static constexpr Duration kLookupInterval = milliseconds(15), kLookupTimeout = milliseconds(400);
  // A new shard has its first leader within milliseconds, so a new hint looks more often.
  static constexpr Duration kNewLookupInterval = milliseconds(4), kNewFor = milliseconds(500);
  // For this long, a node that has answered a call counts as alive.
  static constexpr Duration kConfirmedFor = milliseconds(500);

  LeaderHint(Env& env, NodeId self, GroupId group, RpcEndpoint& rpc)
      : env_(env),
        self_(self),
        group_(group),
        rpc_(rpc),
        new_until_(env.clock().Now() + kNewFor),
        answered_(env) {}

  // `observer` is called when a lookup has found another leader. It may only take note.
  void OnNewLeader(std::function<void()> observer) { on_new_leader_ = std::move(observer); }

  // Names the nodes that may have a replica.
  void SetHolders(std::vector<NodeId> holders);
  const std::vector<NodeId>& holders() const { return holders_; }

  // Returns another node, or nullopt if no other node holds the shard.
  std::optional<NodeId> leader() const;

  // Returns true if leader() has said that it leads, and has answered a call within that time.
  bool HasAnsweredWithin(Duration time) const {
    return trusted_ && env_.clock().Now() < rpc_.answered_at(leader_) + time;
  }
  // Says that `node` has just served a request that only a leader serves.
  void Trust(NodeId node) {
    if (node != leader()) return;
    leader_ = node;
    trusted_ = true;
  }

  // Takes `leader` as the result of an old lookup. The simulator starts large clusters with it.
  void Assume(NodeId leader) { leader_ = leader == self_ ? NodeId{} : leader; }

  // Asks the holders in the background.
  void Doubt();

  // Returns true once leader() is a node that has said that it leads, and has lately answered some
  // call. Call it before a request that cannot be repeated, whose outcome a dead receiver would
  // leave unknown. The wait ends early once `needless` returns true, which is asked again after
  // each call of Wake.
  Task<bool> Confirm(std::function<bool()> needless = nullptr);
  void Wake() { answered_.Notify(); }

 private:
  void Renew();
  void Ask(NodeId node);
  void OnAnswer(NodeId from, std::string_view answer);

  Env& env_;
  const NodeId self_;
  const GroupId group_;
  RpcEndpoint& rpc_;
  std::vector<NodeId> holders_;
  // The leader of the highest term that any holder has named, or zero.
  NodeId leader_;
  RaftTerm term_;
  // That node has said itself that it leads, and nothing has failed since.
  bool trusted_ = false;
  const MonotonicTime new_until_;
  MonotonicTime confirmed_until_, next_lookup_, next_renewal_;
  std::function<void()> on_new_leader_;
  Signal answered_;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_SHARD_LEADER_HINT_H_
