// The functions of placer.h that judge the members of the cluster.
#include <algorithm>
#include <map>
#include <tuple>
#include <utility>

#include "core/placement/layout.h"
#include "core/placement/placer.h"

namespace quadraft::placement {
namespace {

constexpr size_t kFewSystemVoters = 3, kManySystemVoters = 5;
// So many shards are named one by one among the blockers of a decommission.
constexpr size_t kBlockersMax = 20;

struct Candidate {
  NodeId node;
  const Locality* locality;
  bool votes;
  NodeState state;
};

// Returns up to `count` candidates, each from the region, the zone and the rack that has the fewest
// so far. The first is from the preferred region.
std::vector<Candidate> PickSpread(std::vector<Candidate> rest, size_t count) {
  std::vector<Candidate> picked;
  const auto rank = [&picked](const Candidate& candidate) {
    size_t region = 0, zone = 0, rack = 0;
    for (const Candidate& other : picked) {
      if (other.locality->region != candidate.locality->region) continue;
      ++region;
      if (other.locality->zone != candidate.locality->zone) continue;
      ++zone;
      if (other.locality->rack == candidate.locality->rack) ++rack;
    }
    return std::tuple(region, !candidate.state.preferred, zone, rack, !candidate.votes,
                      candidate.state.liveness, candidate.state.draining,
                      UINT32_MAX - candidate.state.priority);
  };
  while (picked.size() < count && !rest.empty()) {
    const auto best = std::min_element(
        rest.begin(), rest.end(), [&](const auto& a, const auto& b) { return rank(a) < rank(b); });
    picked.push_back(*best);
    rest.erase(best);
  }
  return picked;
}

// Returns whether the voters keep a majority without any one region, and without any one zone.
std::pair<bool, bool> LossesSurvived(const std::vector<Candidate>& voters) {
  std::map<std::string_view, size_t> regions;
  std::map<std::pair<std::string_view, std::string_view>, size_t> zones;
  std::pair<bool, bool> survived(true, true);
  for (const Candidate& voter : voters) {
    const Locality& at = *voter.locality;
    survived.first &= 2 * ++regions[at.region] < voters.size();
    survived.second &= 2 * ++zones[{at.region, at.zone}] < voters.size();
  }
  return survived;
}

// Takes all copies off the node at `from`, and returns a sentence for each one that has to stay.
std::vector<std::string> EmptyNode(size_t from, const Policy& policy, Layout* layout) {
  std::vector<std::string> stuck;
  const std::vector<size_t> held = layout->nodes()[from].shards;
  for (const size_t position : held) {
    const Layout::Shard& shard = layout->shards()[position];
    if (!shard.has_majority) {
      stuck.push_back(StrCat("shard ", shard.row->id, " has no majority of live voters"));
    } else if (shard.voters.size() > policy.replicas) {
      layout->Shift(position, from, Layout::kNone);
    } else if (const size_t to = layout->BestTarget(position, from); to != Layout::kNone) {
      layout->Begin(position, from, to);
    } else {
      stuck.push_back(StrCat("shard ", shard.row->id, " fits on no other live node"));
    }
  }
  return stuck;
}

}  // namespace

bool TooManySilent(const Directory& directory, const Observations& observations) {
  size_t all = 0, silent = 0;
  for (const auto& [node, row] : directory.nodes) {
    if (row.decommissioning) continue;
    ++all;
    if (!observations.IsLive(node)) ++silent;
  }
  return 3 * silent > all;
}

std::vector<NodeId> WantedSystemVoters(const Directory& directory, const Observations& observations,
                                       const std::vector<NodeId>& current) {
  const bool replaces_dead = !TooManySilent(directory, observations);
  std::vector<Candidate> candidates;
  // With fewer copies of the data, the operator has accepted that one more loss stops the cluster.
  const bool awaits_dead = std::ranges::any_of(
      directory.shards, [](const ShardRow& row) { return row.voters.size() >= kFewSystemVoters; });
  size_t absent_successors = 0;
  for (const auto& [node, row] : directory.nodes) {
    const NodeState state = observations.Of(node);
    const bool votes = std::find(current.begin(), current.end(), node) != current.end();
    const bool stays = votes && (state.liveness != Liveness::kDead || !replaces_dead);
    if (row.decommissioning) continue;
    if (stays || state.liveness == Liveness::kLive) {
      candidates.push_back({node, &row.locality, votes, state});
    } else if (state.liveness == Liveness::kSilent || (awaits_dead && !votes)) {
      ++absent_successors;
    }
  }
  if (candidates.empty()) return current;
  std::vector<Candidate> picked = PickSpread(candidates, kFewSystemVoters);
  if (candidates.size() >= kManySystemVoters) {
    std::vector<Candidate> more = PickSpread(candidates, kManySystemVoters);
    if (LossesSurvived(more) >= LossesSurvived(picked)) picked = std::move(more);
  }
  std::vector<NodeId> voters;
  voters.reserve(picked.size());
  for (const Candidate& voter : picked) voters.push_back(voter.node);
  // A dead voter that nobody replaces keeps its vote. Otherwise it could not stand in for the next
  // node that fails after its return.
  for (const NodeId node : current) {
    const auto row = directory.nodes.find(node);
    const bool may_stay = row != directory.nodes.end() && !row->second.decommissioning;
    if (may_stay && voters.size() < kFewSystemVoters && std::ranges::count(voters, node) == 0)
      voters.push_back(node);
  }
  // A leaving voter waits for a successor that is down, because two voters survive no loss.
  const size_t awaited = std::min(kFewSystemVoters, voters.size() + absent_successors);
  for (const NodeId node : current) {
    if (voters.size() < awaited && std::ranges::count(voters, node) == 0) voters.push_back(node);
  }
  std::sort(voters.begin(), voters.end());
  return voters;
}

size_t CountHolders(const Directory& directory) {
  return static_cast<size_t>(
      std::count_if(directory.nodes.begin(), directory.nodes.end(), [](const auto& entry) {
        return !entry.second.decommissioning && entry.second.locality.weight > 0;
      }));
}

size_t ShardsMaxIn(const Directory& directory, const Policy& policy) {
  const size_t replicas = policy.replicas_per_node_max * CountHolders(directory);
  return std::min<size_t>(replicas / policy.replicas, kShardBucketCount);
}

std::vector<std::string> DecommissionBlockers(Directory directory, const Observations& observations,
                                              const Policy& policy, NodeId node) {
  directory.nodes[node].decommissioning = true;
  if (const size_t left = CountHolders(directory); left < policy.replicas) {
    return {StrCat("only ", left, " nodes would remain for the ", policy.replicas,
                   " copies of each shard: add a node, or lower the setting `replicas`")};
  }
  std::vector<std::string> blockers;
  if (directory.paused.contains(Reason::kDecommission))
    blockers.emplace_back("decommissions are paused: `quadraft balance resume` ends that");
  if (TooManySilent(directory, observations))
    blockers.emplace_back("over a third of the nodes are silent, so nothing moves");

  Layout layout(directory, observations, policy);
  const size_t from = layout.PositionOf(node);
  // The other nodes that are being emptied compete for the same room.
  for (size_t other = 0; other < layout.nodes().size(); ++other) {
    if (other != from && layout.nodes()[other].leaving) EmptyNode(other, policy, &layout);
  }
  const std::vector<std::string> stuck = EmptyNode(from, policy, &layout);
  for (size_t i = 0; i < std::min(stuck.size(), kBlockersMax); ++i) blockers.push_back(stuck[i]);
  if (stuck.size() > kBlockersMax)
    blockers.push_back(StrCat(stuck.size() - kBlockersMax, " more shards cannot move"));
  return blockers;
}

}  // namespace quadraft::placement
