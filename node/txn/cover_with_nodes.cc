#include "node/txn/cover_with_nodes.h"

#include <algorithm>
#include <map>
#include <utility>

namespace quadraft::node {
namespace {

struct CoverCandidate {
  NodeId node;
  double cost = 1;
  std::vector<size_t> shards;
  // These count the shards that have no node yet, and those of them that prefer another node.
  size_t left = 0, reluctant = 0;

  std::pair<double, bool> rank() const {
    return {static_cast<double>(left) / cost, reluctant == 0};
  }
};
using CoverCandidates = std::map<NodeId, CoverCandidate>;

CoverCandidate BestOf(const CoverCandidates& nodes, NodeId asker) {
  std::vector<const CoverCandidate*> best;
  for (const auto& [node, candidate] : nodes) {
    if (!best.empty() && candidate.rank() > best.front()->rank()) best.clear();
    if (best.empty() || candidate.rank() == best.front()->rank()) best.push_back(&candidate);
  }
  return *best[asker.value() % best.size()];
}

}  // namespace

void CoverWithNodes(NodeId asker, absl::FunctionRef<size_t(NodeId)> backlog,
                    std::vector<std::vector<NodeId>>* candidates) {
  CoverCandidates nodes;
  for (size_t shard = 0; shard < candidates->size(); ++shard) {
    const std::vector<NodeId>& holders = (*candidates)[shard];
    for (const NodeId node : holders) {
      CoverCandidate& candidate = nodes[node];
      candidate.shards.push_back(shard);
      ++candidate.left;
      if (node != holders.front()) ++candidate.reluctant;
    }
  }
  for (auto& [node, candidate] : nodes) {
    candidate.node = node;
    candidate.cost += static_cast<double>(backlog(node));
  }
  std::vector<bool> covered(candidates->size());
  while (!nodes.empty()) {
    const CoverCandidate chosen = BestOf(nodes, asker);
    for (const size_t shard : chosen.shards) {
      if (covered[shard]) continue;
      covered[shard] = true;
      std::vector<NodeId>& holders = (*candidates)[shard];
      for (const NodeId node : holders) {
        CoverCandidate& candidate = nodes.at(node);
        if (node != holders.front()) --candidate.reluctant;
        if (--candidate.left == 0) nodes.erase(node);
      }
      std::swap(holders.front(), *std::ranges::find(holders, chosen.node));
    }
  }
}

}  // namespace quadraft::node
