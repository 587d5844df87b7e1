// A SimCluster of three nodes with a given number of shards, in which every group has a leader.
// In the elastic variant of a test it also has kExtraFounder (sim_cluster.h).
//
//   ShardedCluster cluster(/*seed=*/1, /*shards=*/7);
//   ASSERT_TRUE(cluster.WaitForAllLeaders());
//   cluster.Update(NodeId{1}, StrCat("INSERT DATA { ", cluster.SubjectIn(3), " <urn:p> 1 }"));
#ifndef QUADRAFT_NODE_TESTING_SHARDED_CLUSTER_H_
#define QUADRAFT_NODE_TESTING_SHARDED_CLUSTER_H_

#include <array>
#include <string>
#include <utility>

#include "node/testing/sim_cluster.h"

namespace quadraft::node {

class ShardedCluster : public SimCluster {
 public:
  static constexpr std::array<NodeId, 3> kNodes = {NodeId{1}, NodeId{2}, NodeId{3}};

  ShardedCluster(uint64_t seed, uint32_t shards, Configure configure = {},
                 const sim::WorldOptions& world = {})
      : SimCluster(seed, kNodes.size(), world, /*joiners=*/0,
                   [shards, configure = std::move(configure)](NodeId id, NodeOptions* options) {
                     options->shards = shards;
                     if (configure) configure(id, options);
                   }) {}

  // Runs the world until every node knows a leader of every group.
  bool WaitForAllLeaders() {
    if (TestIsElastic() && !WaitForLeader(seconds(20))) return false;
    const auto all_known = [this] {
      for (const NodeId id : all_nodes()) {
        if (node(id) == nullptr) return false;
        for (const GroupId group : node(id)->replicas().groups()) {
          if (!node(id)->replicas().leader(group)) return false;
        }
      }
      return true;
    };
    return world().RunUntilTrue(all_known, seconds(20));
  }

  // Returns the leader of a shard as the first of its holders knows it, or zero.
  NodeId LeaderOf(size_t shard) {
    return node(holders().front())->shards()[shard].leader().value_or(NodeId{});
  }

  // Returns an IRI in angle brackets whose quads lie in `shard`.
  std::string SubjectIn(size_t shard) {
    for (int i = 0;; ++i) {
      const std::string iri = StrCat("urn:s", i);
      if (node(kNodes[0])->shards().map().Of(rdf::Term::Iri(iri)) == shard)
        return StrCat("<", iri, ">");
    }
  }

  // Adds up the samples of all nodes whose line begins with `name`.
  uint64_t Metric(std::string_view name) {
    uint64_t sum = 0;
    for (const NodeId node : all_nodes()) {
      const std::string page = Call(node, {.method = "GET", .path = "/metrics"})->body;
      const std::string line = StrCat("\n", name);
      for (size_t at = page.find(line); at != page.npos; at = page.find(line, at + 1))
        sum += std::stoull(page.substr(page.find(' ', at) + 1, 20));
    }
    return sum;
  }

  // Returns the HTTP status, or zero if there was no response.
  static int StatusOf(const StatusOr<http::Response>& response) {
    return response.ok() ? response->status : 0;
  }
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_TESTING_SHARDED_CLUSTER_H_
