// A SimCluster whose founders start an elastic cluster, with further nodes that wait to be added.
// Its shape is the same in every variant of a test.
//
//   ElasticCluster cluster(/*seed=*/1, {.nodes = 5, .shards = 6});
//   ASSERT_TRUE(cluster.WaitUntilSettled());
//   cluster.Update(NodeId{5}, StrCat("INSERT DATA { ", cluster.SubjectIn(3), " <urn:p> 1 }"));
#ifndef QUADRAFT_NODE_TESTING_ELASTIC_CLUSTER_H_
#define QUADRAFT_NODE_TESTING_ELASTIC_CLUSTER_H_

#include <string>
#include <utility>
#include <vector>

#include "node/testing/sim_cluster.h"

namespace quadraft::node {

class ElasticCluster : public SimCluster {
 public:
  struct Shape {
    int nodes = 4;
    int joiners = 0;
    uint32_t shards = 4;
    // Zero founds a classic cluster, which a test may grow.
    uint32_t replicas = 3;
    // This node has weight zero, so it holds no shard.
    NodeId empty_node;
  };

  ElasticCluster(uint64_t seed, Shape shape, Configure configure = {},
                 const sim::WorldOptions& world = {})
      : SimCluster(
            seed, shape.nodes, world, shape.joiners,
            [shape, configure = std::move(configure)](NodeId id, NodeOptions* options) {
              if (!options->voters.empty()) options->shards = shape.shards;
              options->placement.replicas = shape.replicas;
              options->transactions.gather_unless_leading = false;
              if (id == shape.empty_node) options->placement.locality.weight = 0;
              if (configure) configure(id, options);
            },
            /*elastic_variant=*/false),
        nodes_(shape.nodes + shape.joiners) {}

  // Returns the nodes that run and belong to the cluster.
  std::vector<NodeId> Running() {
    std::vector<NodeId> running;
    for (NodeId id{1}; id <= NodeId(static_cast<uint64_t>(nodes_)); id = id.Next()) {
      if (node(id) != nullptr) running.push_back(id);
    }
    return running;
  }

  // Returns the directory as the leader of the system group has it.
  placement::Directory directory() {
    const std::optional<NodeId> id = leader();
    return id ? node(*id)->shards().directory() : placement::Directory();
  }

  // Runs the world until no move or cut is under way, every shard has a leader, and every running
  // member has exactly the replicas that the directory names.
  bool WaitUntilSettled(Duration limit = seconds(60)) {
    const Duration until = world().now() + limit;
    while (!IsSettled() && world().now() < until) world().RunFor(milliseconds(50));
    return IsSettled();
  }

  // Returns an IRI in angle brackets whose quads lie in the shard at `position`.
  std::string SubjectIn(size_t position) {
    const ShardMap& map = node(Running().front())->shards().map();
    for (int i = 0;; ++i) {
      const std::string iri = StrCat("urn:s", i);
      if (map.Of(rdf::Term::Iri(iri)) == position) return StrCat("<", iri, ">");
    }
  }

  // Sends a request without a body. The response has status zero if none came.
  http::Response Ask(NodeId id, std::string method, std::string path, std::string query = {}) {
    http::Request request{
        .method = std::move(method), .path = std::move(path), .query = std::move(query)};
    return Call(id, std::move(request)).value_or(http::Response{.status = 0});
  }

  // These two only begin the cut, and WaitUntilSettled waits for its end. `at` is the first bucket
  // of the upper half, and zero means the middle of the shard.
  http::Response Split(NodeId id, ShardId shard, uint32_t at = 0) {
    return Ask(id, "POST", StrCat("/shards/", shard, "/split"), at == 0 ? "" : StrCat("at=", at));
  }
  http::Response Merge(NodeId id, ShardId shard, ShardId with) {
    return Ask(id, "POST", StrCat("/shards/", shard, "/merge"), StrCat("with=", with));
  }

 private:
  const int nodes_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_TESTING_ELASTIC_CLUSTER_H_
