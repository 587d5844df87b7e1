// Counts how often a node's requests name two shards together, so that the placer can put such
// shards on the same nodes (core/placement/joined_shards.h). Use it on the event loop only.
#ifndef QUADRAFT_NODE_SHARD_JOIN_COUNTS_H_
#define QUADRAFT_NODE_SHARD_JOIN_COUNTS_H_

#include <cstddef>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "core/base/ids.h"

namespace quadraft::node {

class JoinCounts {
 public:
  // Requests with more shards are not counted, and neither are further pairs.
  static constexpr size_t kShardsMax = 8, kPairsMax = 4096;

  struct Pair {
    GroupId lower, upper;
    double count = 0;
  };

  // A request adds one to the counts of each of its shards, spread evenly over the partners.
  void Count(const std::set<GroupId>& groups);
  // Multiplies all counts by `factor`, and forgets those that fall below a hundredth.
  void Decay(double factor);
  // Returns at most `most` pairs, with the highest count first.
  std::vector<Pair> Highest(size_t most) const;

 private:
  std::map<std::pair<GroupId, GroupId>, double> counts_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_SHARD_JOIN_COUNTS_H_
