#include "node/placement/reports.h"

#include <algorithm>
#include <cmath>
#include <utility>

namespace quadraft::node {
namespace {

// The load of a shard that a cut has produced counts as known after so many reports.
constexpr int kMeasuringIntervals = 3;

}  // namespace

void EncodeBucketRate(const placement::BucketRate& rate, proto::BucketRate* out) {
  out->set_begin(rate.buckets.begin);
  out->set_end(rate.buckets.end);
  out->set_per_second(static_cast<float>(rate.per_second));
}

void PlacementReports::FollowTerm() {
  if (term_ != context_.system().term()) {
    term_ = context_.system().term();
    leading_since_ = context_.Now();
    received_.clear();
    awaited_since_.clear();
    history_ = {};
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
  return context_.Now() > leading_since_ + SilenceLimit() || AllReported();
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
  if (silence <= SilenceLimit())
    return received_.contains(node) ? Liveness::kLive : Liveness::kSilent;
  const Duration dead_after = seconds(static_cast<int64_t>(context_.settings.Number("dead-after")));
  return silence > dead_after ? Liveness::kDead : Liveness::kSilent;
}

ShardMeasures PlacementReports::MeasuresOf(const placement::ShardRow& row,
                                           const ShardFacts& facts) const {
  if (facts.best == nullptr) return {};
  ShardMeasures measures{.quads = facts.best->quads()};
  for (const NodeId node : row.voters) {
    const proto::ReplicaReport* const replica = Of(node, row.group);
    // A silent node describes the shard as it once was.
    if (replica == nullptr || (IsOverdue(node) && replica != facts.best)) continue;
    // A store that is not dense yet leaves the literals out of its weight.
    measures.term_weight = std::max(measures.term_weight, replica->term_weight());
    const uint64_t term_bytes = std::min(replica->term_bytes(), replica->bytes());
    ++measures.replicas;
    measures.row_bytes += replica->bytes() - term_bytes;
    measures.term_bytes += term_bytes;
  }
  return measures;
}

double PlacementReports::ShareSent(const placement::ShardRow& row, NodeId to) const {
  double share = 0;
  for (const NodeId node : row.voters) {
    const proto::ReplicaReport* const replica = Of(node, row.group);
    if (replica == nullptr || IsOverdue(node)) continue;
    for (const proto::ReplicaReport::Sending& sending : replica->sending()) {
      if (sending.to() == to.value()) share = std::max(share, sending.share());
    }
  }
  return std::min(share, 1.0);
}

void PlacementReports::AddAccesses(const placement::ShardRow& row,
                                   placement::ShardState* state) const {
  for (const NodeId node : row.voters) {
    const proto::ReplicaReport* const replica = Of(node, row.group);
    if (replica == nullptr || IsOverdue(node)) continue;
    for (const proto::BucketRate& rate : replica->accesses()) {
      if (rate.begin() < rate.end() && std::isfinite(rate.per_second()) && rate.per_second() > 0)
        state->accesses.push_back({{rate.begin(), rate.end()}, rate.per_second()});
    }
  }
}

void PlacementReports::AddJoins(placement::Observations* seen) const {
  std::map<GroupId, ShardId> shards;
  for (const placement::ShardRow& row : context_.shards.directory().shards)
    shards[row.group] = row.id;
  for (const auto& [node, received] : received_) {
    if (IsOverdue(node)) continue;
    for (const proto::JoinRate& rate : received.report.joins()) {
      const auto lower = shards.find(GroupId(rate.lower())),
                 upper = shards.find(GroupId(rate.upper()));
      if (lower == shards.end() || upper == shards.end() || lower == upper) continue;
      if (std::isfinite(rate.per_second()) && rate.per_second() > 0)
        seen->joins[std::minmax(lower->second, upper->second)] += rate.per_second();
    }
  }
}

placement::Observations PlacementReports::Observe() const {
  placement::Observations seen;
  const placement::Directory& directory = context_.shards.directory();
  const SettingValue preferred = context_.settings.Value("preferred-regions");
  for (const auto& [node, row] : directory.nodes) {
    placement::NodeState& state = seen.nodes[node];
    state.liveness = LivenessOf(node);
    state.preferred = !preferred.empty() && !row.locality.region.empty() &&
                      row.locality.region == preferred.front();
    const proto::PlacementReport* const report = Of(node);
    if (report == nullptr) continue;
    state.draining = report->draining();
    state.priority = report->priority();
    state.disk_total_bytes = report->disk_total_bytes();
    state.disk_free_bytes = report->disk_free_bytes();
    if (report->processor_share() > 0)
      state.processor_share = std::min(report->processor_share(), 1.0F);
  }
  const std::map<GroupId, ShardFacts> all = Facts();
  std::vector<ShardMeasures> measures;
  measures.reserve(directory.shards.size());
  for (const placement::ShardRow& row : directory.shards)
    measures.push_back(MeasuresOf(row, all.at(row.group)));
  const std::vector<uint64_t> bytes = EstimateShardBytes(measures);
  for (size_t i = 0; i < directory.shards.size(); ++i) {
    const placement::ShardRow& row = directory.shards[i];
    const ShardFacts& facts = all.at(row.group);
    placement::ShardState& state = seen.shards[row.id];
    state = {.bytes = bytes[i],
             .load = facts.reads_per_second + facts.writes_per_second,
             .leader = facts.leader,
             .quads = measures[i].quads};
    AddAccesses(row, &state);
  }
  AddJoins(&seen);
  history_.Annotate(directory, policy(), context_.Now(), &seen);
  return seen;
}

HealthFacts PlacementReports::Health() const {
  HealthFacts facts;
  for (const auto& [node, received] : received_) {
    if (IsOverdue(node)) continue;
    NodeFacts& known = facts[node];
    known.out_of_service = received.report.disk_exhausted();
    for (const proto::ReplicaReport& replica : received.report.replicas()) {
      known.older_program |= !replica.has_health();
      if (replica.has_health())
        known.replicas[GroupId(replica.group())] = DecodeReplicaHealth(replica.health());
    }
  }
  return facts;
}

ShardsHealth PlacementReports::JudgeAllShards() const {
  return JudgeShards(ShardGroups(context_.shards, context_.replicas), Health(), policy().replicas);
}

void PlacementReports::Remember() {
  history_.Update(context_.shards.directory(), Observe(), policy(), context_.Now());
}

placement::Policy PlacementReports::policy() const {
  placement::Policy policy;
  if (const uint64_t replicas = context_.settings.Number("replicas"); replicas != 0)
    policy.replicas = static_cast<uint32_t>(replicas);
  policy.shard_quads = context_.settings.Number("shard-quads");
  const uint64_t hot_load = context_.settings.Number("shard-load");
  policy.splits_for_load = hot_load != 0;
  if (hot_load != 0) policy.hot_load = static_cast<double>(hot_load);
  policy.merge_after = seconds(static_cast<int64_t>(context_.settings.Number("merge-after")));
  policy.measuring_time = kMeasuringIntervals * context_.options.report_interval;
  policy.target_processor_share =
      static_cast<double>(context_.settings.Number("target-load")) / 100;
  return policy;
}

}  // namespace quadraft::node
