#include "node/txn/spread_over_nodes.h"

#include <algorithm>
#include <map>
#include <utility>

namespace quadraft::node {
namespace {

class ShardSpreader {
 public:
  explicit ShardSpreader(std::vector<std::vector<NodeId>>* candidates) : candidates_(*candidates) {}

  // Searches breadth first for a node below `limit`, to which a chain of moves makes room for the
  // shard. This is an augmenting path of a bipartite matching.
  bool Place(size_t shard, size_t limit) {
    std::map<NodeId, size_t> arriving;
    std::vector<size_t> queue = {shard};
    for (size_t next = 0; next < queue.size(); ++next) {
      for (NodeId node : candidates_[queue[next]]) {
        if (!arriving.try_emplace(node, queue[next]).second) continue;
        const std::vector<size_t>& held = shards_of_[node];
        if (held.size() >= limit) {
          queue.insert(queue.end(), held.begin(), held.end());
          continue;
        }
        while (arriving[node] != shard) node = Assign(arriving[node], node);
        Assign(shard, node);
        return true;
      }
    }
    return false;
  }

 private:
  // Returns the node that was first in the shard's list before.
  NodeId Assign(size_t shard, NodeId node) {
    std::vector<NodeId>& nodes = candidates_[shard];
    const NodeId former = nodes.front();
    std::erase(shards_of_[former], shard);
    shards_of_[node].push_back(shard);
    std::swap(nodes.front(), *std::ranges::find(nodes, node));
    return former;
  }

  std::vector<std::vector<NodeId>>& candidates_;
  std::map<NodeId, std::vector<size_t>> shards_of_;
};

}  // namespace

void SpreadOverNodes(std::vector<std::vector<NodeId>>* candidates) {
  ShardSpreader spreader(candidates);
  size_t limit = 1;
  for (size_t shard = 0; shard < candidates->size(); ++shard) {
    while (!(*candidates)[shard].empty() && !spreader.Place(shard, limit)) ++limit;
  }
}

}  // namespace quadraft::node
