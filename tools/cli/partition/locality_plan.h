// Plans the locality partitioner. METIS divides the graph whose vertices are prefixes, weighted by
// their quads, and whose edges are the links between them.
#ifndef QUADRAFT_TOOLS_CLI_PARTITION_LOCALITY_PLAN_H_
#define QUADRAFT_TOOLS_CLI_PARTITION_LOCALITY_PLAN_H_

#include <cstdint>

#include "tools/cli/partition/planner.h"

namespace quadraft::cli {

// A prefix that is larger than a shard is left to the hash, and so are the smallest ones if the
// table would be too large. Returns FailedPrecondition if fewer prefixes than shards remain.
StatusOr<PartitionPlan> LocalityPlan(const PlanningInput& input, uint32_t segments);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_PARTITION_LOCALITY_PLAN_H_
