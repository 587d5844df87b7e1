#include "node/cluster/settings_comparison.h"

#include <gtest/gtest.h>

#include "node/alerts/config.h"
#include "node/testing/sim_cluster.h"

namespace quadraft::node {
namespace {

TEST(SettingsTest, DifferencesAreKnownOnBothSidesByName) {
  const auto configure = [](NodeId id, NodeOptions* options) {
    options->union_default_graph = id == NodeId{2};
    options->remote.service_allow = {"http://a/sparql", "http://b/sparql"};
    if (id == NodeId{3})
      std::swap(options->remote.service_allow[0],
                options->remote.service_allow[1]);  // The same list.
  };
  SimCluster cluster(1, 3, {}, 0, configure);
  ASSERT_TRUE(cluster.WaitForLeader());
  cluster.world().RunFor(seconds(10));
  const std::string of_two = R"({"node": 2, "settings": ["union-default-graph"]})";
  EXPECT_EQ(cluster.node(NodeId{1})->settings().Json(), StrCat("[", of_two, "]"));
  EXPECT_EQ(cluster.node(NodeId{3})->settings().Json(), StrCat("[", of_two, "]"));
  EXPECT_EQ(
      cluster.node(NodeId{2})->settings().Json(),
      R"([{"node": 1, "settings": ["union-default-graph"]}, {"node": 3, "settings": ["union-default-graph"]}])");
}

TEST(SettingsTest, OwnAlertRulesAreComparedUnderTheNameOfTheirFlag) {
  SimCluster cluster(1, 2, {}, 0, [](NodeId id, NodeOptions* options) {
    auto config = std::make_shared<alerts::Config>();
    config->rules_summary = StrCat(id);
    options->alerts = std::move(config);
  });
  ASSERT_TRUE(cluster.WaitForLeader());
  cluster.world().RunFor(seconds(10));
  EXPECT_EQ(cluster.node(NodeId{1})->settings().Json(),
            R"([{"node": 2, "settings": ["alert-rules"]}])");
}

// The third node is a witness: it has no state in which it could see what it has passed on.
TEST(SettingsTest, AChangeIsMadeOnceThroughAnyNode) {
  SimCluster cluster(1, 3, {}, 0, [](NodeId id, NodeOptions* options) {
    options->replica.founding_witness = NodeId{3};
    options->witness = id == NodeId{3};
  });
  ASSERT_TRUE(cluster.WaitForLeader());
  for (const NodeId id : {NodeId{1}, NodeId{2}, NodeId{3}}) {
    http::Request request{.method = "PUT", .path = "/settings/query-timeout"};
    request.body = StrCat(100 + id.value());
    const auto answer = cluster.Call(id, std::move(request));
    ASSERT_TRUE(answer.ok());
    EXPECT_EQ(answer->status, 200) << id << ": " << answer->body;
    cluster.world().RunFor(seconds(1));
    EXPECT_EQ(cluster.node(NodeId{1})->state().records().Find("setting/query-timeout")->substr(1),
              StrCat(100 + id.value()));
  }
}

}  // namespace
}  // namespace quadraft::node
