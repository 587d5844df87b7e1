#include "node/shard/join_counts.h"

#include <algorithm>
#include <functional>
#include <iterator>

namespace quadraft::node {

namespace {

constexpr double kJoinCountMin = 0.01;

}  // namespace

void JoinCounts::Count(const std::set<GroupId>& groups) {
  for (auto lower = groups.begin(); lower != groups.end(); ++lower) {
    for (auto upper = std::next(lower); upper != groups.end(); ++upper) {
      const std::pair key(*lower, *upper);
      if (counts_.size() < kPairsMax || counts_.contains(key))
        counts_[key] += 1 / static_cast<double>(groups.size() - 1);
    }
  }
}

void JoinCounts::Decay(double factor) {
  for (auto& [key, count] : counts_) count *= factor;
  std::erase_if(counts_, [](const auto& entry) { return entry.second < kJoinCountMin; });
}

std::vector<JoinCounts::Pair> JoinCounts::Highest(size_t most) const {
  std::vector<Pair> pairs;
  pairs.reserve(counts_.size());
  for (const auto& [key, count] : counts_) pairs.push_back({key.first, key.second, count});
  std::ranges::stable_sort(pairs, std::greater<>(), &Pair::count);
  pairs.resize(std::min(most, pairs.size()));
  return pairs;
}

}  // namespace quadraft::node
