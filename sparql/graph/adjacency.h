// A directed graph without parallel edges, as compressed sparse rows.
#ifndef QUADRAFT_SPARQL_GRAPH_ADJACENCY_H_
#define QUADRAFT_SPARQL_GRAPH_ADJACENCY_H_

#include <cstdint>
#include <span>
#include <vector>

namespace quadraft::sparql::graph {

using Vertex = uint32_t;

// Edge i leads from sources[i] to targets[i]. `weights` is either empty or as long as the others.
struct EdgeList {
  std::vector<Vertex> sources, targets;
  std::vector<double> weights;
};

class Adjacency {
 public:
  // The most memory that building takes for each edge and each vertex, and for each weight.
  static constexpr size_t kBytesPerEdge = 8, kBytesPerVertex = 8, kBytesPerWeight = 16;

  // This keeps only the lightest of parallel edges. There must be fewer than 2^32 edges.
  Adjacency(size_t vertices, const EdgeList& edges);
  // Returns the graph with all edges turned around, and without weights.
  Adjacency Reversed() const;

  size_t vertex_count() const { return begins_.size() - 1; }
  size_t edge_count() const { return targets_.size(); }
  // The neighbours ascend, and the weights are in their order.
  std::span<const Vertex> NeighboursOf(Vertex vertex) const { return RowOf(targets_, vertex); }
  std::span<const double> WeightsOf(Vertex vertex) const { return RowOf(weights_, vertex); }

 private:
  Adjacency() = default;
  template <typename T>
  std::span<const T> RowOf(const std::vector<T>& cells, Vertex vertex) const {
    return {cells.data() + begins_[vertex], cells.data() + begins_[vertex + 1]};
  }
  void DropParallelEdges();

  std::vector<uint32_t> begins_;
  std::vector<Vertex> targets_;
  std::vector<double> weights_;
};

}  // namespace quadraft::sparql::graph

#endif  // QUADRAFT_SPARQL_GRAPH_ADJACENCY_H_
