// A cluster in the simulator behind the client of clusters.h, with or without faults.
//
//   SimulatedNodes cluster({.layout = SimulatedNodes::Layout::kElastic});
//   cluster.SendTo(SimulatedNodes::kEmptyNode);
//   QR_ASSIGN_OR_RETURN(const http::Response response, cluster.Call(request));
//   QR_ASSIGN_OR_RETURN(const std::string summary, cluster.Summary());
//
// Without faults the client neither retries nor uses sessions, so that every error shows.
#ifndef QUADRAFT_SPARQL_W3C_SIMULATED_NODES_H_
#define QUADRAFT_SPARQL_W3C_SIMULATED_NODES_H_

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/ids.h"
#include "core/env/time.h"
#include "sparql/w3c/clusters.h"

namespace quadraft::node {
class ElasticCluster;
}  // namespace quadraft::node

namespace quadraft::sparql::w3c {

class SimulatedNodes : public Cluster {
 public:
  enum class Layout : uint8_t {
    // Three nodes hold every shard.
    kClassic,
    // The same, but each node gathers the shards that it does not lead.
    kGathering,
    // Four nodes hold three copies of each shard, and kEmptyNode holds none.
    kElastic,
  };
  static constexpr NodeId kEmptyNode{5};
  // Queries may name this address of the simulated network in SERVICE.
  static constexpr std::string_view kService = "http://node1:8000/sparql";
  // With logins, this token admits the client that creates the first admin.
  static constexpr std::string_view kFirstAdminToken = "qr_first-admin_0123";

  struct Options {
    uint64_t seed = 1;
    uint32_t shards = 7;
    Layout layout = Layout::kClassic;
    // Nodes crash, messages are lost and duplicated, and the shards of an elastic cluster move.
    bool faults = false;
    bool logins = false;
    // If this is not zero, it limits each query's memory, and /queries/slow lists fast queries too.
    size_t query_memory_bytes = 0;
    // The shards of an elastic cluster split and merge while requests are under way.
    bool cuts = false;
    // An elastic cluster has the ExamplePartitioner of this kind.
    size_t partitioner = 0;
  };

  // What a node has taken from other nodes since it was started.
  struct Gathered {
    uint64_t quads = 0, bytes = 0, rounds = 0;
  };

  // Runs the world until the cluster serves.
  explicit SimulatedNodes(const Options& options);
  ~SimulatedNodes() override;

  // Sends all further requests to this node, or to each node in turn if `node` is zero. A request
  // to kEmptyNode fails if that node holds a shard.
  void SendTo(NodeId node) { receiver_ = node; }
  std::string address() const override;

  // Kills a node when the next request has been under way for `delay`. The node soon restarts.
  void CrashDuringNextCall(NodeId node, Duration delay);
  // Runs the world until a crashed node has rejoined, and no reader avoids it any more.
  void Rest();
  // Returns the virtual time that the last request took.
  Duration last_call_time() const { return last_call_time_; }

  // Returns a node that holds at least one shard and lacks at least one, or zero.
  NodeId NodeWithSomeShards();
  // `authorization` is needed if the cluster has logins.
  StatusOr<Gathered> GatheredBy(NodeId node, const std::string& authorization = {});
  // Says what has happened. Returns an error if the run has not shown what its options ask for,
  // because nothing was gathered or no shard has moved or was cut, or if a node had a fatal error.
  StatusOr<std::string> Summary(const std::string& authorization = {});

 protected:
  StatusOr<http::Response> Send(const http::Request& request) override;
  void Pause() override;

 private:
  uint64_t node_count() const { return options_.layout == Layout::kElastic ? 5 : 3; }
  size_t ShardsHeldBy(NodeId node);
  void Crash(NodeId node, bool loses_power);
  void MoveShard(const http::Request& login);
  void CutShard(const http::Request& login);
  // Sends an operator's command with the credentials of `login`, and ignores the answer.
  void Command(http::Request command, const http::Request& login);

  const Options options_;
  const std::unique_ptr<node::ElasticCluster> cluster_;
  NodeId receiver_;
  NodeId victim_;
  Duration victim_delay_{0}, last_call_time_{0};
  uint64_t calls_ = 0, calls_to_empty_node_ = 0, crashes_ = 0, moves_ = 0;
  // The voters of each shard when MoveShard last looked.
  std::map<ShardId, std::vector<NodeId>> voters_;
  // The numbers of the cuts that CutShard has found decided.
  std::set<uint64_t> splits_, merges_;
};

}  // namespace quadraft::sparql::w3c

#endif  // QUADRAFT_SPARQL_W3C_SIMULATED_NODES_H_
