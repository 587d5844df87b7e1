// Estimates how many bytes a replica of each shard takes, from the reports of all replicas.
//
// A replica's measured size depends on its node: on pending merges, on the terms that it shares
// with other shards, and on when it was measured. That noise would move shards to and fro. The
// quads and the term weight of a shard are the same on all nodes, so the estimate is
//
//   quads * (the mean bytes of a quad's rows) + term weight * (the mean bytes of a unit of weight)
//
// with both means taken over the whole cluster.
#ifndef QUADRAFT_NODE_PLACEMENT_SHARD_SIZES_H_
#define QUADRAFT_NODE_PLACEMENT_SHARD_SIZES_H_

#include <cstdint>
#include <span>
#include <vector>

namespace quadraft::node {

struct ShardMeasures {
  // These describe the shard's content (store::GraphState::term_weight).
  uint64_t quads = 0, term_weight = 0;
  // So many replicas have measured themselves, and the bytes are sums over them.
  uint64_t replicas = 0, row_bytes = 0, term_bytes = 0;
};

// The result has one element for each shard.
std::vector<uint64_t> EstimateShardBytes(std::span<const ShardMeasures> shards);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_PLACEMENT_SHARD_SIZES_H_
