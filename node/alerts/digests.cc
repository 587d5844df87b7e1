#include "node/alerts/digests.h"

#include <algorithm>
#include <optional>
#include <tuple>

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

// Returns the marks of the shards that the node holds. It sends none for the others.
std::map<int, const Marks*> HeldShards(const proto::AlertPollAnswer& answer) {
  std::map<int, const Marks*> held;
  for (int position = 0; position < answer.shards_size(); ++position) {
    const Marks& marks = answer.shards(position);
    if (marks.indexes_size() == 0) continue;
    held[marks.group() == 0 ? position : DigestComparison::KeyOf(GroupId(marks.group()))] = &marks;
  }
  return held;
}

}  // namespace

void DigestComparison::Compare(NodeId self, const Answers& answers) {
  std::map<int, std::map<NodeId, const Marks*>> shards;
  for (const auto& [node, answer] : answers) {
    for (const auto& [shard, marks] : HeldShards(answer)) shards[shard][node] = marks;
  }
  std::map<int, NodeId> references;
  std::set<std::pair<NodeId, int>> differing;
  for (const auto& [shard, replicas] : shards) {
    const auto rank = [&, key = shard, &all = replicas](const auto& replica) {
      const auto disagrees = [&](const auto& other) {
        return Differ(*replica.second, *other.second).value_or(false);
      };
      return std::tuple(std::ranges::count_if(all, disagrees),
                        differing_.contains({replica.first, key}), replica.first != self);
    };
    const auto reference = std::ranges::min_element(replicas, {}, rank);
    references[shard] = reference->first;
    for (const auto& [node, marks] : replicas) {
      if (Differ(*reference->second, *marks).value_or(differing_.contains({node, shard})))
        differing.emplace(node, shard);
    }
  }
  differing_ = std::move(differing);
  references_ = std::move(references);
}

}  // namespace quadraft::alerts
