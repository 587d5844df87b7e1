// What this node holds, and what the whole dataset holds. In a classic cluster they are the same.
#ifndef QUADRAFT_NODE_MONITOR_HOLDINGS_H_
#define QUADRAFT_NODE_MONITOR_HOLDINGS_H_

#include <cstdint>
#include <optional>

#include "core/base/task.h"
#include "core/env/env.h"
#include "node/shard/shards.h"
#include "node/txn/read_snapshots.h"

namespace quadraft::node {

// The sums over this node's replicas of shards.
struct LocalHoldings {
  uint64_t replicas = 0, sessions = 0, outcomes = 0;
  txn::SessionCounters session_counters;
};
LocalHoldings HoldingsOf(const Shards& shards);

struct DatasetTotals {
  uint64_t quads = 0;
  Hash128 digest;
  uint64_t sessions = 0, outcomes = 0;
};

inline constexpr Duration kTotalsTimeout = seconds(2);

// Asks a replica of every shard, at one timestamp. Returns nullopt unless all of them have answered
// within kTotalsTimeout. `snapshots` must outlive `tasks`.
Task<std::optional<DatasetTotals>> TotalsOfDataset(Env& env, ReadSnapshots& snapshots,
                                                   TaskScope& tasks);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_MONITOR_HOLDINGS_H_
