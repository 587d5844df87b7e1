#include "node/placement/reports.h"

#include <algorithm>
#include <utility>

namespace quadraft::node {

void PlacementReports::FollowTerm() {
  if (term_ != context_.system().term()) {
    term_ = context_.system().term();
    leading_since_ = context_.Now();
    received_.clear();
    awaited_since_.clear();
  }
  const raft::Configuration& members = context_.system().configuration();
  std::erase_if(awaited_since_, [&](const auto& entry) { return !members.IsMember(entry.first); });
  std::erase_if(received_, [&](const auto& entry) { return !members.IsMember(entry.first); });
  for (const NodeId node : members.Members()) awaited_since_.try_emplace(node, context_.Now());
}

void PlacementReports::Put(NodeId node, proto::PlacementReport report) {
  if (term_ != context_.system().term()) FollowTerm();
  const raft::Configuration& members = context_.system().configuration();
  if (!members.IsMember(node)) return;
  if (!received_.contains(node)) context_.wake_leader.Notify();
  received_[node] = {context_.Now(), std::move(report)};
}

const proto::PlacementReport* PlacementReports::Of(NodeId node) const {
  const auto found = received_.find(node);
  return found == received_.end() ? nullptr : &found->second.report;
}

const proto::ReplicaReport* PlacementReports::Of(NodeId node, GroupId group) const {
  const proto::PlacementReport* const report = Of(node);
  if (report == nullptr) return nullptr;
  for (const proto::ReplicaReport& replica : report->replicas()) {
    if (replica.group() == group.value()) return &replica;
  }
  return nullptr;
}

std::map<GroupId, PlacementReports::ShardFacts> PlacementReports::Facts() const {
  std::map<GroupId, ShardFacts> all;
  std::map<GroupId, const placement::ShardRow*> rows;
  for (const placement::ShardRow& row : context_.shards.directory().shards) {
    all.try_emplace(row.group);
    rows[row.group] = &row;
  }
  for (const auto& [node, received] : received_) {
    const bool live = LivenessOf(node) == placement::Liveness::kLive;
    for (const proto::ReplicaReport& replica : received.report.replicas()) {
      const auto row = rows.find(GroupId(replica.group()));
      if (row == rows.end()) continue;
      ShardFacts& facts = all[row->first];
      if (facts.members == nullptr || replica.members().index() > facts.members->index())
        facts.members = &replica.members();
      if (!row->second->HasVoter(node)) continue;
      facts.bytes = std::max(facts.bytes, replica.bytes());
      if (facts.best == nullptr) facts.best = &replica;
      if (!live) continue;
      if (facts.leader == NodeId()) facts.best = &replica;
      facts.reads += replica.reads();
      facts.writes += replica.writes();
      facts.reads_per_second += replica.reads_per_second();
      facts.writes_per_second += replica.writes_per_second();
      if (replica.leads() && (facts.leader == NodeId() || replica.term() > facts.best->term())) {
        facts.leader = node;
        facts.best = &replica;
      }
    }
  }
  return all;
}

bool PlacementReports::AllReported() const {
  const raft::NodeSet members = context_.system().configuration().Members();
  return std::all_of(members.begin(), members.end(),
                     [this](NodeId node) { return received_.contains(node); });
}

bool PlacementReports::Complete() const {
  return context_.Now() > leading_since_ + Patience() || AllReported();
}

Duration PlacementReports::SilenceOf(NodeId node) const {
  if (const auto found = received_.find(node); found != received_.end())
    return context_.Now() - found->second.at;
  const auto awaited = awaited_since_.find(node);
  return awaited == awaited_since_.end() ? Duration(0) : context_.Now() - awaited->second;
}

placement::Liveness PlacementReports::LivenessOf(NodeId node) const {
  using placement::Liveness;
  const Duration silence = SilenceOf(node);
  if (silence <= Patience()) return received_.contains(node) ? Liveness::kLive : Liveness::kSilent;
  const Duration dead_after = seconds(static_cast<int64_t>(context_.settings.Number("dead-after")));
  return silence > dead_after ? Liveness::kDead : Liveness::kSilent;
}

placement::Observations PlacementReports::Observe() const {
  placement::Observations seen;
  const placement::Directory& directory = context_.shards.directory();
  for (const auto& [node, row] : directory.nodes) {
    placement::NodeState& state = seen.nodes[node];
    state.liveness = LivenessOf(node);
    const proto::PlacementReport* const report = Of(node);
    if (report == nullptr) continue;
    state.draining = report->draining();
    state.priority = report->priority();
    state.disk_total_bytes = report->disk_total_bytes();
    state.disk_free_bytes = report->disk_free_bytes();
  }
  const std::map<GroupId, ShardFacts> all = Facts();
  // A replica's bytes include a share of its node's dictionary. That share depends on when the node
  // last measured it and on the shards that have left, and its noise would move shards to and fro.
  // So the placer counts every quad at the cluster's mean size.
  const auto quads_of = [](const ShardFacts& facts) {
    return facts.best == nullptr ? 0.0 : static_cast<double>(facts.best->quads());
  };
  double bytes = 0, quads = 0;
  for (const auto& [group, facts] : all) {
    bytes += static_cast<double>(facts.bytes);
    quads += quads_of(facts);
  }
  const double bytes_per_quad = bytes / std::max(quads, 1.0);
  for (const placement::ShardRow& row : directory.shards) {
    const ShardFacts& facts = all.at(row.group);
    seen.shards[row.id] = {.bytes = static_cast<uint64_t>(quads_of(facts) * bytes_per_quad),
                           .load = facts.reads_per_second + facts.writes_per_second,
                           .leader = facts.leader};
  }
  return seen;
}

placement::Policy PlacementReports::policy() const {
  placement::Policy policy;
  if (const uint64_t replicas = context_.settings.Number("replicas"); replicas != 0)
    policy.replicas = static_cast<uint32_t>(replicas);
  return policy;
}

}  // namespace quadraft::node
