// The six algorithms of LDBC Graphalytics, as its specification defines them. Each returns a value
// for each vertex. An undirected graph must have each edge in both directions.
//
// Every sum is taken in the order of the vertices, so equal graphs give equal bits. `context`
// counts the memory of an algorithm, and ends it when the query is cancelled or out of time.
#ifndef QUADRAFT_SPARQL_GRAPH_ALGORITHMS_H_
#define QUADRAFT_SPARQL_GRAPH_ALGORITHMS_H_

#include <cstdint>
#include <vector>

#include "sparql/exec/context.h"
#include "sparql/graph/adjacency.h"

namespace quadraft::sparql::graph {

// The rank of a vertex without outgoing edges is spread over all vertices.
StatusOr<std::vector<double>> PageRank(const Adjacency& graph, double damping, uint32_t iterations,
                                       ExecContext* context);

// Returns the smallest vertex of each weakly connected component.
StatusOr<std::vector<Vertex>> Components(const Adjacency& graph, ExecContext* context);

// Synchronous label propagation. A vertex takes the most frequent label among its incoming and
// outgoing edges, and the smallest of equally frequent ones.
StatusOr<std::vector<Vertex>> Communities(const Adjacency& graph, uint32_t iterations,
                                          ExecContext* context);

// Returns the share of the possible directed edges between a vertex's neighbours that exist.
StatusOr<std::vector<double>> Clustering(const Adjacency& graph, ExecContext* context);

inline constexpr uint32_t kUnreachable = UINT32_MAX;
// Returns the number of edges on a shortest path, or kUnreachable.
StatusOr<std::vector<uint32_t>> Hops(const Adjacency& graph, Vertex from, ExecContext* context);

// Returns the weight of a lightest path, or infinity. No weight may be negative.
StatusOr<std::vector<double>> Distances(const Adjacency& graph, Vertex from, ExecContext* context);

}  // namespace quadraft::sparql::graph

#endif  // QUADRAFT_SPARQL_GRAPH_ALGORITHMS_H_
