#include "node/txn/confirmations.h"

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/bytes.h"
#include "core/base/mutant.h"
#include "core/base/sim_points.h"

namespace quadraft::node {

// A request is a group and its leader, and the answer is ReplicaHost::FollowedTerm.
Confirmations::Confirmations(Env& env, NodeId self, const replica::ReplicaHost& replicas,
                             RpcEndpoint& rpc)
    : env_(env), self_(self), replicas_(replicas), rpc_(rpc) {
  rpc_.HandleRepeatable(
      RpcMethod::kFollowedTerm, [this](NodeId, std::string_view bytes, RpcEndpoint::Reply reply) {
        uint64_t group = 0, leader = 0;
        if (!GetVarint(&bytes, &group) || !GetVarint(&bytes, &leader))
          return reply(DataLoss("the request for a confirmation could not be decoded"));
        std::string answer;
        PutVarint(&answer, replicas_.FollowedTerm(GroupId(group), NodeId(leader)).value());
        reply(std::move(answer));
      });
}

Confirmations::RoundPtr Confirmations::Ask(GroupId group, NodeId leader) {
  if (reused_ != nullptr) return reused_;
  const auto round = std::make_shared<Round>(env_);
  round->begun = env_.clock().Now();
  const raft::Raft& raft = replicas_.raft(group);
  // A leader with a lease needs no confirmation.
  if (raft.options().lease_reads || SIM_MAYBE("leader-confirms-itself")) return round;
  const bool follows = replicas_.FollowedTerm(group, leader) != RaftTerm();
  const auto confirms = [&](NodeId node) -> uint64_t {
    const bool is_asked = std::ranges::find(round->voters, node) != round->voters.end();
    return node == leader || (node == self_ && follows) || is_asked ? 1 : 0;
  };
  const auto is_quorum = [&] { return raft.configuration().QuorumValue(confirms) != 0; };
  if (is_quorum()) return round;

  std::vector<std::pair<Duration, NodeId>> others;
  for (const NodeId voter : raft.configuration().voters()) {
    if (voter != leader && voter != self_) others.emplace_back(speeds_[voter].usual, voter);
  }
  std::ranges::sort(others);
  for (const auto& [usual, voter] : others) {
    if (usual < kTimeout && !is_quorum()) round->voters.push_back(voter);
  }
  if (!is_quorum()) round->voters.clear();
  for (const auto& [usual, voter] : others) {
    const Duration measured_for = usual < kTimeout ? kMeasuredFor : kMeasuredFor / 10;
    if (confirms(voter) != 0) {
      AskVoter(voter, group, leader, round);
    } else if (round->begun >= speeds_[voter].asked_at + measured_for) {
      AskVoter(voter, group, leader, nullptr);
    }
  }
  return round;
}

void Confirmations::AskVoter(NodeId voter, GroupId group, NodeId leader, RoundPtr round) {
  const MonotonicTime asked_at = speeds_[voter].asked_at = env_.clock().Now();
  auto note = [this, voter, asked_at, round = std::move(round),
               alive = std::weak_ptr(alive_)](const StatusOr<std::string>& answer) {
    if (alive.expired()) return;
    std::string_view bytes = answer.ok() ? *answer : std::string_view();
    uint64_t term = 0;
    if (!GetVarint(&bytes, &term)) term = 0;
    Duration& usual = speeds_[voter].usual;
    const Duration took = env_.clock().Now() - asked_at;
    const bool smooths = round != nullptr && usual > Duration(0) && usual < kTimeout;
    usual = term == 0 ? kTimeout : smooths ? (3 * usual + took) / 4 : took;
    if (round == nullptr) return;
    round->terms[voter] = RaftTerm(term);
    round->answered.Notify();
  };
  std::string request;
  PutVarint(&request, group.value());
  PutVarint(&request, leader.value());
  rpc_.Call(voter, RpcMethod::kFollowedTerm, std::move(request), kTimeout, std::move(note));
}

Task<bool> Confirmations::Await(RoundPtr round, RaftTerm term) {
  const MonotonicTime answered_at = env_.clock().Now();
  reused_ = nullptr;
  for (const NodeId voter : round->voters) {
    const MonotonicTime until = answered_at + kPatience + 2 * speeds_[voter].usual;
    while (!round->terms.contains(voter) && env_.clock().Now() < until)
      co_await round->answered.After(round->answered.count(), until);
    const auto said = round->terms.find(voter);
    if (said == round->terms.end()) {
      // The next rounds prefer other voters, before this request has timed out.
      speeds_[voter].usual = std::max(speeds_[voter].usual, env_.clock().Now() - round->begun);
      co_return false;
    }
    if (said->second != term) co_return false;
  }
  if (QR_MUTANT("confirmation-reused")) reused_ = round;
  co_return true;
}

}  // namespace quadraft::node
