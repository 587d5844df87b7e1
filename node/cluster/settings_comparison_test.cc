#include "node/cluster/settings_comparison.h"

#include <gtest/gtest.h>

#include "node/alerts/config.h"
#include "node/testing/sim_cluster.h"

namespace quadraft::node {
namespace {

// Returns what `node` shows if all other nodes have another value of `setting`.
std::string AllOthersDiffer(const SimCluster& cluster, NodeId node, std::string_view setting) {
  std::string rows;
  for (const NodeId other : cluster.all_nodes()) {
    if (other == node) continue;
    StrAppend(&rows, rows.empty() ? "" : ", ", R"({"node": )", other, R"(, "settings": [")",
              setting, R"("]})");
  }
  return StrCat("[", rows, "]");
}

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
  EXPECT_EQ(cluster.node(NodeId{2})->settings().Json(),
            AllOthersDiffer(cluster, NodeId{2}, "union-default-graph"));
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
            AllOthersDiffer(cluster, NodeId{1}, "alert-rules"));
}

// The third node is a witness: it has no state in which it could see what it has passed on. An
// elastic cluster has no witnesses.
TEST(SettingsTest, AChangeIsMadeOnceThroughAnyNode) {
  SimCluster cluster(1, 3, {}, 0, [](NodeId id, NodeOptions* options) {
    options->replica.founding_witness = TestIsElastic() ? NodeId{} : NodeId{3};
    options->witness = id == options->replica.founding_witness;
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
