#include "node/cluster/handover.h"

#include "core/base/strings.h"

namespace quadraft::node {
namespace {

constexpr Duration kPollInterval = milliseconds(2);

}  // namespace

Task<void> HandOver(Env& env, replica::ReplicaHost& replicas, GroupId group, MonotonicTime until) {
  raft::NodeSet asked;
  while (replicas.is_leader(group) && env.clock().Now() < until) {
    if (replicas.raft(group).leader_state()->transferee == NodeId{}) {
      const auto next = replicas.Successor(group, asked);
      if (!next) {
        const bool alone = replicas.raft(group).IsOnlyVoter();
        if (!alone)
          env.Log(LogLevel::kWarning, "no other node can lead now: this one stops as the leader");
        co_return;
      }
      asked.Insert(*next);
      const Status begun = replicas.TransferLeadership(group, *next);
      if (!begun.ok())
        env.Log(LogLevel::kWarning,
                StrCat("leadership is not handed to node ", *next, ": ", Message(begun)));
    }
    co_await Sleep(env.executor(), kPollInterval);
  }
}

}  // namespace quadraft::node
