// The values of /metrics that are read from a node's parts when asked for, and those of its groups in /status. One line per metric in
// gauges.cc; docs/metrics.md has them all, and a test holds it to them.
#ifndef QUADRAFT_NODE_MONITOR_GAUGES_H_
#define QUADRAFT_NODE_MONITOR_GAUGES_H_

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/env/disk_room.h"
#include "core/env/time.h"
#include "core/replica/replica_host.h"
#include "net/http/server.h"
#include "node/base/machine_stats.h"
#include "node/base/metrics.h"
#include "node/shard/scrub.h"
#include "node/shard/shards.h"
#include "sparql/gather/fragment_cache.h"
#include "store/kv/kv_store.h"
#include "store/log/write_ahead_log.h"

namespace quadraft::node {

inline constexpr size_t kGroupsShownMax = 100;  // With rows of their own; all are in the sums.
inline constexpr size_t kPeersShownMax = 100;   // The same, of other nodes.

struct GaugeSources {
  const replica::ReplicaHost& replicas;
  const store::WriteAheadLog::Stats& log;
  uint64_t log_segment_bytes = 0;  // Of a full one.
  const store::KvStore& kv;
  const Shards& shards;
  const http::ServerStats& http;
  size_t queries_running = 0;
  uint64_t query_memory_bytes = 0;
  uint64_t spilled_bytes = 0;
  size_t updates_evaluating = 0;  // One, and those that wait for it.
  size_t rpc_calls_pending = 0;
  size_t detours = 0;
  WallTime started;
  size_t backups_running = 0;
  Scrub::Stats scrub;
  DiskSpace disk;
  bool disk_read_only = false;
  std::optional<MachineStats> machine;
  std::map<std::string, int64_t> certificate_ends;  // As NodeOptions has them.
  uint64_t snapshots_reused = 0;  // Bounded reads of several shards that asked no other node.
  sparql::FragmentCache::Stats fragment_cache;
  uint64_t fragments_running = 0;
};
std::vector<Gauge> Gauges(const GaugeSources& sources);

// Of all groups together: counts are added, of terms and indexes the highest is taken.
replica::GroupStatus Sum(const std::vector<replica::GroupStatus>& groups);

// [{"group": 1, "role": "leader", ..., "peers": [{"node": 2, "lag": 0, "silent_ms": 12, ...}]}, ...]; at most kGroupsShownMax.
std::string GroupsJson(const replica::ReplicaHost& replicas);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_MONITOR_GAUGES_H_
