// Finds replicas that hold other quads than this node at the same index of the log.
#ifndef QUADRAFT_NODE_ALERTS_DIGESTS_H_
#define QUADRAFT_NODE_ALERTS_DIGESTS_H_

#include <cstddef>
#include <set>
#include <utility>

#include "node/alerts/samples.h"

namespace quadraft::alerts {

class DigestComparison {
 public:
  // Compares each shard of each other node with `self`, at the newest index that both have a mark
  // of. Where there is none, the last result stands. Nodes without an answer are forgotten.
  void Compare(NodeId self, const Answers& answers);

  // Returns each node and shard (counted from 0) that differs.
  const std::set<std::pair<NodeId, int>>& differing() const { return differing_; }

 private:
  std::set<std::pair<NodeId, int>> differing_;
};

}  // namespace quadraft::alerts

#endif  // QUADRAFT_NODE_ALERTS_DIGESTS_H_
