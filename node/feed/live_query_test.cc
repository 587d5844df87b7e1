// Live queries on simulated clusters, and the events between two answers.
#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "node/feed/live_answer.h"
#include "node/testing/feed_clients.h"

namespace quadraft::node {
namespace {

class LiveQueryTest : public testing::Test {
 protected:
  using Rows = std::vector<std::string>;
  static constexpr NodeId kOne{1};

  void Change(std::string update) {
    clients_.Write(std::move(update));
    clients_.Settle();
  }
  static Rows Sorted(Rows rows) {
    std::ranges::sort(rows);
    return rows;
  }

  SimCluster cluster_{/*seed=*/1};
  FeedClients clients_{cluster_};
};

TEST_F(LiveQueryTest, ClientHasTheAnswerAfterEachEvent) {
  Change("INSERT DATA { <urn:a> <urn:knows> <urn:b> . <urn:b> <urn:name> 'Bo' }");
  FeedListener& live = clients_.Live(kOne, "SELECT ?n { <urn:a> <urn:knows> [ <urn:name> ?n ] }");
  EXPECT_EQ(LiveRows(live), Rows{"Bo"});
  Change("INSERT DATA { <urn:a> <urn:knows> <urn:c>, <urn:d> . <urn:e> <urn:name> 'Ed' }");
  EXPECT_EQ(live.events.size(), 1u) << "the answer has not changed";
  Change("INSERT DATA { <urn:c> <urn:name> 'Bo' . <urn:d> <urn:name> 'Di' }");
  EXPECT_EQ(Sorted(LiveRows(live)), (Rows{"Bo", "Bo", "Di"}));
  const uint64_t at = clients_.Write("DELETE WHERE { <urn:b> ?p ?o }");
  clients_.Settle();
  EXPECT_EQ(Sorted(LiveRows(live)), (Rows{"Bo", "Di"}));
  EXPECT_GE(nlohmann::json::parse(live.Last("delta"))["timestamp"], at);
  EXPECT_EQ(live.Count("delta"), 2);
  cluster_.world().RunFor(seconds(10));
  EXPECT_EQ(live.Count("progress"), 1);
}

TEST_F(LiveQueryTest, OrderedAnswerKeepsItsOrder) {
  FeedListener& top = clients_.Live(kOne, "SELECT ?s { ?s <urn:n> ?n } ORDER BY DESC(?n) LIMIT 3");
  Change("INSERT DATA { <urn:a> <urn:n> 10 . <urn:b> <urn:n> 30 . <urn:c> <urn:n> 20 }");
  Change("INSERT DATA { <urn:d> <urn:n> 25 }");
  EXPECT_EQ(LiveRows(top), (Rows{"urn:b", "urn:d", "urn:c"}));
  EXPECT_EQ(top.Count("rows"), 1);
  Change("DELETE DATA { <urn:c> <urn:n> 20 } ; INSERT DATA { <urn:c> <urn:n> 40 }");
  EXPECT_EQ(LiveRows(top), (Rows{"urn:c", "urn:b", "urn:d"}));
}

TEST_F(LiveQueryTest, UnrelatedChangesRunNoQuery) {
  clients_.Live(kOne, "SELECT (COUNT(*) AS ?n) { ?s <urn:p> ?o }");
  Change("INSERT DATA { <urn:s> <urn:q> 1 . GRAPH <urn:g> { <urn:s> <urn:p> 1 } }");
  EXPECT_NE(clients_.Ask("GET", "/metrics").body.find("\nquadraft_feed_live_runs_total 1\n"),
            std::string::npos);
}

TEST_F(LiveQueryTest, QueriesThatCannotBeFollowedAreRefused) {
  for (const std::string_view query :
       {"ASK { ?s ?p ?o }", "SELECT (NOW() AS ?t) {}", "SELECT * { ?s ?p ?o } ORDER BY RAND()",
        "SELECT * { FILTER EXISTS { BIND(STR(UUID()) AS ?u) } }",
        "SELECT * { SERVICE <http://127.0.0.1:1/> { ?s ?p ?o } }",
        "SELECT * { GRAPH <urn:quadraft:system> { ?s ?p ?o } }"}) {
    EXPECT_EQ(clients_.Live(kOne, query).status, 400) << query;
  }
  FeedListener& grows = clients_.Live(kOne, "SELECT ?s { <urn:s> <urn:p> ?a, ?b }");
  std::string objects = "0";
  for (int i = 1; i < 101; ++i) StrAppend(&objects, ", ", i);
  Change(StrCat("INSERT DATA { <urn:s> <urn:p> ", objects, " }"));
  EXPECT_EQ(nlohmann::json::parse(grows.Last("end"))["status"], 422);
  grows.Connect(kOne);
  EXPECT_EQ(grows.status, 422);
}

TEST(LiveQueryRightsTest, AnswerFollowsTheRights) {
  SimCluster cluster(/*seed=*/1, 3, {}, 0, FeedClients::WithLogins);
  FeedClients clients(cluster, /*logins=*/true);
  clients.Write(
      "INSERT DATA { GRAPH <urn:g> { <urn:s> <urn:p> 1 } GRAPH <urn:h> { <urn:s> <urn:p> 2 } }");
  FeedListener& live = clients.Live(NodeId{1}, "SELECT ?o { GRAPH ?g { ?s ?p ?o } } ORDER BY ?o",
                                    clients.NewReader("ann", "urn:g"));
  EXPECT_EQ(LiveRows(live), std::vector<std::string>{"1"});
  clients.Grant("ann", "allow read graph urn:h");
  clients.Grant("ann", "deny read graph urn:g");
  clients.Settle();
  EXPECT_EQ(LiveRows(live), std::vector<std::string>{"2"});
  ASSERT_EQ(clients.Ask("DELETE", "/tokens/ann").status, 204);
  clients.Settle();
  EXPECT_EQ(nlohmann::json::parse(live.Last("end"))["status"], 401);
}

TEST(LiveEventTest, DeltaCountsEqualRowsAndIgnoresOrderWithoutOrderBy) {
  const LiveAnswer before{.head = "{}", .rows = {"1", "1", "2"}};
  EXPECT_EQ(LiveEvent(&before, {.head = "{}", .rows = {"2", "1", "1"}}, Timestamp(7)), "");
  EXPECT_EQ(LiveEvent(&before, {.head = "{}", .rows = {"2", "1", "2"}}, Timestamp(7)),
            "event: delta\ndata: {\"timestamp\": 7, \"removed\": [1], \"added\": [2]}\n\n");
}

}  // namespace
}  // namespace quadraft::node
