// The rules that compare nodes, or judge what they say about each other.
#include <algorithm>
#include <cmath>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/base/strings.h"
#include "core/capacity/statistics.h"
#include "core/diagnosis/rules.h"

namespace quadraft::diagnosis {
namespace {

using Peer = proto::NodeSigns::Peer;

// Clocks may differ by this much, besides what a round trip leaves uncertain.
constexpr double kClockGapSecondsMax = 1;
// A shard with fewer requests a second is never hot.
constexpr double kHotRequestsMin = 50;
// A hot shard has so many times the mean load of the others. Unless it exceeds
// ClusterSigns::hot_load, that ratio must also have grown by kHotGrowth.
constexpr double kHotRatio = 3, kHotGrowth = 2;

// Returns the members that have answered some node, if only through a relay.
std::set<NodeId> LiveNodes(const ClusterSigns& signs) {
  std::set<NodeId> live;
  for (const auto& [node, own] : signs.nodes) {
    live.insert(node);
    for (const Peer& peer : own.peers()) {
      if (peer.answers()) live.insert(NodeId(peer.node()));
    }
  }
  return live;
}

// Returns how far each node's clock is ahead of that of `observer`, where that is certain enough.
std::map<NodeId, double> ClocksSeenBy(NodeId observer, const proto::NodeSigns& own) {
  std::map<NodeId, double> ahead = {{observer, 0}};
  for (const Peer& peer : own.peers()) {
    const double uncertainty = static_cast<double>(peer.round_trip_us()) / 2e6;
    if (peer.answers() && uncertainty < kClockGapSecondsMax / 4)
      ahead[NodeId(peer.node())] = static_cast<double>(peer.clock_ahead_us()) / 1e6;
  }
  return ahead;
}

struct ShardLoad {
  double recent = 0, usual = 0;
  bool has_usual = false;
  std::vector<NodeId> nodes;
};

std::map<ShardId, ShardLoad> LoadsOfShards(const ClusterSigns& signs) {
  std::map<ShardId, ShardLoad> loads;
  for (const auto& [node, own] : signs.nodes) {
    for (const proto::NodeSigns::ShardLoad& replica : own.shards()) {
      ShardLoad& load = loads[ShardId(replica.shard())];
      load.recent += replica.requests().recent();
      load.usual += replica.requests().usual();
      load.has_usual |= replica.requests().has_usual();
      load.nodes.push_back(node);
    }
  }
  return loads;
}

}  // namespace

Finding FindSilentNodes(const ClusterSigns& signs) {
  Finding finding;
  const std::set<NodeId> live = LiveNodes(signs);
  for (const NodeId node : signs.silent) {
    if (live.contains(node)) continue;
    finding.nodes.push_back(node);
    finding.evidence.push_back(StrCat("Node ", node, " has answered no node that asked it."));
  }
  finding.what = StrCat("No answer comes from ", NodesText(finding.nodes), ".");
  finding.advice =
      "The process has ended, or its machine is down or cut off. Start it again, and read its log.";
  finding.command = "quadraft status";
  return finding;
}

Finding FindUnavailableData(const ClusterSigns& signs) {
  Finding finding;
  if (!signs.has_leader)
    finding.evidence.emplace_back("No leader is known, so updates and most queries fail.");
  if (signs.lost_shards > 0) {
    finding.evidence.push_back(
        StrCat(signs.lost_shards, signs.lost_shards == 1 ? " shard has" : " shards have",
               " no majority of live replicas, so that data is unavailable."));
  }
  finding.what = "The cluster does not serve all its data.";
  finding.advice = "Start the nodes that are missing. A new cluster waits for its founders.";
  finding.command = "quadraft status";
  return finding;
}

Finding FindCutLinks(const ClusterSigns& signs) {
  const std::set<NodeId> live = LiveNodes(signs);
  std::map<std::pair<NodeId, NodeId>, std::string> links;
  for (const auto& [node, own] : signs.nodes) {
    for (const Peer& peer : own.peers()) {
      const NodeId other(peer.node());
      if (!live.contains(other) || (peer.answers() && !peer.detoured())) continue;
      links.try_emplace(
          std::minmax(node, other),
          peer.answers()
              ? StrCat("Node ", node, " reaches node ", other, " only through a third node.")
              : StrCat("Node ", node, " does not reach node ", other, ", which runs."));
    }
  }
  Finding finding;
  std::set<NodeId> ends;
  for (auto& [link, observed] : links) {
    ends.insert({link.first, link.second});
    finding.evidence.push_back(std::move(observed));
  }
  finding.nodes.assign(ends.begin(), ends.end());
  finding.what = StrCat("The network is broken between ", NodesText(finding.nodes), ".");
  finding.advice =
      "Check the firewalls and routes between the nodes' peer addresses, which this lists. The "
      "nodes return to a repaired link by themselves.";
  finding.command = "quadraft member list";
  return finding;
}

Finding FindSkewedClocks(const ClusterSigns& signs) {
  // Each observer takes the median of the clocks that it sees for the right time.
  std::map<NodeId, std::vector<double>> errors;
  for (const auto& [observer, own] : signs.nodes) {
    const std::map<NodeId, double> ahead = ClocksSeenBy(observer, own);
    if (ahead.size() < 2) continue;
    std::vector<double> all;
    all.reserve(ahead.size());
    for (const auto& [node, seconds] : ahead) all.push_back(seconds);
    const double right = capacity::Median(std::move(all));
    for (const auto& [node, seconds] : ahead) errors[node].push_back(seconds - right);
  }
  Finding finding;
  for (auto& [node, seen] : errors) {
    const double error = capacity::Median(std::move(seen));
    if (std::fabs(error) <= kClockGapSecondsMax) continue;
    finding.nodes.push_back(node);
    finding.evidence.push_back(
        StrCat("The clock of node ", node, " is ", TimeText(std::fabs(error)),
               error > 0 ? " ahead of" : " behind", " the median of the nodes' clocks."));
  }
  finding.what = StrCat("The wall clock is wrong on ", NodesText(finding.nodes), ".");
  finding.advice =
      "Data stays consistent, but logins, expiry, reads at a time, charts and alerts depend on the "
      "clock. Check the time service on that machine.";
  finding.command = "timedatectl status";
  return finding;
}

Finding FindHotShard(const ClusterSigns& signs) {
  const std::map<ShardId, ShardLoad> loads = LoadsOfShards(signs);
  if (loads.size() < 2) return {};
  const auto& [shard, hot] =
      *std::ranges::max_element(loads, {}, [](const auto& entry) { return entry.second.recent; });
  ShardLoad others;
  for (const auto& [id, load] : loads) {
    if (id == shard) continue;
    others.recent += load.recent / static_cast<double>(loads.size() - 1);
    others.usual += load.usual / static_cast<double>(loads.size() - 1);
  }
  // One request a second is added, so that idle shards have a ratio too.
  const double ratio = (hot.recent + 1) / (others.recent + 1);
  const bool grown = hot.has_usual && ratio > kHotGrowth * (hot.usual + 1) / (others.usual + 1) &&
                     hot.recent > kHotGrowth * hot.usual;
  const bool heavy = signs.hot_load > 0 && hot.recent > signs.hot_load;
  if (hot.recent < kHotRequestsMin || ratio < kHotRatio || !(grown || heavy)) return {};

  Finding finding{.nodes = hot.nodes, .shard = shard};
  finding.what = StrCat("Shard ", shard, " gets far more requests than the others.");
  finding.evidence.push_back(
      StrCat("Shard ", shard, " serves ", NumberText(hot.recent), " requests a second",
             hot.has_usual ? StrCat(", and usually ", NumberText(hot.usual)) : "", "."));
  finding.evidence.push_back(
      StrCat("The other shards serve ", NumberText(others.recent), " each on average."));
  finding.advice = signs.can_split
                       ? "Split the shard. That does not help if one subject draws the requests."
                       : "Find the requests. Only an elastic cluster can split a shard.";
  finding.command = signs.can_split ? StrCat("quadraft shard split ", shard, " --dry-run")
                                    : "quadraft queries shapes --sort calls";
  return finding;
}

Finding FindDegradation(const ClusterSigns& signs) {
  Finding finding;
  finding.what = "The cluster is not well, although no node shows a cause.";
  finding.advice =
      "Let a running restore or move finish. Otherwise repeat the restore, add nodes, or resume "
      "the balancer.";
  finding.command = "quadraft status";
  if (signs.restoring) finding.evidence.emplace_back("A restore has closed the cluster.");
  if (signs.under_replicated_shards > 0)
    finding.evidence.push_back(StrCat("The number of shards with too few replicas is ",
                                      signs.under_replicated_shards, "."));
  return finding;
}

Finding FindTooFewVoters(const ClusterSigns& signs) {
  Finding finding{.nodes = signs.learners_to_promote};
  finding.what = "The cluster tolerates no voter's failure, although it has enough members.";
  finding.advice = "Promote learners until at least three members vote.";
  finding.command = "quadraft member promote";
  for (const NodeId node : finding.nodes) {
    finding.evidence.push_back(StrCat("Node ", node, " is a learner, and does not vote."));
    StrAppend(&finding.command, " ", node);
  }
  return finding;
}

}  // namespace quadraft::diagnosis
