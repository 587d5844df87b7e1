// An elastic cluster of real nodes with the timings of production, in which each node is one core
// that its work keeps busy (cost_table.h).
//
//   MeteredCluster cluster({.data_nodes = 96}, costs);
//   QR_RETURN_IF_ERROR(cluster.Found());
//
// The data nodes are numbered from 1. One further node has the weight zero and leads the system
// group. Found brings the cluster to the state that it has after a long time in service: every data
// node leads equally many shards, and knows the other nodes and the leaders.
#ifndef QUADRAFT_SIM_SCALE_METERED_CLUSTER_H_
#define QUADRAFT_SIM_SCALE_METERED_CLUSTER_H_

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "sim/scale/cost_table.h"
#include "sim/world/world.h"

namespace quadraft::node {
class Node;
}  // namespace quadraft::node

namespace quadraft::sim {

class MeteredCluster {
 public:
  static constexpr uint64_t kReplicas = 3, kDataNodesMax = 1023, kShardsPerNodeMax = 16;
  static constexpr std::string_view kFirstAdminToken = "qr_first-admin_0123";

  struct Shape {
    uint64_t seed = 1;
    // This must be a multiple of kReplicas.
    uint64_t data_nodes = 12;
    uint64_t shards_per_node = 1;
    bool relays = true;
    // The cluster requires a login, and every request has the token of a user.
    bool logins = false;
  };

  MeteredCluster(const Shape& shape, const CostTable& costs)
      : shape_(shape), costs_(costs), world_(shape.seed) {}

  // Starts the nodes, and begins to charge them once the cluster is at rest. The placer is paused.
  Status Found();
  // Runs the world until `condition` holds. Returns an error that names `what` if it never does.
  Status Await(std::string_view what, const std::function<bool()>& condition);

  World& world() { return world_; }
  const CostTable& costs() const { return costs_; }
  size_t data_nodes() const { return shape_.data_nodes; }
  bool has_logins() const { return shape_.logins; }
  // While this is false, the work of the nodes takes no time.
  void set_charges_work(bool charges) { charges_work_ = charges; }
  size_t shards() const { return shape_.data_nodes * shape_.shards_per_node; }
  NodeId system_leader() const { return NodeId(shape_.data_nodes + 1); }
  static std::string AddressOf(NodeId node) { return StrCat("node", node, ":8000"); }

  // These return the position of a shard.
  size_t ShardOfSubject(const std::string& iri);
  StatusOr<size_t> HomeOfSession(std::string_view session);

  void CountRequest(NodeId node) { ++MeterOf(node).work[kRequestWork]; }
  // Returns the work of all nodes so far, in the order of their numbers.
  std::vector<WorkCounts> Work() const;
  // Returns the sum of the terms of all replicas, which rises with each election.
  uint64_t Terms();

 private:
  struct Meter {
    WorkCounts work{};
    Duration charged{0};
    std::vector<GroupId> groups;
  };

  node::Node& NodeOf(NodeId id);
  Meter& MeterOf(NodeId node) { return meters_[node.value() - 1]; }
  void StartNode(NodeId id);
  Status AddDataNodes();
  Status PausePlacer();
  Status SpreadLeaders();
  void StartMeters();
  // Returns the cost of what the node has done since the last call.
  Duration TakeCost(NodeId id);

  const Shape shape_;
  const CostTable costs_;
  // The first error that has stopped a node.
  Status failure_;
  std::vector<Meter> meters_;
  bool charges_work_ = true;
  World world_;
  TaskScope tasks_;
};

}  // namespace quadraft::sim

#endif  // QUADRAFT_SIM_SCALE_METERED_CLUSTER_H_
