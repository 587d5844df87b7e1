// The parts of a node that Monitoring and ClusterView report on. All of them outlive both.
#ifndef QUADRAFT_NODE_MONITOR_WATCHED_PARTS_H_
#define QUADRAFT_NODE_MONITOR_WATCHED_PARTS_H_

#include <cstdint>
#include <functional>
#include <map>
#include <string>

#include "core/base/task.h"
#include "core/env/env.h"
#include "core/replica/replica_host.h"
#include "core/trace/tracer.h"
#include "net/http/server.h"
#include "node/auth/access.h"
#include "node/backup/backups.h"
#include "node/base/lifecycle.h"
#include "node/base/machine_stats.h"
#include "node/base/metrics.h"
#include "node/base/rpc.h"
#include "node/base/service.h"
#include "node/cluster/cluster_metadata.h"
#include "node/cluster/draining.h"
#include "node/cluster/settings_comparison.h"
#include "node/placement/controller.h"
#include "node/query/queries.h"
#include "node/shard/disk_space.h"
#include "node/shard/scrub.h"
#include "node/shard/shards.h"
#include "node/shard/storage.h"
#include "node/update/mutations.h"

namespace quadraft::node {

class Compaction;
class Detours;
class LeaderJobs;

struct WatchedParts {
  Env& env;
  TaskScope& tasks;
  NodeId id;
  const Lifecycle& lifecycle;
  Metrics& metrics;
  Storage& storage;
  replica::ReplicaHost& replicas;
  RpcEndpoint& rpc;
  const http::HttpServer& server;
  Shards& shards;
  ClusterMetadata& metadata;
  SettingsComparison& comparison;
  DiskGuard& disk_guard;
  Access& access;
  Draining& draining;
  Backups& backups;
  Scrub& scrub;
  Queries& queries;
  const QueryResources& resources;
  const ReadSnapshots& snapshots;
  const Mutations& mutations;
  const PlacementController& placement;
  LeaderJobs& jobs;

  // The fields below are those of NodeOptions, and each function may be null.
  std::string peer_address;
  uint64_t log_segment_bytes = 0;
  std::function<MachineStats()> machine;
  std::function<uint64_t()> process_memory_bytes;
  std::function<std::map<std::string, int64_t>()> certificate_ends;

  // This may be null.
  const Compaction* compaction = nullptr;
  // This is null if the node takes no detours.
  const Detours* detours = nullptr;
  // This may be null.
  const Services* services = nullptr;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_MONITOR_WATCHED_PARTS_H_
