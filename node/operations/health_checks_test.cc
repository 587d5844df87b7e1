#include "node/operations/health_checks.h"

#include <gtest/gtest.h>

#include <memory>

#include "node/operations/health_config.h"
#include "node/testing/operations_cluster.h"

namespace quadraft::node {
namespace {

// The node holds no shard, so its query reads from the others.
constexpr NodeId kChecked{4};

OperationsCluster ClusterWithChecks(const char* text) {
  const auto config = std::make_shared<alerts::Config>();
  QR_CHECK(ReadHealthChecks(text, config.get()).ok());
  return OperationsCluster({.empty_node = kChecked}, [config](NodeId id, NodeOptions* options) {
    if (id == kChecked) options->alerts = config;
  });
}

int Readiness(OperationsCluster& cluster) { return cluster.Ask(kChecked, "GET", "/readyz").status; }

TEST(HealthChecksTest, ANodeIsReadyWhileItsQueryIsTrue) {
  OperationsCluster cluster = ClusterWithChecks(
      "checks: [{name: loaded, ask: 'ASK { ?s <urn:p> 1 }', every: 2s, for: 10s}]");
  EXPECT_EQ(Readiness(cluster), 503);
  EXPECT_NE(cluster.Ask(kChecked, "GET", "/readyz").body.find("[-]check loaded"),
            std::string::npos);
  EXPECT_EQ(cluster.Ask(kChecked, "GET", "/livez").status, 200);
  ASSERT_EQ(cluster.Update(kChecked, "INSERT DATA { <urn:s> <urn:p> 1 }")->status, 200);
  cluster.Run(seconds(3));
  EXPECT_EQ(Readiness(cluster), 200);
  ASSERT_EQ(cluster.Update(kChecked, "DELETE DATA { <urn:s> <urn:p> 1 }")->status, 200);
  cluster.Run(seconds(8));
  EXPECT_EQ(Readiness(cluster), 200);
  cluster.Run(seconds(8));
  EXPECT_EQ(Readiness(cluster), 503);
  EXPECT_EQ(cluster.Metric(kChecked, "quadraft_health_checks_failing"), 1);
}

TEST(HealthChecksTest, ANodeIsNotReadyWhileItsRuleFindsSomething) {
  OperationsCluster cluster =
      ClusterWithChecks("checks: [{name: busy, expr: 'increase(quadraft_queries_total[1m]) > 2'}]");
  cluster.Run(seconds(30));
  EXPECT_EQ(Readiness(cluster), 200);
  for (int i = 0; i < 5; ++i) cluster.Select(kChecked, "SELECT * { ?s ?p ?o }");
  cluster.Run(seconds(30));
  EXPECT_EQ(Readiness(cluster), 503);
  cluster.Run(seconds(70));
  EXPECT_EQ(Readiness(cluster), 200);
}

TEST(HealthChecksTest, AWrongFileIsRefusedWithItsLine) {
  for (const auto& [check, why] : std::initializer_list<std::pair<const char*, const char*>>{
           {"{name: a}", "exactly one of"},
           {"{name: a, ask: 'SELECT * {}'}", "expected an ASK query"},
           {"{name: a, ask: 'ASK { SERVICE <http://localhost/> {} }'}", "cannot use SERVICE"},
           {"{name: a, expr: '1'}", "has series"},
           {"{name: a, alert: Unknown}", "no rule has this name"},
           {"{name: 'a b', ask: 'ASK {}'}", "letters, digits"},
           {"{name: ok, ask: 'ASK {}'}", "another check has this name"},
           {"{name: a, ask: 'ASK {}', every: 10ms}", "1s or more"}}) {
    alerts::Config config;
    const std::string text = StrCat("checks:\n- {name: ok, ask: 'ASK {}'}\n- ", check, "\n");
    const std::string error(Message(ReadHealthChecks(text, &config)));
    EXPECT_NE(error.find(why), std::string::npos) << error;
    EXPECT_NE(error.find("line 3"), std::string::npos) << error;
    EXPECT_TRUE(config.checks.empty());
  }
}

}  // namespace
}  // namespace quadraft::node
