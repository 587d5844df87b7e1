#include "node/cluster/same_members.h"

#include <string>
#include <utility>

#include "core/base/bytes.h"
#include "core/base/sim_points.h"
#include "node/cluster/node_calls.h"

namespace quadraft::node {
namespace {

using raft::ChangeKind;

constexpr std::string_view kGroupsFollowed = "followed";  // An answer to RpcMethod::kSameMembers.

// Follows the index in a request of that method whose receiver the change has removed.
constexpr std::string_view kYouAreRemoved = "removed";

void HandOver(replica::ReplicaHost& replicas, GroupId group) {
  if (const auto next = replicas.Successor(group, {}))
    replicas.TransferLeadership(group, *next).IgnoreError();
}

void HandOverAll(replica::ReplicaHost& replicas) {
  for (const GroupId group : replicas.groups()) {
    if (replicas.is_leader(group)) HandOver(replicas, group);
  }
}

// A removed follower gets no more entries, not even the one that removes it. If it leads other
// groups, it would never have them follow, so the leader of `model` tells it to hand them over.
void TellRemovedLeaders(const replica::ReplicaHost& replicas, RpcEndpoint& rpc, GroupId model) {
  const raft::Raft& raft = replicas.raft(model);
  raft::NodeSet removed;
  for (const GroupId group : replicas.groups()) {
    const std::optional<NodeId> leader = replicas.leader(group);
    if (leader && !raft.configuration().IsMember(*leader) && !replicas.is_leader(group))
      removed.Insert(*leader);
  }
  for (const NodeId node : removed) {
    std::string request;
    PutVarint(&request, raft.configuration_index().value());
    request += kYouAreRemoved;
    rpc.Call(node, RpcMethod::kSameMembers, std::move(request), SameMembers::kInterval,
             [](const StatusOr<std::string>&) {});
  }
}

bool IsCommitted(const raft::Raft& raft) {
  return raft.configuration_index() <= raft.commit() && !raft.configuration().joint();
}

void AddContact(const raft::Configuration& model, const raft::Configuration& now, NodeId node,
                raft::ConfigurationChange* change) {
  const std::string& address = model.ContactOf(node).address;
  if (!address.empty() && now.ContactOf(node).address != address)
    change->contacts[node].address = address;
}

}  // namespace

std::optional<raft::ConfigurationChange> StepTowards(const raft::Configuration& model,
                                                     const raft::Configuration& now) {
  raft::ConfigurationChange learners, rest;
  learners.takes_addresses = true;
  for (const NodeId node : model.Members()) {
    const bool witness = model.IsWitness(node);
    if (!now.IsMember(node)) {
      learners.changes.push_back(
          {witness ? ChangeKind::kAddWitness : ChangeKind::kAddLearner, node});
      AddContact(model, now, node, &learners);
      continue;
    }
    if (model.IsVoter(node) && !now.IsVoter(node))
      rest.changes.push_back({ChangeKind::kAddVoter, node});
    if (!model.IsVoter(node) && now.IsVoter(node))
      rest.changes.push_back({ChangeKind::kAddLearner, node});
    AddContact(model, now, node, &rest);
  }
  if (!learners.changes.empty()) return learners;
  for (const NodeId node : now.Members()) {
    if (!model.IsMember(node)) rest.changes.push_back({ChangeKind::kRemove, node});
  }
  if (rest.changes.empty() && rest.contacts.empty()) return std::nullopt;
  return rest;
}

SameMembers::SameMembers(Env& env, NodeId self, replica::ReplicaHost& replicas, RpcEndpoint& rpc,
                         GroupId model)
    : env_(env), self_(self), replicas_(replicas), rpc_(rpc), model_(model) {
  rpc_.Handle(
      RpcMethod::kSameMembers, [this](NodeId, std::string_view request, RpcEndpoint::Reply reply) {
        uint64_t index = 0;
        const bool knows_change = GetVarint(&request, &index) &&
                                  replicas_.raft(model_).configuration_index() >= LogIndex(index);
        if (request == kYouAreRemoved) HandOverAll(replicas_);
        reply(std::string(knows_change && AllAreSame() ? kGroupsFollowed : ""));
      });
}

Task<bool> SameMembers::AllHaveFollowed(LogIndex index) {
  const raft::Configuration model = replicas_.raft(model_).configuration();
  if (model.IsMember(self_)) co_return AllAreSame();
  std::string request;
  PutVarint(&request, index.value());
  bool told = false, older = false;
  for (const NodeId voter : model.voters()) {
    const auto answer = co_await CallNode(rpc_, voter, RpcMethod::kSameMembers, request, kInterval);
    if (answer.ok() && *answer == kGroupsFollowed) co_return true;
    told |= answer.ok();
    older |= absl::IsUnimplemented(answer.status());
  }
  // Older programs cannot say. They finish the change without this node once it leads nothing.
  co_return older && !told && replicas_.leading_groups() == 0;
}

bool SameMembers::AllAreSame() const {
  if (stopped_) return true;
  const raft::Configuration& model = replicas_.raft(model_).configuration();
  for (const GroupId group : replicas_.groups()) {
    const raft::Raft& raft = replicas_.raft(group);
    if (!IsCommitted(raft) || StepTowards(model, raft.configuration())) return false;
  }
  return true;
}

void SameMembers::PollLater() {
  env_.executor().RunAfter(kInterval, [this, alive = std::weak_ptr<bool>(alive_)] {
    if (alive.expired() || stopped_) return;
    Poll();
    PollLater();
  });
}

void SameMembers::Poll() {
  const raft::Raft& first = replicas_.raft(model_);
  if (first.configuration().voters().empty() || !IsCommitted(first) || replicas_.waiting()) return;
  if (replicas_.is_leader(model_)) TellRemovedLeaders(replicas_, rpc_, model_);
  for (const GroupId group : replicas_.groups()) {
    if (group != model_ && replicas_.is_leader(group) && IsCommitted(replicas_.raft(group)))
      Follow(group, first.configuration());
  }
}

void SameMembers::Follow(GroupId group, const raft::Configuration& model) {
  auto change = StepTowards(model, replicas_.raft(group).configuration());
  if (!change) return;
  SIM_SOMETIMES(true, "group-follows-members");
  if (!model.IsVoter(self_)) return HandOver(replicas_, group);
  // What is refused now (a learner that lacks too much) is asked for again.
  replicas_.ChangeMembership(group, *std::move(change),
                             [](const StatusOr<replica::ProposalResult>&) {});
}

}  // namespace quadraft::node
