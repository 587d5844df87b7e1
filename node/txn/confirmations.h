// Lets the node that asks a leader also collect the confirmations of that leadership, while its
// request is under way (docs/adr/0061-confirmations.md). That saves the leader's own round.
//
//   const auto asked = confirmations.Ask(group, leader);
//   ... send asked->voters to the leader, which answers with its term if they make a quorum ...
//   const bool confirmed = co_await confirmations.Await(asked, term);
//
// The node asks the voters that have answered fastest. Use this on the event loop only.
#ifndef QUADRAFT_NODE_TXN_CONFIRMATIONS_H_
#define QUADRAFT_NODE_TXN_CONFIRMATIONS_H_

#include <map>
#include <memory>
#include <vector>

#include "core/base/ids.h"
#include "core/base/task.h"
#include "core/env/env.h"
#include "core/replica/replica_host.h"
#include "node/base/rpc.h"
#include "node/base/signal.h"

namespace quadraft::node {

class Confirmations {
 public:
  // A voter that has not confirmed within this time has failed, and is asked only to measure it.
  static constexpr Duration kTimeout = milliseconds(300);
  // After the leader's answer, a voter gets this long and twice its usual time.
  static constexpr Duration kPatience = milliseconds(20);
  // A voter that is not needed is measured again after this time, and a failed one after a tenth.
  static constexpr Duration kMeasuredFor = seconds(10);

  // The requests of one call of Ask.
  struct Round {
    explicit Round(Env& env) : answered(env) {}
    // This is empty if the leader needs no other voter, or if too few of them answer.
    std::vector<NodeId> voters;
    // The terms in which they follow the leader. Zero stands for a voter that does not.
    std::map<NodeId, RaftTerm> terms;
    MonotonicTime begun;
    Signal answered;
  };
  using RoundPtr = std::shared_ptr<Round>;

  // The references must outlive this object.
  Confirmations(Env& env, NodeId self, const replica::ReplicaHost& replicas, RpcEndpoint& rpc);
  Confirmations(const Confirmations&) = delete;
  Confirmations& operator=(const Confirmations&) = delete;

  // Asks as many voters of a local group as a quorum needs beside `leader` and this node.
  RoundPtr Ask(GroupId group, NodeId leader);
  // Returns true if all voters of the round have followed the leader in `term`.
  Task<bool> Await(RoundPtr round, RaftTerm term);

 private:
  struct Speed {
    // A smoothed round trip. It is zero before the first answer, and kTimeout after a failure.
    Duration usual{0};
    MonotonicTime asked_at;
  };

  // `round` is null if the voter is only measured.
  void AskVoter(NodeId voter, GroupId group, NodeId leader, RoundPtr round);

  Env& env_;
  const NodeId self_;
  const replica::ReplicaHost& replicas_;
  RpcEndpoint& rpc_;
  std::map<NodeId, Speed> speeds_;
  // The planted bug confirmation-reused keeps a round here.
  RoundPtr reused_;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_TXN_CONFIRMATIONS_H_
