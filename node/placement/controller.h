// Decides where the shards of an elastic cluster lie, and moves them (README.md). Every node has a
// controller. It reports to the leader of the system group, whose controller makes the decisions.
//
//   PlacementController placement(parts);
//   placement.TakeOver(members);
//   placement.Start();
//
// In a classic cluster it sends nothing and runs no timer. Use it on the event loop only. The task
// scope must be destroyed before it.
#ifndef QUADRAFT_NODE_PLACEMENT_CONTROLLER_H_
#define QUADRAFT_NODE_PLACEMENT_CONTROLLER_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "core/base/task.h"
#include "core/env/env.h"
#include "core/placement/observations.h"
#include "core/replica/replica_host.h"
#include "node/base/json.h"
#include "node/base/rpc.h"
#include "node/cluster/cluster_metadata.h"
#include "node/cluster/draining.h"
#include "node/cluster/live_settings.h"
#include "node/cluster/members.h"
#include "node/placement/options.h"
#include "node/placement/shard_health.h"
#include "node/shard/disk_space.h"
#include "node/shard/shards.h"
#include "node/shard/storage.h"
#include "node/txn/oracle.h"
#include "node/txn/transactions.h"

namespace quadraft::proto {
class PlacementCommand;
}  // namespace quadraft::proto

namespace quadraft::node {

// The state of the whole cluster, for metrics and alerts. All is zero in a classic cluster.
struct PlacementSummary {
  uint64_t nodes_wanted = 0;
  uint64_t moves_running = 0;
  uint64_t moves_waiting = 0;
  uint64_t under_replicated_shards = 0;
  uint64_t shards_without_majority = 0;
  uint64_t dead_nodes = 0;
  // This is absent while the data does not grow.
  std::optional<uint64_t> seconds_until_full;
  uint64_t shards = 0;
  uint64_t cuts_running = 0;
  // The requests per second of each bucket that has too many for one node, and cannot be split.
  std::map<uint32_t, double> hot_buckets;
  ShardsHealth health;
  // These three are as in placement::Capacity, and zero if the leader does not send them.
  uint64_t data_bytes = 0, capacity_bytes = 0;
  double busy_nodes = 0;
};

class PlacementController {
 public:
  struct Parts {
    Env& env;
    NodeId self;
    TaskScope& tasks;
    replica::ReplicaHost& replicas;
    RpcEndpoint& rpc;
    Storage& storage;
    Shards& shards;
    ClusterMetadata& metadata;
    LiveSettings& settings;
    DiskGuard& disk_guard;
    Draining& draining;
    Oracle& oracle;
    Transactions& transactions;
    class LeaderJobs& jobs;
    PlacementOptions options;
    // If this is not zero, the folder was founded with --replicas and so many shards.
    uint32_t founding_shards;
    // Where this node listens for other nodes. It may be empty.
    std::string peer_address;
  };
  explicit PlacementController(Parts parts);
  PlacementController(const PlacementController&) = delete;
  PlacementController& operator=(const PlacementController&) = delete;
  ~PlacementController();

  // Makes `members` leave its changes to this controller once the cluster is elastic.
  void TakeOver(Members& members);
  void Start();
  // Call this whenever the records of the system group or the local replicas have changed. It is
  // cheap, and it is how a node of a classic cluster learns that the cluster grows.
  void OnRecordsChanged();

  // Returns the oldest timestamp whose versions a change of the partitioner needs.
  std::optional<Timestamp> HeldFrom() const;
  // Cancels the change of the partitioner, and waits until it has ended.
  // Returns true if any change has begun since the last call.
  Task<StatusOr<bool>> EndRepartition(std::string why, MonotonicTime deadline);

  // Returns how many bytes of new data the disks can take, counting one replica, or nullopt if that
  // is unknown. Call it on the leader of the system group.
  std::optional<uint64_t> RoomForNewData() const;
  // Returns true while that room is unknown because a new leader still collects the nodes' reports,
  // which takes a few seconds at most.
  bool AwaitsRoom() const;

  // Drops the terms that the transaction journal holds, for an erasure.
  void ForgetJournaledWrites();

  // Adds the members that concern placement to the answer of GET /cluster.
  void DescribeIn(JsonObject* cluster) const;
  // Returns what the leader answered to this node's last report, or zeros if that was long ago.
  const PlacementSummary& summary() const;
  // Returns the same for the metrics, or null if this node sends no reports.
  const PlacementSummary* reported_summary() const;
  // Returns how many voters each shard should have, or zero if it has those of the system group.
  uint32_t wanted_replicas() const;

  // Returns the policy by which an elastic cluster places its shards.
  placement::Policy policy() const;
  // Sets how busy this node's processors have been of late, from 0 to 1, for its next reports.
  void SetProcessorShare(double share);

  // In a large cluster, each report to the leader carries the encoded NodeReport that `make`
  // returns.
  void ForwardNodeReports(std::function<std::string()> make);
  // Returns those of the last two intervals as encoded NodeReports, or none if this node does not
  // lead.
  std::string RecentNodeReports() const;

  // Runs an operator's command at the leader of the system group, and returns its answer as JSON.
  // Returns FailedPrecondition in a classic cluster, unless the command is to grow it.
  Task<StatusOr<std::string>> Run(proto::PlacementCommand command, MonotonicTime deadline);
  // Returns the JSON of GET /shards in an elastic cluster. If no leader answers, it has only what
  // this node knows.
  Task<std::string> ShardsJson();
  // Returns the JSON of GET /nodes, and waits only briefly for the leader.
  Task<StatusOr<std::string>> NodesJson();

 private:
  struct Components;
  Task<Status> ForwardMembers(std::string query, MonotonicTime deadline);

  const std::unique_ptr<Components> components_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_PLACEMENT_CONTROLLER_H_
