// Lists the paths in a neighbourhood that is large enough to contain them. No path visits a node
// twice, except that a cycle ends where it began. The order of the paths follows their terms.
#ifndef QUADRAFT_SPARQL_GRAPH_PATHS_H_
#define QUADRAFT_SPARQL_GRAPH_PATHS_H_

#include <cstdint>
#include <span>
#include <vector>

#include "absl/functional/function_ref.h"
#include "sparql/graph/neighbourhood.h"

namespace quadraft::sparql::graph {

struct PathFilter {
  // Only the shortest paths to each end are listed.
  bool shortest = false;
  uint32_t length_min = 1, length_max = 0;
};

using EdgePath = std::span<const Neighbourhood::Edge* const>;

// Calls `visit` for each path from the origin to the goal, or to any node if there is no goal.
Status ForEachPath(const Neighbourhood& seen, PathFilter filter, ExecContext* context,
                   absl::FunctionRef<Status(EdgePath)> visit);

// Returns the length of a shortest path from the origin to each vertex, or kUnreachable.
StatusOr<std::vector<uint32_t>> DepthsIn(const Neighbourhood& seen, ExecContext* context);

// Returns for each vertex the first node in the order of terms that precedes it on a shortest path
// from the origin. The origin and the unreachable vertices get kUnreachable.
StatusOr<std::vector<Vertex>> PredecessorsIn(const Neighbourhood& seen,
                                             std::span<const uint32_t> depths,
                                             ExecContext* context);

}  // namespace quadraft::sparql::graph

#endif  // QUADRAFT_SPARQL_GRAPH_PATHS_H_
