#include "node/alerts/digests.h"

#include <algorithm>
#include <optional>

namespace quadraft::alerts {
namespace {

using Marks = proto::AlertPollAnswer::Marks;

std::optional<bool> Differ(const Marks& a, const Marks& b) {
  int i = std::min(a.indexes_size(), a.digests_size()) - 1;
  int j = std::min(b.indexes_size(), b.digests_size()) - 1;
  while (i >= 0 && j >= 0) {
    if (a.indexes(i) == b.indexes(j)) return a.digests(i) != b.digests(j);
    --(a.indexes(i) > b.indexes(j) ? i : j);
  }
  return std::nullopt;
}

}  // namespace

void DigestComparison::Compare(NodeId self, const Answers& answers) {
  const proto::AlertPollAnswer& own = answers.at(self);
  std::set<std::pair<NodeId, int>> differing;
  for (const auto& [node, answer] : answers) {
    for (int shard = 0; shard < std::min(own.shards_size(), answer.shards_size()); ++shard) {
      if (Differ(own.shards(shard), answer.shards(shard))
              .value_or(differing_.contains({node, shard})))
        differing.emplace(node, shard);
    }
  }
  differing_ = std::move(differing);
}

}  // namespace quadraft::alerts
