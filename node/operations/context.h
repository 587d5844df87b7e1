// The parts of a node that this room works with. All of them outlive it.
#ifndef QUADRAFT_NODE_OPERATIONS_CONTEXT_H_
#define QUADRAFT_NODE_OPERATIONS_CONTEXT_H_

#include <cstdint>
#include <functional>
#include <string>

#include "node/cluster/live_settings.h"
#include "node/cluster/members.h"
#include "node/monitor/monitoring.h"
#include "node/monitor/stop_check.h"
#include "node/txn/shard_read_service.h"

namespace quadraft::node {

struct OperationsContext : WatchedParts {
  Monitoring& monitoring;
  StopCheck& stop_check;
  LiveSettings& settings;
  Members& members;
  // These two are the same as in WatchedParts, which only reads them.
  ReadSnapshots& read_snapshots;
  PlacementController& controller;
  const ReadSignatures& signatures;
  // This is null unless the cluster is classic and has several shards.
  const SameMembers* same_members = nullptr;
  std::string cluster_name;
  // Returns the last lines of the log. It may be null.
  std::function<std::string()> recent_log;
  // This is NodeOptions::remembers_metrics. Without it the room runs no timer of its own.
  bool remembers = false;

  MonotonicTime Now() const { return env.clock().Now(); }
  int64_t UnixMilliseconds() const { return env.clock().WallNow().unix_us / 1000; }
  int64_t UnixSeconds() const { return UnixMilliseconds() / 1000; }
  const raft::Raft& system() const { return replicas.raft(kSystemGroup); }
  const txn::RecordTable& records() const { return shards.system().state().records(); }
  // Returns true once the node may write what an older program does not know.
  bool has_new_formats() const {
    return !storage.is_witness() && replicas.formats() >= kFormatsWithApplications;
  }
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_OPERATIONS_CONTEXT_H_
