// Which queries and updates are kept, and what of them.
#include "node/query/slow_queries.h"

#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

#include "node/testing/sim_cluster.h"
#include "sim/world/scratch_env.h"

namespace quadraft::node {
namespace {

using nlohmann::json;

constexpr NodeId kNode{1};

TEST(SlowQueriesTest, KeepsTheSlowestOfTheLastHour) {
  sim::ScratchEnv env(1);
  SlowQueries slow(env);
  for (int i = 1; i <= 150; ++i)
    slow.Note({.took = milliseconds(i * 37 % 151), .outcome = "ok", .text = "ASK {}", .plan = {}});
  const json kept = json::parse(slow.Json());
  ASSERT_EQ(kept.size(), SlowQueries::kKeptMax);
  for (int i = 0; i < 100; ++i) EXPECT_EQ(kept[i]["ms"], 150 - i);
  EXPECT_FALSE(slow.Wants(milliseconds(51)));
  EXPECT_TRUE(slow.Wants(milliseconds(52)));
}

TEST(SlowQueriesTest, ALongPlanIsCutBetweenOperators) {
  std::string plan;
  while (plan.size() < 2 * SlowQueries::kPlanBytesMax) plan += "scan [?s]\n";
  const std::string cut = SlowQueries::CutPlan(plan);
  EXPECT_LE(cut.size(), SlowQueries::kPlanBytesMax + 5);
  EXPECT_TRUE(cut.ends_with("scan [?s]\n...\n"));
  EXPECT_EQ(SlowQueries::CutPlan("scan\n"), "scan\n");
}

class SlowQueriesPageTest : public testing::Test {
 protected:
  explicit SlowQueriesPageTest(Duration threshold = Duration(0))
      : cluster_(/*seed=*/1, /*nodes=*/1, {}, 0,
                 [threshold](NodeId, NodeOptions* options) { options->slow_query = threshold; }) {
    EXPECT_TRUE(cluster_.WaitForLeader());
    EXPECT_EQ(cluster_
                  .Update(kNode,
                          "INSERT DATA { <urn:a> <urn:name> \"Ada\" . <urn:b> <urn:name> \"Bob\" }")
                  ->status,
              200);
  }
  json Slow() {
    return json::parse(cluster_.Call(kNode, {.method = "GET", .path = "/queries/slow"})->body);
  }
  json Find(std::string_view query) {
    for (const json& row : Slow()) {
      if (row["query"] == query) return row;
    }
    return {};
  }

  SimCluster cluster_;
};

TEST_F(SlowQueriesPageTest, SaysWhatWasAskedAndNothingOfTheData) {
  EXPECT_EQ(
      cluster_.Select(kNode, "SELECT ?s { ?s <urn:name> \"Ada\" ; ?p ?o } ORDER BY ?o LIMIT 5"),
      "urn:a\n");
  ASSERT_EQ(cluster_.Update(kNode, "DELETE { ?s <urn:name> 'Bob' } WHERE { ?s <urn:name> 'Bob' }")
                ->status,
            200);
  const json query = Find("SELECT ?s { ?s <urn:name> \"_\" ; ?p ?o } ORDER BY ?o LIMIT _");
  ASSERT_FALSE(query.is_null()) << Slow();
  EXPECT_EQ(query["outcome"], "ok");
  EXPECT_EQ(query["rows"], 1);
  EXPECT_GT(query["ended"], 0);
  EXPECT_TRUE(query.contains("memory_bytes"));
  EXPECT_NE(query["plan"].get<std::string>().find("<urn:name> \"_\""), std::string::npos) << query;
  const json update = Find("DELETE { ?s <urn:name> \"_\" } WHERE { ?s <urn:name> \"_\" }");
  ASSERT_FALSE(update.is_null()) << Slow();
  EXPECT_EQ(update["rows"], 1);
  for (const char* secret : {"Ada", "Bob"})
    EXPECT_EQ(Slow().dump().find(secret), std::string::npos) << secret;
  cluster_.world().RunFor(SlowQueries::kKeptFor + seconds(1));
  EXPECT_EQ(Slow(), json::array());
}

// Over remote shards a single pattern is streamed, which needs no operators.
TEST_F(SlowQueriesPageTest, SinglePatternHasAPlanWithoutItsLiteral) {
  cluster_.Select(kNode, StrCat("SELECT * { ?s ?p 'Ada ", std::string(500, 'x'), "' }"));
  const json query = Find("SELECT * { ?s ?p \"_\" }");
  ASSERT_FALSE(query.is_null()) << Slow();
  EXPECT_NE(query.value("plan", "").find("?s ?p "), std::string::npos) << query;
  EXPECT_EQ(query.dump().find("Ada"), std::string::npos) << query;
}

TEST_F(SlowQueriesPageTest, SaysHowItEnded) {
  std::string text = "SELECT * {";  // Long enough that somebody looks at the clock.
  for (int i = 0; i < 16; ++i) StrAppend(&text, " ?s", i, " ?p", i, " ?o", i, " .");
  text += " }";
  cluster_.Select(kNode, text, "timeout=1");
  EXPECT_EQ(Find(text)["outcome"], "timeout") << Slow();
}

class QuickQueriesTest : public SlowQueriesPageTest {
 protected:
  QuickQueriesTest() : SlowQueriesPageTest(seconds(1)) {}
};

TEST_F(QuickQueriesTest, AreNotKept) {
  cluster_.Select(kNode, "SELECT * { ?s ?p ?o }");
  EXPECT_EQ(Slow(), json::array());
}

}  // namespace
}  // namespace quadraft::node
