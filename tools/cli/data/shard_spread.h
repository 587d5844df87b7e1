// Splits the shards of a nearly empty elastic cluster before a large load, while that costs little.
// The balancer then spreads them by its usual rules, so that all nodes share the load.
#ifndef QUADRAFT_TOOLS_CLI_DATA_SHARD_SPREAD_H_
#define QUADRAFT_TOOLS_CLI_DATA_SHARD_SPREAD_H_

#include <cstdint>

#include "core/base/task.h"
#include "tools/cli/common/cluster_client.h"

namespace quadraft::cli {

// A smaller load gains less than the few seconds that the spreading takes.
inline constexpr uint64_t kSpreadLoadQuadsMin = 5'000'000;

// Prepares the cluster for about so many further quads, and returns the new number of its shards.
// The result is zero if the cluster is classic, holds much data, has enough shards, or has a paused
// balancer. An error leaves a sound cluster, which may have some more shards.
Task<StatusOr<uint64_t>> SpreadShards(Env& env, ClusterClient& client, uint64_t quads);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_DATA_SHARD_SPREAD_H_
