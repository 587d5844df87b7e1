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

// A node sends no marks for a shard that it does not hold.
bool Holds(const proto::AlertPollAnswer& answer, int shard) {
  return answer.shards(shard).indexes_size() > 0;
}

}  // namespace

void DigestComparison::Compare(NodeId self, const Answers& answers) {
  std::map<int, NodeId> references;
  for (const auto& [node, answer] : answers) {
    for (int shard = 0; shard < answer.shards_size(); ++shard) {
      if (Holds(answer, shard) && (node == self || !references.contains(shard)))
        references[shard] = node;
    }
  }
  std::set<std::pair<NodeId, int>> differing;
  for (const auto& [node, answer] : answers) {
    for (int shard = 0; shard < answer.shards_size(); ++shard) {
      if (!Holds(answer, shard)) continue;
      const Marks& reference = answers.at(references.at(shard)).shards(shard);
      if (Differ(reference, answer.shards(shard)).value_or(differing_.contains({node, shard})))
        differing.emplace(node, shard);
    }
  }
  differing_ = std::move(differing);
  references_ = std::move(references);
}

}  // namespace quadraft::alerts
