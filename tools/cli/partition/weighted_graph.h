// An undirected graph with weights on its vertices and edges, in compressed rows.
#ifndef QUADRAFT_TOOLS_CLI_PARTITION_WEIGHTED_GRAPH_H_
#define QUADRAFT_TOOLS_CLI_PARTITION_WEIGHTED_GRAPH_H_

#include <cstdint>
#include <span>
#include <vector>

namespace quadraft::cli {

class WeightedGraph {
 public:
  static constexpr uint32_t kNoVertex = UINT32_MAX;

  struct Edge {
    uint32_t from = 0, to = 0;
    float weight = 0;
  };
  struct Neighbour {
    uint32_t vertex = 0;
    float weight = 0;
  };

  // Edges between the same two vertices are added up, and loops are dropped.
  WeightedGraph(std::vector<uint64_t> weights, std::span<const Edge> edges);

  // Returns the graph with `size` vertices in which each vertex v has become image[v]. That unites
  // vertices with the same image, and drops those whose image is kNoVertex.
  WeightedGraph Mapped(std::span<const uint32_t> image, uint32_t size) const;

  uint32_t size() const { return static_cast<uint32_t>(weights_.size()); }
  uint64_t weight(uint32_t vertex) const { return weights_[vertex]; }
  uint64_t TotalWeight() const;
  // The neighbours ascend.
  std::span<const Neighbour> NeighboursOf(uint32_t vertex) const {
    return std::span(neighbours_).subspan(begins_[vertex], begins_[vertex + 1] - begins_[vertex]);
  }

 private:
  std::vector<uint64_t> weights_;
  std::vector<size_t> begins_;
  std::vector<Neighbour> neighbours_;
};

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_PARTITION_WEIGHTED_GRAPH_H_
