// Three (or n) real nodes and one HTTP client in a simulated world, for tests of node/.
//
//   SimCluster cluster(/*seed=*/1);
//   ASSERT_TRUE(cluster.WaitForLeader());
//   http::Response r = *cluster.Update(NodeId{2}, "INSERT DATA { <http://a> <http://b> 1 }");
//
// The test's variant (test_shards.h) decides on the kind of cluster. In the elastic variant node 1,
// which gets most requests, holds no shard, and kExtraFounder takes its share of the data. Nodes 1
// to 3 remain the voters of the system group. Three nodes therefore survive the loss of one and stop
// at the loss of two in every variant.
#ifndef QUADRAFT_NODE_TESTING_SIM_CLUSTER_H_
#define QUADRAFT_NODE_TESTING_SIM_CLUSTER_H_

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "net/http/client.h"
#include "node/node.h"
#include "node/testing/test_shards.h"
#include "sim/world/world.h"

namespace quadraft::node {

// These two apply to the elastic variant only.
inline constexpr NodeId kShardlessNode{1};
inline constexpr NodeId kExtraFounder{20};

class SimCluster {
 public:
  using Configure = std::function<void(NodeId, NodeOptions*)>;
  // `joiners` more know all nodes and wait to be added. `configure` may change what a node starts with.
  explicit SimCluster(uint64_t seed, int nodes = 3, sim::WorldOptions options = {}, int joiners = 0, Configure configure = {});

  sim::World& world() { return world_; }
  sim::Process& process(NodeId id) { return world_.process(id); }
  Node* node(NodeId id);  // Null while it is down, or waits to learn the number of shards.
  // Runs the world until the system group has a leader. In the elastic variant, the first call also
  // waits until the cluster has placed its shards and chosen its voters.
  bool WaitForLeader(Duration limit = seconds(10));
  std::optional<NodeId> leader();
  int fatal_errors() const { return fatal_errors_; }
  NodeId follower();  // Some running node that does not lead.

  // Returns all nodes, including the joiners and kExtraFounder.
  const std::vector<NodeId>& all_nodes() const { return ids_; }
  // Returns the founders that take shards. If there are at most three, each holds every shard.
  std::vector<NodeId> holders() const;
  // Returns a running holder that does not lead the system group, or zero.
  NodeId follower_with_shards();
  // Returns the running node that leads the shard at `position`, or zero.
  NodeId shard_leader(size_t position);
  // Cuts or heals the links between `id` and all other nodes, in both directions.
  void Isolate(NodeId id);
  void Reconnect(NodeId id);
  // Hands the system group to `id`, and fills the disks of all other nodes completely once they have
  // voted. The new leader then cannot commit its first entry.
  void ElectBesideFullDisks(NodeId id);
  void FreeAllDisks();

  using Done = absl::AnyInvocable<void(StatusOr<http::Response>)>;
  void Send(NodeId node, http::Request request, Done done, Duration timeout = seconds(30));
  // The same, with the body in pieces as they come.
  void Stream(NodeId node, http::Request request, absl::AnyInvocable<void(std::string_view)> on_body, Done done);
  // Runs the world until the answer is there.
  StatusOr<http::Response> Call(NodeId node, http::Request request, Duration timeout = seconds(30));
  StatusOr<http::Response> Update(NodeId node, std::string text);
  // The rows of a SELECT as CSV without the header, or the error's text.
  std::string Select(NodeId node, std::string text, std::string parameters = {});

  static http::Request UpdateRequest(std::string text);
  static http::Request QueryRequest(std::string text, std::string parameters, std::string accept);

 protected:
  // `elastic_variant` is false for a cluster whose `configure` chooses the placement by itself.
  SimCluster(uint64_t seed, int nodes, sim::WorldOptions options, int joiners, Configure configure, bool elastic_variant);
  // Returns true if the cluster is elastic, no move or cut is under way, every shard has a leader,
  // and every running member has exactly the replicas that the directory names.
  bool IsSettled();

 private:
  NodeOptions OptionsOf(NodeId id);
  bool IsFounded();
  void SendWith(NodeId node, http::Request request, http::SendOptions options, Done done);
  struct NodeProgram;
  struct ClientProgram;
  static constexpr NodeId kClientId{1000};
  static std::string HttpAddress(NodeId id) { return StrCat("node", id, ":8000"); }

  sim::World world_;
  std::vector<NodeId> ids_;
  std::vector<NodeId> founders_;
  const bool elastic_variant_;
  bool founded_ = false;
  int fatal_errors_ = 0;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_TESTING_SIM_CLUSTER_H_
