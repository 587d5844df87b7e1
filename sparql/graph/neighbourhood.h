// The part of a graph that a search has seen. It grows by one level at a time from the origin, and
// also from the goal if there is one.
//
// Invariant: it has every edge of every path from the origin to the goal whose length is at most
// radius(). Without a goal, it has those of all paths of that length from the origin.
#ifndef QUADRAFT_SPARQL_GRAPH_NEIGHBOURHOOD_H_
#define QUADRAFT_SPARQL_GRAPH_NEIGHBOURHOOD_H_

#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "sparql/exec/procedure.h"
#include "sparql/graph/adjacency.h"
#include "sparql/graph/algorithms.h"

namespace quadraft::sparql::graph {

class Neighbourhood {
 public:
  enum Side : uint8_t { kOrigin, kGoal };
  // A step that a path can take. `row` numbers the solution of the edge pattern.
  struct Edge {
    Vertex from, to;
    uint32_t row;
  };

  // The rows of the edge pattern have `width` columns. `goal` may be kNoTerm.
  Neighbourhood(ExecContext* context, size_t width, TermId origin, TermId goal);

  // Returns the side with the smaller frontier, or nullopt if no path can be longer than radius().
  std::optional<Side> NextSide() const;
  std::vector<TermId> FrontierOf(Side side) const;
  // Adds the edges of a frontier, whose nodes are in the column `near` of the rows. The other end
  // is in the other one of the first two columns. With `skips_loops`, edges from a node to itself
  // are left out.
  Status AddEdges(Side side, const ChargedRows& rows, size_t near, bool skips_loops);
  // Makes the nodes that AddEdges has discovered the side's frontier.
  void EndLevel(Side side);

  uint32_t radius() const { return sides_[kOrigin].level + sides_[kGoal].level; }
  // Returns true if a node was reached from both sides.
  bool has_met() const { return has_met_; }

  // The origin is vertex 0.
  std::optional<Vertex> goal() const { return goal_; }
  std::span<const TermId> nodes() const { return nodes_; }
  std::span<const Edge> edges() const { return edges_; }
  size_t width() const { return width_; }
  std::span<const TermId> RowOf(const Edge& edge) const {
    return std::span(cells_).subspan(edge.row * width_, width_);
  }

 private:
  struct Front {
    // For each vertex, this is the level at which the side has reached it, or kUnreachable.
    std::vector<uint32_t> depths;
    std::vector<Vertex> frontier, discovered;
    uint32_t level = 0;
  };

  Vertex VertexOf(TermId node);

  MemoryCharge charge_;
  const size_t width_;
  std::vector<TermId> nodes_;
  absl::flat_hash_map<TermId, Vertex> vertices_;  // It is never iterated.
  std::optional<Vertex> goal_;
  std::array<Front, 2> sides_;
  std::vector<Edge> edges_;
  std::vector<TermId> cells_;
  bool has_met_ = false;
};

}  // namespace quadraft::sparql::graph

#endif  // QUADRAFT_SPARQL_GRAPH_NEIGHBOURHOOD_H_
