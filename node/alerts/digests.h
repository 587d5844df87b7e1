// Finds replicas that hold other quads than another at the same index of the log.
#ifndef QUADRAFT_NODE_ALERTS_DIGESTS_H_
#define QUADRAFT_NODE_ALERTS_DIGESTS_H_

#include <climits>
#include <cstddef>
#include <map>
#include <set>
#include <utility>

#include "node/alerts/samples.h"

namespace quadraft::alerts {

class DigestComparison {
 public:
  // Compares the replicas of each shard with a reference, at the newest index that both have a mark
  // of. The reference is the replica that differs from the fewest others. Among equals it is one
  // that did not differ before, then `self`, and then the holder with the lowest number.
  // Where there is no such index, the last result stands. Nodes without an answer are forgotten.
  // Marks that name a group are compared by that, and those of a classic cluster by their position.
  void Compare(NodeId self, const Answers& answers);

  // Returns each node and shard that differs. A shard is named by its position, counted from 0, or
  // in an elastic cluster by KeyOf its group.
  const std::set<std::pair<NodeId, int>>& differing() const { return differing_; }
  // `shard` must be in differing().
  NodeId ReferenceOf(int shard) const { return references_.at(shard); }
  // Returns a negative number, so that it equals no position.
  static int KeyOf(GroupId group) { return -static_cast<int>(group.value() % INT_MAX); }

 private:
  std::set<std::pair<NodeId, int>> differing_;
  std::map<int, NodeId> references_;
};

}  // namespace quadraft::alerts

#endif  // QUADRAFT_NODE_ALERTS_DIGESTS_H_
