// Grants with a purpose or an end, in a cluster.
#include <gtest/gtest.h>

#include "node/testing/compliance_bed.h"
#include "node/testing/feed_clients.h"
#include "node/testing/saga_bed.h"
#include "node/testing/variants.h"

namespace quadraft::node {
namespace {

constexpr char kInsertIntoA[] = "INSERT DATA { GRAPH <urn:a> { <urn:n> <urn:p> 3 } }";

TEST(LimitedGrantsTest, AGrantCountsOnlyForItsPurposeOnEveryNode) {
  ComplianceBed bed;
  const http::Headers alice = bed.AddUser("alice", "none");
  bed.Grant("alice", "allow read,insert for billing graph urn:a");
  bed.Grant("alice", "allow read for research graph urn:b");
  for (const NodeId node : bed.cluster.all_nodes()) {
    bed.node = node;
    EXPECT_EQ(bed.Graphs(For("billing", alice)), "urn:a");
    EXPECT_EQ(bed.Graphs(For("research", alice)), "urn:b");
    EXPECT_EQ(bed.Graphs(For("Billing", alice)), "403");
    EXPECT_EQ(bed.Graphs(alice), "403");
    EXPECT_EQ(bed.Update(For("billing", alice), kInsertIntoA), 200);
    EXPECT_EQ(bed.Update(For("research", alice), kInsertIntoA), 403);
  }
  EXPECT_NE(bed.Ask(alice, "GET", "/store?graph=urn:a").body.find("purpose: billing research"),
            std::string::npos);
  EXPECT_EQ(bed.WhoAmI(alice)["purposes"], nlohmann::json({"billing", "research"}));
  EXPECT_EQ(bed.Graphs(For("two words", alice)), "400");
  EXPECT_EQ(bed.Graphs(For("billing", For("research", alice))), "400");

  bed.Grant("alice", "deny read graph urn:a");
  EXPECT_EQ(bed.Graphs(For("billing", alice)), "");
  const auto status_of = [&](std::string grant) {
    return bed.Ask(bed.root, "POST", "/users/alice/grants", std::move(grant)).status;
  };
  EXPECT_EQ(status_of("deny read for billing graph urn:a"), 400);
  EXPECT_EQ(status_of(StrCat("allow read until ", bed.In(0), " graph urn:a")), 400);
}

TEST(LimitedGrantsTest, TheNextLeaderLogsTheEndsUnlessTheyAreExtended) {
  ComplianceBed bed;
  const http::Headers alice = bed.AddUser("alice", "reader"), bob = bed.AddUser("bob", "none");
  bed.Grant("alice", StrCat("deny read until ", bed.In(3), " graph urn:a"));
  bed.Grant("bob", StrCat("allow read until ", bed.In(3), " graph urn:a"));
  bed.Grant("bob", StrCat("allow read until ", bed.In(3), " graph urn:b"));
  const std::string extended = StrCat("allow read until ", bed.In(3600), " graph urn:b");
  bed.Grant("bob", extended);
  EXPECT_EQ(bed.Graphs(alice), "urn:b");
  EXPECT_EQ(bed.Graphs(bob), "urn:a urn:b");

  const NodeId leader = *bed.cluster.leader();
  bed.node = bed.cluster.follower();
  bed.cluster.process(leader).Crash();
  bed.cluster.world().RunFor(seconds(6));
  EXPECT_EQ(bed.Graphs(alice), "urn:a urn:b");
  EXPECT_EQ(bed.Graphs(bob), "urn:b");
  EXPECT_EQ(bed.Must("GET", "/users")[1]["grants"], nlohmann::json::array({extended}));
  EXPECT_NE(bed.Report("urn:a")["events"].dump().find("END /users/bob/grants: allow read until"),
            std::string::npos);
  // A revocation need not repeat the end.
  bed.Must("DELETE", "/users/bob/grants?grant=allow%20read%20graph%20urn:b");
  EXPECT_EQ(bed.Graphs(bob), "403");
}

TEST(LimitedGrantsTest, ANodeThatIsCutOffEndsAGrantByItsOwnClock) {
  ComplianceBed bed;
  const http::Headers alice = bed.AddUser("alice", "none");
  bed.node = bed.cluster.follower_with_shards();
  bed.Grant("alice", "allow read graph urn:b");
  bed.Grant("alice", StrCat("allow read until ", bed.In(4), " graph urn:a"));
  bed.cluster.world().RunFor(seconds(1));
  EXPECT_EQ(bed.Graphs(alice, "consistency=local"), "urn:a urn:b");
  bed.cluster.Isolate(bed.node);
  bed.cluster.world().RunFor(seconds(4));
  EXPECT_EQ(bed.Graphs(alice, "consistency=local"), "urn:b");
}

TEST(LimitedGrantsTest, AManagerPassesOnNoMoreThanItsOwnLimits) {
  ComplianceBed bed;
  const http::Headers alice = bed.AddUser("alice", "none");
  const std::string end = bed.In(100);
  bed.Grant("alice", StrCat("allow manage for billing until ", end, " graph urn:a"));
  const auto give = [&](std::string_view limits) {
    return bed
        .Ask(For("billing", alice), "POST", "/users/alice/grants",
             StrCat("allow read ", limits, " graph urn:a"))
        .status;
  };
  EXPECT_EQ(give("for billing"), 403);
  EXPECT_EQ(give("until " + end), 403);
  EXPECT_EQ(give("for research until " + end), 403);
  EXPECT_EQ(give("for billing until " + bed.In(200)), 403);
  EXPECT_EQ(give("for billing until " + end), 200);
}

TEST(LimitedGrantsTest, TheEndReachesOpenFeedsTransactionsAndSagas) {
  ComplianceBed bed(SagaBed::AllowShop);
  const http::Headers alice = For("billing", bed.AddUser("alice", "none"));
  SagaBed sagas(&bed.cluster);
  sagas.headers = bed.root;
  const std::vector<std::string> steps = {SagaBed::MarkStep("a"),
                                          SagaBed::CallStep("b", R"("after": ["a"])"),
                                          SagaBed::MarkStep("c", R"("after": ["b"])")};
  ASSERT_EQ(sagas.Define("order", steps), 201);
  bed.Grant("alice", "allow insert graph urn:other");
  bed.Grant("alice", StrCat("allow read,insert for billing until ", bed.In(5), " dataset"));
  sagas.headers = alice;
  sagas.answers["/b"] = SagaBed::kHold;
  ASSERT_EQ(sagas.Start("order/1"), 201);
  sagas.AwaitCalls(1);

  http::Request changes{.method = "GET", .path = "/changes", .query = "initial=true&graph=urn:a"};
  changes.headers = alice;
  changes.headers.emplace_back("accept", "text/event-stream");
  FeedListener feed(bed.cluster.world(), NodeId{900}, changes);
  feed.Connect(NodeId{2});
  ASSERT_EQ(feed.status, 200);
  const std::string id =
      nlohmann::json::parse(bed.Ask(alice, "POST", "/transactions").body)["transaction"];
  http::Headers inside = alice;
  inside.emplace_back("quadraft-transaction", id);
  bed.node = NodeId{3};  // It relays the requests to the transaction's node.
  EXPECT_EQ(bed.Graphs(inside), "urn:a urn:b");
  EXPECT_EQ(bed.Update(inside, kInsertIntoA) / 100, 2);

  bed.cluster.world().RunFor(seconds(6));
  EXPECT_TRUE(feed.ended);
  EXPECT_EQ(feed.Count("change"), 1);
  EXPECT_EQ(feed.Count("reset"), 1);
  EXPECT_EQ(bed.Ask(alice, "POST", StrCat("/transactions/", id, "/commit")).status, 403);
  EXPECT_EQ(bed.Select(bed.root, "SELECT ?o { GRAPH <urn:a> { ?s ?p ?o } }"), "1");
  sagas.Release(200);
  bed.cluster.world().RunFor(seconds(2));
  sagas.headers = bed.root;
  EXPECT_EQ(sagas.Marks("did-a"), 1);
  EXPECT_EQ(sagas.Marks("did-c"), 0);
  EXPECT_NE(ComplianceBed::UsesIn(bed.Report("default")).find("alice billing changed 1\n"),
            std::string::npos);
}

TEST_IN(kOneShardVariant, LimitedGrantsUpgradeTest, NothingNewIsStoredBeforeItIsFinalized) {
  uint32_t program = kFormatsWithApplications - 1;
  ComplianceBed bed([&program](NodeId, NodeOptions* options) {
    options->replica.wire_version = program;
    options->formats_before_upgrade = kFormatsWithApplications - 1;
  });
  const http::Headers alice = bed.AddUser("alice", "writer");
  const std::string limited = "allow read for billing dataset";
  const http::Response refused = bed.Ask(bed.root, "POST", "/users/alice/grants", limited);
  EXPECT_EQ(refused.status, 412);
  EXPECT_NE(refused.body.find("quadraft upgrade finalize"), std::string::npos);
  EXPECT_EQ(bed.Update(For("billing", alice), kInsertIntoA), 200);
  const http::Headers browser = bed.LogInBrowser("root");
  EXPECT_FALSE(bed.WhoAmI(browser).contains("session"));
  EXPECT_EQ(bed.Ask(bed.root, "GET", "/logins").status, 412);

  bed.cluster.world().RunFor(seconds(1));
  program = replica::kWireVersion;
  for (const NodeId node : bed.cluster.all_nodes()) {
    bed.cluster.process(node).Crash();
    bed.cluster.process(node).Start();
    bed.cluster.world().RunFor(seconds(2));
  }
  bed.Must("POST", "/upgrade");
  bed.Grant("alice", limited);
  EXPECT_EQ(bed.Graphs(browser), "urn:a urn:b");
  EXPECT_NE(ComplianceBed::UsesIn(bed.Report("urn:a")).find("alice billing changed 1\n"),
            std::string::npos);
}

}  // namespace
}  // namespace quadraft::node
