#include "node/placement/replica_steps.h"

#include <algorithm>
#include <deque>
#include <utility>

namespace quadraft::node {
namespace {

bool IsStepOfCut(const proto::ReplicaStep& step) {
  return step.kind() == proto::ReplicaStep::PREPARE_CUT ||
         step.kind() == proto::ReplicaStep::DRAIN || step.kind() == proto::ReplicaStep::FREEZE ||
         step.kind() == proto::ReplicaStep::THAW;
}

// A step of a cut names its attempt, so it cannot come too late.
bool OutlastsTimeout(const proto::ReplicaStep& step) {
  return step.kind() == proto::ReplicaStep::INSPECT || step.kind() == proto::ReplicaStep::IMPORT ||
         IsStepOfCut(step);
}

const placement::ShardRow* FindShardOrTarget(const placement::Directory& directory, ShardId shard) {
  const auto targets = directory.Targets();
  const auto target = std::ranges::find(targets, shard, &placement::ShardRow::id);
  return target == targets.end() ? FindRow(directory, shard) : &*target;
}

}  // namespace

bool HasCaughtUp(const raft::Raft& leader, NodeId node) {
  const raft::Leader* const state = leader.leader_state();
  const raft::Progress* const peer = state == nullptr ? nullptr : state->peers.Find(node);
  return peer != nullptr && peer->state == raft::ProgressState::kReplicate &&
         peer->match >= leader.configuration_index() &&
         peer->match.value() + ReplicaSteps::kLagMax >= leader.commit().value();
}

ReplicaSteps::ReplicaSteps(PlacementContext& context) : context_(context) {
  context.rpc.Handle(RpcMethod::kReplicaStep,
                     [this](NodeId, std::string_view request, RpcEndpoint::Reply reply) {
                       context_.Answer(Serve(std::string(request)), std::move(reply));
                     });
}

Task<StatusOr<proto::ReplicaStepReply>> ReplicaSteps::Send(ShardId shard, proto::ReplicaStep step) {
  const placement::ShardRow* const row = FindShardOrTarget(context_.shards.directory(), shard);
  if (row == nullptr) co_return NotFound("there is no shard ", shard);
  const GroupId group = row->group;
  if (step.group() != 0 && step.group() != group.value())
    co_return Aborted("shard ", shard, " was split or merged meanwhile");
  step.set_group(group.value());
  if (leaders_.size() > 2 * (context_.shards.size() + context_.shards.directory().Targets().size()))
    leaders_.clear();
  std::deque<NodeId> candidates(row->voters.begin(), row->voters.end());
  if (row->move && row->move->to != NodeId()) candidates.push_back(row->move->to);
  // The copies of several shards send to one target at once, so the hint stays during a step.
  if (const auto known = leaders_.find(group); known != leaders_.end())
    candidates.push_front(known->second);

  std::map<NodeId, int> asked;
  while (!candidates.empty()) {
    const NodeId node = candidates.front();
    candidates.pop_front();
    if (++asked[node] > 2) continue;
    StatusOr<proto::ReplicaStepReply> answer = co_await SendTo(node, step);
    if (absl::IsDeadlineExceeded(answer.status())) {
      if (const auto known = leaders_.find(group); known != leaders_.end() && known->second == node)
        leaders_.erase(known);
      // After so long, the reasons for a change of the members may have passed.
      if (!OutlastsTimeout(step)) co_return answer.status();
      asked[node] = 2;
      continue;
    }
    leaders_[group] = node;
    QR_CO_RETURN_IF_ERROR(answer.status());
    if (answer->leader() == node.value()) co_return answer;
    if (answer->leader() != 0) candidates.emplace_front(answer->leader());
  }
  co_return Unavailable("no leader of shard ", shard, " answers");
}

Task<StatusOr<proto::ReplicaStepReply>> ReplicaSteps::SendTo(NodeId node, proto::ReplicaStep step) {
  StatusOr<std::string> answer;
  if (node == context_.self) {
    answer = co_await Serve(step.SerializeAsString());
  } else {
    answer = co_await context_.Call(node, RpcMethod::kReplicaStep, step.SerializeAsString());
  }
  QR_CO_RETURN_IF_ERROR(answer.status());
  co_return ParsePlacementMessage<proto::ReplicaStepReply>(*answer);
}

Task<StatusOr<std::string>> ReplicaSteps::Serve(std::string request) {
  QR_CO_ASSIGN_OR_RETURN(const auto step, ParsePlacementMessage<proto::ReplicaStep>(request));
  const GroupId group(step.group());
  if (group == kSystemGroup) co_return InvalidArgument("the system group is no shard");
  proto::ReplicaStepReply reply;
  reply.set_leader(context_.replicas.leader(group).value_or(NodeId()).value());
  Status done;
  if (step.kind() == proto::ReplicaStep::FOLD || step.kind() == proto::ReplicaStep::AWAIT_FROZEN) {
    done = co_await cut_steps_.RunAsVoter(step);
  } else if (step.kind() == proto::ReplicaStep::OLDEST_KEPT ||
             step.kind() == proto::ReplicaStep::COPY) {
    done = co_await copier_.RunAtSource(step, &reply);
  } else if (!context_.replicas.is_leader(group)) {
    co_return reply.SerializeAsString();
  } else if (step.kind() == proto::ReplicaStep::IMPORT) {
    done = co_await copier_.RunAtTarget(step, &reply);
  } else if (IsStepOfCut(step)) {
    done = co_await cut_steps_.RunAsLeader(step, &reply);
  } else if (step.kind() == proto::ReplicaStep::INSPECT) {
    done = co_await Inspect(group, &reply);
  } else if (step.kind() == proto::ReplicaStep::HAND_OVER) {
    done = HandOver(group, NodeId(step.node()));
  } else {
    done = co_await Change(step);
  }
  QR_CO_RETURN_IF_ERROR(done);
  co_return reply.SerializeAsString();
}

Task<Status> ReplicaSteps::Inspect(GroupId group, proto::ReplicaStepReply* reply) {
  // A deposed leader must not describe a configuration that has been replaced.
  const MonotonicTime deadline = context_.Now() + PlacementContext::kCallTimeout;
  auto barrier = [&](auto done) {
    context_.replicas.ReadBarrier(group, std::move(done), deadline);
  };
  QR_CO_RETURN_IF_ERROR(co_await Callback<Status>(std::move(barrier)));
  if (!context_.replicas.is_leader(group)) co_return Unavailable("the shard's leader has changed");
  const raft::Raft& raft = context_.replicas.raft(group);
  if (!HasSettledMembers(raft)) co_return Unavailable("the shard's members are changing");
  *reply->mutable_members() = CommittedMembers(raft);
  for (const NodeId node : raft.configuration().state().learners) {
    if (HasCaughtUp(raft, node)) reply->add_caught_up(node.value());
  }
  co_return OkStatus();
}

Task<Status> ReplicaSteps::Change(proto::ReplicaStep step) {
  const GroupId group(step.group());
  const raft::Raft& raft = context_.replicas.raft(group);
  if (!HasSettledMembers(raft) || raft.configuration_index().value() != step.expected_index())
    co_return Aborted("the shard's members have changed");
  const NodeId node(step.node()), remove(step.remove());
  if (remove == context_.self) co_return Aborted("the node that is to leave leads the shard");
  raft::ConfigurationChange change;
  if (!step.address().empty()) change.contacts[node].address = step.address();
  // The system group has decided which node has the address.
  change.takes_addresses = true;
  if (step.kind() == proto::ReplicaStep::ADD_LEARNER) {
    change.changes.push_back({raft::ChangeKind::kAddLearner, node});
    change.from_snapshot = true;
  } else if (step.kind() == proto::ReplicaStep::EXCHANGE) {
    if (node != NodeId()) change.changes.push_back({raft::ChangeKind::kAddVoter, node});
    if (remove != NodeId()) change.changes.push_back({raft::ChangeKind::kRemove, remove});
  } else if (step.kind() != proto::ReplicaStep::SET_ADDRESS) {
    co_return Unimplemented("this program does not know step ", static_cast<int>(step.kind()));
  }
  if (change.leaves_joint()) co_return InvalidArgument("the step changes nothing");
  co_return co_await context_.ChangeMembership(group, std::move(change));
}

Status ReplicaSteps::HandOver(GroupId group, NodeId to) {
  if (to == context_.self) return OkStatus();
  if (to == NodeId()) to = context_.replicas.Successor(group, {}).value_or(NodeId());
  // A leader takes no updates while its successor catches up.
  if (!HasCaughtUp(context_.replicas.raft(group), to))
    return Unavailable("no other voter is ready to lead the shard");
  return context_.replicas.TransferLeadership(group, to);
}

}  // namespace quadraft::node
