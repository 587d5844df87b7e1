// Splits the shards of a nearly empty elastic cluster before a large load, while that costs little.
// The balancer then spreads them by its usual rules, so that all nodes share the load.
#ifndef QUADRAFT_TOOLS_CLI_DATA_SHARD_SPREAD_H_
#define QUADRAFT_TOOLS_CLI_DATA_SHARD_SPREAD_H_

#include <cstdint>
#include <string>
#include <vector>

#include "core/base/task.h"
#include "tools/cli/common/cluster_client.h"

namespace quadraft::cli {

// A smaller load gains less than the few seconds that the spreading takes.
inline constexpr uint64_t kSpreadLoadQuadsMin = 5'000'000;
// Splitting and moving more quads than these would hold the load up for too long.
inline constexpr uint64_t kSpreadStoredQuadsMax = 2'000'000;

// Prepares the cluster for about so many further quads, and returns what the user should be told.
// That is nothing if the cluster is classic, holds more than `stored_max` quads, has enough shards,
// or has a paused balancer. A failure costs only speed, because shards also split as they grow.
Task<std::string> SpreadShards(Env& env, std::vector<std::string> endpoints, uint64_t quads,
                               uint64_t stored_max = kSpreadStoredQuadsMax);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_DATA_SHARD_SPREAD_H_
