#include "node/placement/shard_sizes.h"

#include <algorithm>

namespace quadraft::node {
namespace {

// The numbers come from other nodes, so an estimate is capped before it becomes an integer.
constexpr double kEstimatedBytesMax = 1e18;

}  // namespace

std::vector<uint64_t> EstimateShardBytes(std::span<const ShardMeasures> shards) {
  double quads = 0, weight = 0, row_bytes = 0, term_bytes = 0;
  for (const ShardMeasures& shard : shards) {
    quads += static_cast<double>(shard.replicas) * static_cast<double>(shard.quads);
    weight += static_cast<double>(shard.replicas) * static_cast<double>(shard.term_weight);
    row_bytes += static_cast<double>(shard.row_bytes);
    term_bytes += static_cast<double>(shard.term_bytes);
  }
  const double bytes_per_quad = row_bytes / std::max(quads, 1.0);
  const double bytes_per_weight = term_bytes / std::max(weight, 1.0);
  std::vector<uint64_t> estimates;
  estimates.reserve(shards.size());
  for (const ShardMeasures& shard : shards) {
    const double bytes = static_cast<double>(shard.quads) * bytes_per_quad +
                         static_cast<double>(shard.term_weight) * bytes_per_weight;
    estimates.push_back(static_cast<uint64_t>(std::min(bytes, kEstimatedBytesMax)));
  }
  return estimates;
}

}  // namespace quadraft::node
