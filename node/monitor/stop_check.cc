#include "node/monitor/stop_check.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "node/keys/keys.h"

namespace quadraft::node {
namespace {

// A question that has waited for so many surveys' timeouts gives up.
constexpr int kSurveysAwaitedMax = 15;

std::string ObstacleLine(std::string_view groups, std::string_view why) {
  return StrCat("\n", groups, " would have no majority: ", why);
}

}  // namespace

Task<Status> StopCheck::Check(NodeId node) {
  if (node == parts_.id && parts_.shards.has_left()) co_return OkStatus();
  if (next_ == nullptr) next_ = std::make_shared<Batch>(parts_.env);
  const std::shared_ptr<Batch> batch = next_;
  if (batch->questions == kQuestionsMax)
    co_return Unavailable(kQuestionsMax, " such questions are waiting already");
  ++batch->questions;
  batch->subjects.Insert(node);
  if (!std::exchange(running_, true)) parts_.tasks.Spawn(RunBatches());
  const Duration patience = kSurveysAwaitedMax * HealthSurvey::kTimeout;
  co_await batch->ended.After(0, parts_.env.clock().Now() + patience);
  if (batch->ended.count() == 0) co_return Unavailable("its survey of the nodes has not ended");
  co_return Judge(node, *batch);
}

Task<void> StopCheck::RunBatches() {
  while (next_ != nullptr) {
    const std::shared_ptr<Batch> batch = std::exchange(next_, nullptr);
    batch->groups = SystemGroups(parts_.shards, parts_.replicas);
    for (KnownGroup& group : ShardGroups(parts_.shards, parts_.replicas))
      batch->groups.push_back(std::move(group));
    raft::NodeSet nodes = NodesToAsk(*batch);
    batch->facts = co_await survey_.Ask(nodes);
    // Any member may be the relay of a broken link, or be able to take its place.
    const auto has_detour = [](const auto& one) { return !one.second.detoured.empty(); };
    if (std::ranges::any_of(batch->facts, has_detour)) {
      raft::NodeSet others = parts_.replicas.raft(kSystemGroup).configuration().Members();
      for (const NodeId asked : nodes) others.Erase(asked);
      nodes = Union(nodes, others);
      HealthFacts more = co_await survey_.Ask(std::move(others));
      batch->facts.merge(more);
    }
    std::vector<NodeId> running = batch->subjects.nodes();
    std::erase_if(running, [&batch](NodeId node) { return !batch->facts.contains(node); });
    if (keys_ != nullptr) batch->failing_keys = co_await keys_->FailingMasterKeys(running);
    batch->ended.Notify();
    const auto asked = std::max<int64_t>(1, std::ssize(nodes.nodes()) + std::ssize(running));
    co_await Sleep(parts_.env.executor(), kPauseForEachNode * asked);
  }
  running_ = false;
}

raft::NodeSet StopCheck::NodesToAsk(const Batch& batch) const {
  raft::NodeSet nodes;
  for (const KnownGroup& group : batch.groups) {
    raft::NodeSet holders = Union(group.voters.incoming, group.voters.outgoing);
    if (group.arriving != NodeId()) holders.Insert(group.arriving);
    if (group.group == kSystemGroup || Intersect(holders, batch.subjects))
      nodes = Union(nodes, holders);
  }
  return nodes;
}

Status StopCheck::Judge(NodeId node, const Batch& batch) const {
  std::string obstacles;
  std::map<std::string, std::vector<ShardId>> shards_by_reason;
  for (const KnownGroup& group : batch.groups) {
    const std::optional<std::string> why = WhyGroupNeeds(node, group, batch.facts);
    if (!why) continue;
    if (group.shard != ShardId()) {
      shards_by_reason[*why].push_back(group.shard);
    } else {
      const bool system = group.group == kSystemGroup;
      obstacles += ObstacleLine(system ? "the system group" : "the meta group", *why);
    }
  }
  for (const auto& [why, shards] : shards_by_reason)
    obstacles += ObstacleLine(NameShards(shards), why);
  // The provider's error is left out, because the caller need not have logged in.
  if (batch.failing_keys.contains(node))
    obstacles +=
        "\nit could not start again, because its master key fails; `quadraft keys status` says why";

  // A node that does not follow the system group may have an outdated list of the groups.
  const replica::GroupStatus own = parts_.replicas.status(kSystemGroup);
  const bool informed = StandingOf(own) == Standing::kCaughtUp && own.leader != NodeId() &&
                        !parts_.shards.awaits_directory() && !parts_.shards.has_left() &&
                        !JudgeGroup(batch.groups.front(), batch.facts).lost;
  if (!informed) {
    return Unavailable("it does not follow a leader of the system group, or has not caught up",
                       obstacles);
  }
  if (obstacles.empty()) return OkStatus();
  return FailedPrecondition(obstacles.substr(1));
}

}  // namespace quadraft::node
