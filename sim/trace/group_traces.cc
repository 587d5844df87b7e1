#include "sim/trace/group_traces.h"

namespace quadraft::sim {
namespace {

// A node that crashes as it deletes a replica may start with the next one.
bool FollowsDeletedReplica(const raft::Raft& raft) { return raft.rejoin_floor() != LogIndex{}; }

}  // namespace

RaftTrace& GroupTraces::AddTrace(GroupId group, RaftOf raft_of) {
  auto trace = std::make_unique<RaftTrace>(
      [this, group](const jepsen::RaftTraceEvent& event) { sink_(group, event); }, group);
  trace->Begin(world_, std::move(raft_of));
  return *(traces_[group] = std::move(trace));
}

void GroupTraces::Begin(World* world, RaftOf raft_of) {
  world_ = world;
  AddTrace(RaftTrace::kSystemGroup, std::move(raft_of));
}

void GroupTraces::End(std::string_view violation) {
  traces_.clear();
  targets_on_ = nullptr;
}

void GroupTraces::FollowReplicas() {
  if (!targets_on_ || event_.node == NodeId{}) return;
  const std::optional<Targets> targets = targets_on_(event_.node);
  if (!targets) return;
  std::set<GroupId>& held = held_[event_.node];
  for (const GroupId group : std::exchange(held, {})) {
    if (!targets->contains(group)) traces_.erase(group);
  }
  for (const auto& entry : *targets) {
    const GroupId group = entry.first;
    held.insert(group);
    const bool is_new = seen_.insert(group).second;
    if (FollowsDeletedReplica(*entry.second)) {
      traces_.erase(group);
      continue;
    }
    if (!is_new) continue;
    const auto raft_of = [this, group](NodeId node) -> const raft::Raft* {
      const Targets now = targets_on_(node).value_or(Targets());
      const bool traced = now.contains(group) && !FollowsDeletedReplica(*now.at(group));
      return traced ? now.at(group) : nullptr;
    };
    AddTrace(group, raft_of).BeforeEvent(event_, 0);
  }
}

void GroupTraces::BeforeEvent(const EventRecord& event, uint64_t id) {
  event_ = event;
  for (const auto& [group, trace] : traces_) trace->BeforeEvent(event, id);
}

void GroupTraces::AfterEvent(const EventRecord& event) {
  FollowReplicas();
  for (const auto& [group, trace] : traces_) trace->AfterEvent(event);
  event_ = {};
}

void GroupTraces::OnSchedule(uint64_t id, EventKind kind, NodeId owner, int64_t at_ns) {
  for (const auto& [group, trace] : traces_) trace->OnSchedule(id, kind, owner, at_ns);
}

void GroupTraces::OnSend(uint64_t message, NodeId from, NodeId to, Channel channel,
                         std::string_view payload, MessageFate fate) {
  FollowReplicas();
  for (const auto& [group, trace] : traces_)
    trace->OnSend(message, from, to, channel, payload, fate);
}

void GroupTraces::OnArrival(uint64_t message, bool delivered) {
  for (const auto& [group, trace] : traces_) trace->OnArrival(message, delivered);
}

void GroupTraces::OnProcess(NodeId node, ProcessChange change) {
  for (const auto& [group, trace] : traces_) trace->OnProcess(node, change);
}

}  // namespace quadraft::sim
