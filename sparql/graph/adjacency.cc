#include "sparql/graph/adjacency.h"

#include <algorithm>
#include <numeric>
#include <tuple>
#include <utility>

namespace quadraft::sparql::graph {

Adjacency::Adjacency(size_t vertices, const EdgeList& edges)
    : begins_(vertices + 1), targets_(edges.targets.size()), weights_(edges.weights.size()) {
  for (const Vertex source : edges.sources) ++begins_[source + 1];
  std::partial_sum(begins_.begin(), begins_.end(), begins_.begin());
  std::vector<uint32_t> next(begins_.begin(), begins_.end() - 1);
  for (size_t i = 0; i < targets_.size(); ++i) {
    const uint32_t cell = next[edges.sources[i]]++;
    targets_[cell] = edges.targets[i];
    if (!weights_.empty()) weights_[cell] = edges.weights[i];
  }
  DropParallelEdges();
}

void Adjacency::DropParallelEdges() {
  std::vector<std::pair<Vertex, double>> weighted;
  uint32_t kept = 0;
  for (size_t vertex = 0; vertex < vertex_count(); ++vertex) {
    const uint32_t begin = std::exchange(begins_[vertex], kept), end = begins_[vertex + 1];
    if (weights_.empty()) {
      std::sort(targets_.begin() + begin, targets_.begin() + end);
    } else {
      weighted.clear();
      for (uint32_t i = begin; i < end; ++i) weighted.emplace_back(targets_[i], weights_[i]);
      std::ranges::sort(weighted);
      for (uint32_t i = begin; i < end; ++i)
        std::tie(targets_[i], weights_[i]) = weighted[i - begin];
    }
    for (uint32_t i = begin; i < end; ++i) {
      if (kept > begins_[vertex] && targets_[kept - 1] == targets_[i]) continue;
      if (!weights_.empty()) weights_[kept] = weights_[i];
      targets_[kept++] = targets_[i];
    }
  }
  begins_.back() = kept;
  targets_.resize(kept);
  if (!weights_.empty()) weights_.resize(kept);
}

Adjacency Adjacency::Reversed() const {
  Adjacency reversed;
  reversed.begins_.resize(begins_.size());
  reversed.targets_.resize(targets_.size());
  for (const Vertex target : targets_) ++reversed.begins_[target + 1];
  std::partial_sum(reversed.begins_.begin(), reversed.begins_.end(), reversed.begins_.begin());
  std::vector<uint32_t> next(reversed.begins_.begin(), reversed.begins_.end() - 1);
  for (Vertex source = 0; source < vertex_count(); ++source) {
    for (const Vertex target : NeighboursOf(source)) reversed.targets_[next[target]++] = source;
  }
  return reversed;
}

}  // namespace quadraft::sparql::graph
