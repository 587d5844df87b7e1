#include "node/shard/leader_hint.h"

#include <algorithm>
#include <utility>

#include "core/base/bytes.h"

namespace quadraft::node {
namespace {

// A request is the number of a group.
std::string EncodeLeaderLookup(GroupId group) {
  std::string request;
  PutVarint(&request, group.value());
  return request;
}

struct LeaderOfTerm {
  RaftTerm term;
  NodeId leader;
};

// An answer is a term and its leader, or empty.
std::optional<LeaderOfTerm> DecodeLeaderOfTerm(std::string_view answer) {
  uint64_t term = 0, leader = 0;
  if (!GetVarint(&answer, &term) || !GetVarint(&answer, &leader)) return std::nullopt;
  return LeaderOfTerm{RaftTerm(term), NodeId(leader)};
}

}  // namespace

void AnswerLeaderLookups(RpcEndpoint& rpc, const replica::ReplicaHost& replicas) {
  rpc.Handle(RpcMethod::kFindLeader,
             [&replicas](NodeId, std::string_view request, RpcEndpoint::Reply reply) {
               uint64_t group = 0;
               std::string answer;
               const std::optional<NodeId> leader =
                   GetVarint(&request, &group) ? replicas.leader(GroupId(group)) : std::nullopt;
               if (leader) {
                 PutVarint(&answer, replicas.raft(GroupId(group)).term().value());
                 PutVarint(&answer, leader->value());
               }
               reply(std::move(answer));
             });
}

Task<std::optional<NodeId>> LookUpLeader(RpcEndpoint& rpc, NodeId node, GroupId group,
                                         Duration timeout) {
  auto call = [&](auto done) {
    rpc.Call(node, RpcMethod::kFindLeader, EncodeLeaderLookup(group), timeout, std::move(done));
  };
  const auto answer = co_await Callback<StatusOr<std::string>>(std::move(call));
  if (!answer.ok()) co_return std::nullopt;
  const std::optional<LeaderOfTerm> named = DecodeLeaderOfTerm(*answer);
  if (!named) co_return std::nullopt;
  co_return named->leader;
}

void LeaderHint::SetHolders(std::vector<NodeId> holders) {
  std::erase(holders, self_);
  holders_ = std::move(holders);
  if (std::find(holders_.begin(), holders_.end(), leader_) != holders_.end()) return;
  leader_ = NodeId{};
  trusted_ = false;
  confirmed_until_ = {};
}

std::optional<NodeId> LeaderHint::leader() const {
  if (leader_ != NodeId{}) return leader_;
  return holders_.empty() ? std::nullopt : std::optional(holders_.front());
}

void LeaderHint::Doubt() {
  trusted_ = false;
  const MonotonicTime now = env_.clock().Now();
  if (now < next_lookup_) return;
  next_lookup_ = now + (now < new_until_ ? kNewLookupInterval : kLookupInterval);
  for (const NodeId node : holders_) Ask(node);
}

// The last leader mostly still leads, so it is asked alone. In a large cluster nearly every update
// needs this, because a node rarely calls the same node twice within kConfirmedFor.
void LeaderHint::Renew() {
  if (leader_ == NodeId{}) return Doubt();
  const MonotonicTime now = env_.clock().Now();
  if (now < next_renewal_) return;
  next_renewal_ = now + kLookupInterval;
  Ask(leader_);
}

void LeaderHint::Ask(NodeId node) {
  rpc_.Call(node, RpcMethod::kFindLeader, EncodeLeaderLookup(group_), kLookupTimeout,
            [this, node, alive = std::weak_ptr<bool>(alive_)](const StatusOr<std::string>& said) {
              if (!alive.expired() && said.ok()) OnAnswer(node, *said);
            });
}

void LeaderHint::OnAnswer(NodeId from, std::string_view answer) {
  const std::optional<LeaderOfTerm> named = DecodeLeaderOfTerm(answer);
  if (!named || named->term < term_) return;
  const NodeId leader = named->leader;
  if (leader == self_) return;  // The local replica knows that better.
  term_ = named->term;
  if (std::exchange(leader_, leader) != leader) {
    trusted_ = false;
    confirmed_until_ = {};
    if (on_new_leader_) on_new_leader_();
  }
  if (from == leader) {
    trusted_ = true;
    confirmed_until_ = env_.clock().Now() + kConfirmedFor;
  }
  answered_.Notify();
}

Task<bool> LeaderHint::Confirm(std::function<bool()> needless) {
  const Clock& clock = env_.clock();
  if (trusted_) confirmed_until_ = rpc_.answered_at(leader_) + kConfirmedFor;
  // A shard that is in use is confirmed again before anything has to wait for that.
  if (clock.Now() + kConfirmedFor / 2 >= confirmed_until_) Renew();
  const MonotonicTime until = clock.Now() + kLookupTimeout;
  while (clock.Now() >= confirmed_until_ && clock.Now() < until) {
    if (needless && needless()) break;
    const Duration pause = clock.Now() < new_until_ ? kNewLookupInterval : 4 * kLookupInterval;
    co_await answered_.After(answered_.count(), std::min(until, clock.Now() + pause));
    if (clock.Now() >= confirmed_until_) Doubt();
  }
  co_return clock.Now() < confirmed_until_;
}

}  // namespace quadraft::node
