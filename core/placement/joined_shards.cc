#include "core/placement/joined_shards.h"

#include <algorithm>
#include <map>

namespace quadraft::placement {

std::vector<size_t> PairJoinedShards(const Layout& layout, const Observations& observations,
                                     const Policy& policy) {
  constexpr double kShareMin = 0.6;
  std::vector<size_t> partners(layout.shards().size(), Layout::kNone);
  if (observations.joins.empty()) return partners;
  std::map<ShardId, size_t> positions;
  for (size_t i = 0; i < partners.size(); ++i) positions[layout.shards()[i].row->id] = i;
  std::map<ShardId, double> totals;
  for (const auto& [pair, rate] : observations.joins) {
    totals[pair.first] += rate;
    totals[pair.second] += rate;
  }
  for (const auto& [pair, rate] : observations.joins) {
    const auto first = positions.find(pair.first), second = positions.find(pair.second);
    if (first == positions.end() || second == positions.end() || rate < policy.joined_load)
      continue;
    if (rate < kShareMin * std::max(totals[pair.first], totals[pair.second])) continue;
    partners[first->second] = second->second;
    partners[second->second] = first->second;
  }
  return partners;
}

}  // namespace quadraft::placement
