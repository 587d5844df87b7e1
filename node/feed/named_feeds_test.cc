// Named feeds on simulated clusters, with their holds and what an erasure does about them.
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <string>

#include "node/testing/feed_clients.h"
#include "node/testing/variants.h"
#include "store/testing/file_search.h"

namespace quadraft::node {
namespace {

class NamedFeedsTest : public testing::Test {
 protected:
  static constexpr std::string_view kSecret = "a confidential note on patient 17";

  int Ack(std::string_view feed, const std::string& cursor) {
    return clients_.Ask("POST", StrCat("/feeds/", feed, "/ack"), "cursor=" + cursor).status;
  }
  // Reads and acknowledges one page.
  int Consume(std::string_view feed, PatchMirror* mirror) {
    const int status = clients_.Page(StrCat("feed=", feed), mirror).status;
    return status == 200 ? Ack(feed, mirror->id) : status;
  }
  void WriteAndDeleteSecret() {
    clients_.Write(StrCat("INSERT DATA { <urn:patient-seventeen> <urn:note> '", kSecret, "' }"));
    clients_.Write("DELETE WHERE { <urn:patient-seventeen> ?p ?o }");
  }
  void ExpectOnNoDisk(std::string_view text) {
    for (const NodeId id : cluster_.all_nodes()) {
      const auto found = store::SearchFiles(cluster_.process(id).disk(), text).value();
      for (const store::Occurrence& one : found) ADD_FAILURE() << "node " << id << ": " << one;
    }
  }
  double HoldUsed() {
    constexpr std::string_view kName = "\nquadraft_feed_hold_used_ratio ";
    const std::string page = clients_.Ask("GET", "/metrics").body;
    return std::stod(page.substr(page.find(kName) + kName.size()));
  }

  SimCluster cluster_{/*seed=*/1};
  FeedClients clients_{cluster_};
};

TEST_F_IN(kOneShardVariant, NamedFeedsTest, AnUnreadableFeedIsResetAndCanBeDropped) {
  ASSERT_EQ(clients_.Ask("PUT", "/feeds/search").status, 201);
  cluster_.node(cluster_.leader().value())
      ->shards()
      .system()
      .Propose(txn::EncodeRecordChanges({{"feed/search", "damaged"}}), [](const auto&) {});
  cluster_.world().RunFor(seconds(1));
  EXPECT_NE(clients_.Ask("GET", "/feeds/search").body.find("reset"), std::string::npos);
  EXPECT_EQ(clients_.Ask("DELETE", "/feeds/search").status, 204);
  EXPECT_EQ(clients_.Ask("PUT", "/feeds/search").status, 201);
}

TEST_F(NamedFeedsTest, FeedKeepsItsFilterAndItsCursorOnAllNodes) {
  EXPECT_EQ(clients_.Ask("PUT", "/feeds/search", "pred=urn:p").status, 201);
  EXPECT_EQ(clients_.Ask("PUT", "/feeds/search", "pred=%3Curn:p%3E").status, 200);
  EXPECT_EQ(clients_.Ask("PUT", "/feeds/search", "pred=urn:q").status, 409);
  EXPECT_EQ(clients_.Ask("PUT", "/feeds/a%20b").status, 400);
  EXPECT_EQ(clients_.Ask("PUT", "/feeds/other", "colour=red").status, 400);
  const std::string created = clients_.Json("/feeds/search")["cursor"];
  clients_.Write("INSERT DATA { <urn:s> <urn:p> 1 ; <urn:q> 2 }");

  clients_.node = NodeId{2};
  PatchMirror first, again;
  EXPECT_EQ(clients_.Page("feed=search", &first).status, 200);
  EXPECT_EQ(Consume("search", &again), 204);
  EXPECT_EQ(first.quads.size(), 1u);
  EXPECT_EQ(first.quads, again.quads);
  EXPECT_EQ(Ack("search", created), 204);
  EXPECT_EQ(Ack("search", clients_.CursorNow()), 410) << "that cursor is of another filter";
  EXPECT_EQ(Ack("search", "999999999" + created.substr(created.find('-'))), 400);
  EXPECT_EQ(Ack("search", "soon"), 400);
  EXPECT_EQ(Ack("none", created), 404);

  clients_.node = NodeId{3};
  const nlohmann::json feed = clients_.Json("/feeds")["feeds"][0];
  EXPECT_EQ(feed["cursor"], again.id);
  EXPECT_EQ(feed["state"], "held");
  EXPECT_EQ(feed["filter"], nlohmann::json::parse(R"({"pred": ["<urn:p>"]})"));
  FeedListener& listener = clients_.Listen(NodeId{1}, "feed=search");
  EXPECT_EQ(listener.Count("change"), 0);
  EXPECT_EQ(clients_.Ask("DELETE", "/feeds/search").status, 204);
  EXPECT_EQ(clients_.Ask("GET", "/feeds/search").status, 404);
  cluster_.world().RunFor(seconds(11));
  EXPECT_EQ(nlohmann::json::parse(listener.Last("end"))["status"], 404);
}

TEST_F(NamedFeedsTest, LagIsTheAgeOfTheCursorAndNotOfTheAcknowledgement) {
  clients_.Set("feed-hold", "20");
  ASSERT_EQ(clients_.Ask("PUT", "/feeds/slow").status, 201);
  EXPECT_LT(HoldUsed(), 0.05);
  std::vector<std::string> cursors;
  for (int i = 0; i < 3; ++i) {
    clients_.Write(StrCat("INSERT DATA { <urn:s> <urn:p> ", i, " }"));
    cursors.push_back(clients_.CursorNow());
  }
  for (const std::string& cursor : cursors) {
    clients_.Write("INSERT { <urn:s> <urn:p> _:new } WHERE {}");
    EXPECT_EQ(Ack("slow", cursor), 204);
    cluster_.world().RunFor(seconds(4));
  }
  EXPECT_EQ(clients_.Json("/feeds/slow")["lag_seconds"], 12);
  EXPECT_NEAR(HoldUsed(), 0.6, 0.05);
  cluster_.world().RunFor(seconds(9));
  EXPECT_EQ(clients_.Json("/feeds/slow")["state"], "expired");
  EXPECT_EQ(Ack("slow", clients_.CursorNow()), 204);
  EXPECT_EQ(clients_.Json("/feeds/slow")["state"], "held");
  EXPECT_LT(HoldUsed(), 0.05);
}

TEST_F(NamedFeedsTest, ErasureWaitsForTheFeedsThatHaveChanges) {
  for (const std::string_view name : {"prompt", "late"})
    ASSERT_EQ(clients_.Ask("PUT", StrCat("/feeds/", name)).status, 201);
  ASSERT_EQ(clients_.Ask("PUT", "/feeds/quiet", "pred=urn:other").status, 201);
  const std::string quiet_cursor = clients_.Json("/feeds/quiet")["cursor"];
  WriteAndDeleteSecret();
  PatchMirror prompt, late, quiet;
  const auto consume = [&] { EXPECT_EQ(Consume("prompt", &prompt), 204); };
  nlohmann::json report = clients_.Compact("erase=true&blocked-timeout=1", consume);
  EXPECT_EQ(report["state"], "failed");
  EXPECT_NE(report.value("error", "").find("data: late. "), std::string::npos) << report;

  // Updates go on during this erasure, and the feeds miss none of them.
  int written = 0;
  FeedListener& unnamed = clients_.Listen(NodeId{2}, "initial=true");
  EXPECT_EQ(Consume("late", &late), 204);
  report = clients_.Compact("erase=true", [&] {
    clients_.Write(StrCat("INSERT DATA { <urn:s", ++written, "> <urn:p> 1 }"));
    consume();
    if (written < 3) {
      EXPECT_EQ(Consume("late", &late), 204);
    }
  });
  EXPECT_EQ(report["state"], "done") << report;
  ExpectOnNoDisk(kSecret);
  EXPECT_EQ(Consume("late", &late), 204);
  EXPECT_EQ(clients_.Page("feed=quiet&since=" + quiet_cursor, &quiet).status, 200);
  clients_.Settle();
  EXPECT_EQ(late.quads, clients_.Dataset());
  EXPECT_EQ(prompt.quads, late.quads);
  EXPECT_EQ(unnamed.mirror(), late.quads);
}

TEST_F(NamedFeedsTest, RefusalForASagaNamesTheFeedsToo) {
  clients_.Set("saga-allow", "http://127.0.0.1:9/");
  const std::string steps = R"({"steps": [{"name": "call", "timeout": 600,
                                           "do": {"post": "http://127.0.0.1:9/never"}}]})";
  ASSERT_EQ(clients_.Ask("PUT", "/sagas/slow", "", steps).status, 201);
  ASSERT_EQ(clients_.Ask("PUT", "/sagas/slow/1", "", "{}").status, 201);
  ASSERT_EQ(clients_.Ask("PUT", "/feeds/late").status, 201);
  WriteAndDeleteSecret();
  const std::string error = clients_.Compact("erase=true&blocked-timeout=1").value("error", "");
  EXPECT_NE(error.find("saga"), std::string::npos) << error;
  EXPECT_NE(error.find("data: late. "), std::string::npos) << error;
}

TEST_F(NamedFeedsTest, ForcedErasureLeavesTheTextInNoFeed) {
  const std::string before = clients_.CursorNow();
  ASSERT_EQ(clients_.Ask("PUT", "/feeds/late", "subj=urn:patient-seventeen").status, 201);
  const std::string created = clients_.Json("/feeds/late")["cursor"];
  WriteAndDeleteSecret();
  EXPECT_EQ(clients_.Ask("POST", "/compact", "force=true").status, 400);
  const nlohmann::json report = clients_.Compact("erase=true&force=true");
  ASSERT_EQ(report["state"], "done") << report;
  ExpectOnNoDisk(kSecret);
  ExpectOnNoDisk("patient-seventeen");
  const nlohmann::json feed = clients_.Json("/feeds/late");
  EXPECT_EQ(feed["state"], "reset");
  EXPECT_EQ(feed["filter"], nlohmann::json::parse(R"({"subj": [null]})"));
  PatchMirror mirror;
  EXPECT_EQ(Consume("late", &mirror), 410);
  EXPECT_EQ(Ack("late", created), 410);
  const http::Response gone = clients_.Page("since=" + before, &mirror);
  EXPECT_EQ(gone.status, 410);
  EXPECT_NE(gone.body.find("start again with initial=true"), std::string::npos) << gone.body;
  EXPECT_EQ(clients_.Ask("PUT", "/feeds/new", "since=" + before).status, 410);

  // The feed starts again, and its redacted filter matches as before.
  ASSERT_EQ(clients_.Page("feed=late&initial=true", &mirror).status, 200);
  EXPECT_EQ(Ack("late", mirror.id), 204);
  clients_.Write("INSERT DATA { <urn:patient-seventeen> <urn:p> 'back' . <urn:other> <urn:p> 1 }");
  EXPECT_EQ(Consume("late", &mirror), 204);
  EXPECT_EQ(mirror.quads, std::set<std::string>{"<urn:patient-seventeen> <urn:p> \"back\" ."});
}

TEST_F(NamedFeedsTest, ErasureDropsWhatASlowConsumerHasNotTaken) {
  FeedListener& current = clients_.Listen(NodeId{1}, "");
  const std::string before = current.last_id;
  current.Pause(true);
  // The secret lies behind more bytes than the network holds.
  clients_.Write(LargeInsert("x", 3) +
                 StrCat("; INSERT DATA { <urn:s> <urn:note> '", kSecret, "' }"));
  clients_.Write("DROP ALL");
  FeedListener& behind = clients_.NewListener("/changes", "since=" + before);
  behind.Connect(NodeId{2});
  behind.Pause(true);
  clients_.Settle();
  const nlohmann::json report = clients_.Compact("erase=true&blocked-timeout=5");
  ASSERT_EQ(report["state"], "done") << report;
  ExpectOnNoDisk(kSecret);
  for (FeedListener* const listener : {&current, &behind}) {
    listener->Pause(false);
    clients_.Settle();
    EXPECT_TRUE(listener->ended && !listener->whole);
    EXPECT_EQ(listener->Count("change"), 0);
    listener->Connect(NodeId{3});
    clients_.Settle();
    EXPECT_EQ(listener->Count("reset"), 1);
  }
}

TEST(NamedFeedsRightsTest, OnlyTheOwnerUsesAFeedAndAdminsMayDropIt) {
  SimCluster cluster(/*seed=*/1, 3, {}, 0, FeedClients::WithLogins);
  FeedClients clients(cluster, /*logins=*/true);
  const std::string admin = clients.token, ann = clients.NewReader("ann", "urn:g");
  const std::string bob = clients.NewReader("bob", "urn:g");
  const std::string ops = clients.NewToken("ops", R"({"role":"operator"})");
  clients.token = ann;
  ASSERT_EQ(clients.Ask("PUT", "/feeds/own", "pred=urn:p").status, 201);
  const std::string cursor = clients.Json("/feeds/own")["cursor"];
  clients.token = bob;
  EXPECT_EQ(clients.Json("/feeds")["feeds"].size(), 0u);
  EXPECT_EQ(clients.Ask("GET", "/feeds/own").status, 404);
  EXPECT_EQ(clients.Ask("GET", "/changes", "feed=own").status, 404);
  EXPECT_EQ(clients.Ask("POST", "/feeds/own/ack", "", cursor).status, 404);
  EXPECT_EQ(clients.Ask("PUT", "/feeds/own", "pred=urn:p").status, 409);
  EXPECT_EQ(clients.Ask("DELETE", "/feeds/own").status, 404);

  // A token without a user is another owner than the user of the same name.
  clients.token = admin;
  ASSERT_EQ(clients.Ask("PUT", "/users/namesake", "", R"({"role":"reader"})").status, 201);
  const std::string of_user = clients.NewToken("key", R"({"role":"reader","user":"namesake"})");
  const std::string of_nobody = clients.NewToken("namesake", R"({"role":"reader"})");
  const std::string blind = clients.NewToken("blind", R"({"role":"none","user":"namesake"})");
  clients.token = of_user;
  ASSERT_EQ(clients.Ask("PUT", "/feeds/shared").status, 201);
  EXPECT_TRUE(clients.Json("/feeds/shared").contains("filter"));
  clients.token = blind;
  EXPECT_FALSE(clients.Json("/feeds/shared").contains("filter"));
  clients.token = of_nobody;
  EXPECT_EQ(clients.Ask("DELETE", "/feeds/shared").status, 404);
  clients.token = of_user;
  EXPECT_EQ(clients.Ask("DELETE", "/feeds/shared").status, 204);

  // A change that the owner may not read does not hold up an erasure.
  clients.token = admin;
  clients.Write("INSERT DATA { GRAPH <urn:h> { <urn:s> <urn:p> 1 } }");
  EXPECT_EQ(clients.Compact("erase=true&blocked-timeout=2")["state"], "done");
  clients.Grant("ann", "allow read graph urn:h");
  clients.token = ann;
  PatchMirror mirror;
  EXPECT_EQ(clients.Page("feed=own", &mirror).status, 410);
  EXPECT_EQ(clients.Page("feed=own&initial=true", &mirror).status, 200);
  EXPECT_EQ(clients.Ask("POST", "/feeds/own/ack", "", mirror.id + "\n").status, 204);
  EXPECT_EQ(clients.Page("feed=own", &mirror).status, 200);
  EXPECT_EQ(mirror.quads.size(), 1u);

  clients.token = ops;
  EXPECT_EQ(clients.Ask("PUT", "/feeds/more").status, 403);
  const nlohmann::json seen = clients.Json("/feeds")["feeds"][0];
  EXPECT_EQ(seen["owner"], "ann");
  EXPECT_FALSE(seen.contains("filter"));
  EXPECT_EQ(clients.Ask("DELETE", "/feeds/own").status, 403);
  clients.token = admin;
  EXPECT_EQ(clients.Ask("DELETE", "/feeds/own").status, 204);
}

TEST_IN(kOneShardVariant, NamedFeedsIdTest, TheFirstErasureOfAClusterWithoutAnIdWaitsToo) {
  SimCluster cluster(/*seed=*/1, 1);
  FeedClients clients(cluster);
  clients.node = NodeId{1};
  sim::World& world = cluster.world();
  world.RunFor(seconds(2));
  const NodeId leader = cluster.leader().value();
  world.Schedule(Duration(0), sim::EventKind::kPost, world.index_of(leader), 0, [&] {
    cluster.node(leader)->shards().system().Propose(
        txn::EncodeRecordChanges({{std::string(kClusterRecord), std::nullopt}}),
        [](const auto&) {});
  });
  world.RunFor(seconds(1));
  ASSERT_EQ(clients.Ask("PUT", "/feeds/late").status, 201);
  clients.Write("INSERT DATA { <urn:s> <urn:p> 1 }");
  ASSERT_EQ(clients.Ask("POST", "/erasures", "", "subject=urn:s").status, 200);
  const nlohmann::json report = clients.Compact("erase=true&blocked-timeout=1");
  EXPECT_NE(report.value("error", "").find("data: late. "), std::string::npos) << report;
}

TEST_IN(kOneShardVariant, NamedFeedsWitnessTest, ErasureThatAWitnessCoordinatesWaitsToo) {
  static constexpr NodeId kWitness{4};
  SimCluster cluster(/*seed=*/1, 3, {}, 1,
                     [](NodeId id, NodeOptions* options) { options->witness = id == kWitness; });
  FeedClients clients(cluster);
  clients.node = cluster.leader().value();
  const http::Response added = clients.Ask("POST", "/members", "witness=4@node4:7000");
  ASSERT_EQ(added.status, 200) << added.body;
  cluster.world().RunFor(seconds(2));
  ASSERT_EQ(clients.Ask("PUT", "/feeds/late").status, 201);
  clients.Write("INSERT DATA { <urn:s> <urn:p> 1 }");
  clients.node = kWitness;
  EXPECT_EQ(clients.Ask("GET", "/changes").status, 503);
  const nlohmann::json report = clients.Compact("erase=true&blocked-timeout=1");
  EXPECT_NE(report.value("error", "").find("data: late. "), std::string::npos) << report;
  EXPECT_EQ(clients.Compact("erase=true&force=true")["state"], "done");
}

}  // namespace
}  // namespace quadraft::node
