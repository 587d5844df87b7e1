#include "tools/cli/partition/weighted_graph.h"

#include <algorithm>
#include <numeric>
#include <utility>

namespace quadraft::cli {

WeightedGraph::WeightedGraph(std::vector<uint64_t> weights, std::span<const Edge> edges)
    : weights_(std::move(weights)), begins_(weights_.size() + 1) {
  for (const Edge& edge : edges) {
    ++begins_[edge.from];
    ++begins_[edge.to];
  }
  std::partial_sum(begins_.begin(), begins_.end(), begins_.begin());
  neighbours_.resize(begins_.back());
  for (const Edge& edge : edges) {
    neighbours_[--begins_[edge.from]] = {edge.to, edge.weight};
    neighbours_[--begins_[edge.to]] = {edge.from, edge.weight};
  }
  // Both ends of an edge add up its weights in the same order, and so get the same sum.
  const auto order = [](const Neighbour& one) { return std::pair(one.vertex, one.weight); };
  size_t kept = 0;
  for (uint32_t vertex = 0; vertex < size(); ++vertex) {
    const std::span row(neighbours_.data() + begins_[vertex],
                        neighbours_.data() + begins_[vertex + 1]);
    std::ranges::sort(row, {}, order);
    begins_[vertex] = kept;
    for (size_t i = 0; i < row.size();) {
      const uint32_t neighbour = row[i].vertex;
      double sum = 0;
      for (; i < row.size() && row[i].vertex == neighbour; ++i) sum += row[i].weight;
      if (neighbour != vertex) neighbours_[kept++] = {neighbour, static_cast<float>(sum)};
    }
  }
  begins_.back() = kept;
  neighbours_.resize(kept);
  neighbours_.shrink_to_fit();
}

WeightedGraph WeightedGraph::Mapped(std::span<const uint32_t> image, uint32_t size) const {
  std::vector<uint64_t> weights(size);
  std::vector<Edge> edges;
  for (uint32_t vertex = 0; vertex < image.size(); ++vertex) {
    const uint32_t from = image[vertex];
    if (from == kNoVertex) continue;
    weights[from] += weights_[vertex];
    for (const auto& [neighbour, weight] : NeighboursOf(vertex)) {
      const uint32_t to = image[neighbour];
      if (from < to && to != kNoVertex) edges.push_back({from, to, weight});
    }
  }
  return {std::move(weights), edges};
}

uint64_t WeightedGraph::TotalWeight() const {
  return std::accumulate(weights_.begin(), weights_.end(), uint64_t{0});
}

}  // namespace quadraft::cli
