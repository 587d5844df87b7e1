// Finds communities by label propagation, and divides a graph into even parts that keep them whole.
//
// The method is that of Meyerhenke, Sanders and Schulz, "Partitioning Complex Networks via
// Size-constrained Clustering" (2014). The same graph always gives the same result.
#ifndef QUADRAFT_TOOLS_CLI_PARTITION_COMMUNITIES_H_
#define QUADRAFT_TOOLS_CLI_PARTITION_COMMUNITIES_H_

#include <cstdint>
#include <vector>

#include "core/base/status.h"
#include "tools/cli/partition/weighted_graph.h"

namespace quadraft::cli {

// Returns the community of each vertex, numbered from 0 without gaps. A community of several
// vertices weighs at most `weight_max`. Vertices without edges share communities with each other.
std::vector<uint32_t> FindCommunities(const WeightedGraph& graph, uint64_t weight_max);

// Returns the part of each vertex. It contracts communities until the graph is small, lets METIS
// divide that, and moves single vertices to better parts while it undoes the contractions. It keeps
// the best result of several bounds on the communities.
StatusOr<std::vector<uint32_t>> DivideByCommunities(const WeightedGraph& graph, uint32_t parts);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_PARTITION_COMMUNITIES_H_
