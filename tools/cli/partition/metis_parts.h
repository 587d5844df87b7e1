// Divides a graph with METIS, which no other file uses.
#ifndef QUADRAFT_TOOLS_CLI_PARTITION_METIS_PARTS_H_
#define QUADRAFT_TOOLS_CLI_PARTITION_METIS_PARTS_H_

#include <cstdint>
#include <vector>

#include "core/base/status.h"
#include "tools/cli/partition/weighted_graph.h"

namespace quadraft::cli {

// Returns the part of each vertex. The parts have about equal weights, and few edges connect them.
// Related parts get neighbouring numbers, so a merge of shards keeps links.
StatusOr<std::vector<uint32_t>> PartsByMetis(const WeightedGraph& graph, uint32_t parts);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_PARTITION_METIS_PARTS_H_
