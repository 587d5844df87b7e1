// GET /changes on simulated clusters, as pages and as event streams.
#include <gtest/gtest.h>

#include <algorithm>
#include <set>
#include <string>
#include <utility>

#include "node/testing/elastic_cluster.h"
#include "node/testing/feed_clients.h"
#include "node/testing/variants.h"
#include "store/testing/file_search.h"

namespace quadraft::node {
namespace {

class ChangesFeedTest : public testing::Test {
 protected:
  using Quads = std::set<std::string>;
  static constexpr NodeId kOne{1}, kTwo{2}, kThree{3};

  static std::string Insert(int number) {
    return StrCat("INSERT DATA { <urn:a", number, "> <urn:p> 'a' . <urn:b", number,
                  "> <urn:p> 'b' . GRAPH <urn:g> { <urn:c", number, "> <urn:q> _:c } }");
  }
  uint64_t Metric(std::string_view name) {
    const std::string page = clients_.Ask("GET", "/metrics").body;
    const size_t at = page.find(StrCat("\n", name, " "));
    EXPECT_NE(at, std::string::npos) << name;
    return std::stoull(page.substr(at + name.size() + 2));
  }

  SimCluster cluster_{/*seed=*/1};
  FeedClients clients_{cluster_};
};

TEST_F(ChangesFeedTest, PageHasEachUpdateAsOneTransaction) {
  const std::string before = clients_.CursorNow();
  clients_.Write("INSERT DATA { <urn:s> <urn:p> 'one' }");
  clients_.Write("DELETE DATA { <urn:s> <urn:p> 'one' }");
  PatchMirror mirror;
  const http::Response page = clients_.Page("since=" + before, &mirror);
  EXPECT_EQ(page.body, StrCat("H id <urn:quadraft:cursor:", mirror.id, "> .\n",
                              "H prev <urn:quadraft:cursor:", before, "> .\n",
                              "TX .\nA <urn:s> <urn:p> \"one\" .\nTC .\n",
                              "TX .\nD <urn:s> <urn:p> \"one\" .\nTC .\n"));
  EXPECT_EQ(http::Find(page.headers, "content-type"), "application/rdf-patch");
  EXPECT_EQ(http::Find(page.headers, "quadraft-cursor"), mirror.id);
  clients_.node = kTwo;
  EXPECT_EQ(clients_.Page("since=" + mirror.id, &mirror).status, 200);
  EXPECT_EQ(mirror.changes, 2);
}

TEST_F(ChangesFeedTest, LimitedPagesAddUpToTheDataset) {
  clients_.Write(Insert(0));
  PatchMirror mirror;
  ASSERT_EQ(clients_.Page("initial=true", &mirror).status, 200);
  EXPECT_EQ(mirror.prev, "");
  EXPECT_EQ(mirror.quads, clients_.Dataset());
  for (int i = 1; i <= 5; ++i) clients_.Write(Insert(i));
  for (int i = 1; i <= 5; ++i) {
    const http::Response page = clients_.Page("limit=1&since=" + mirror.id, &mirror);
    EXPECT_EQ(mirror.changes, 1 + i);
    EXPECT_TRUE(i == 5 || http::Find(page.headers, "quadraft-more") == "true");
  }
  EXPECT_EQ(mirror.quads, clients_.Dataset());
  EXPECT_EQ(mirror.surprises, 0);
}

TEST_F(ChangesFeedTest, PageMayBeginAtTheTimestampOfAnUpdate) {
  const uint64_t first = clients_.Write(Insert(1));
  clients_.Write(Insert(2));
  PatchMirror mirror;
  EXPECT_EQ(clients_.Page(StrCat("pred=urn:p&obj=%22a%22&since=", first), &mirror).status, 200);
  EXPECT_EQ(mirror.quads, Quads{"<urn:a2> <urn:p> \"a\" ."});
}

TEST_F(ChangesFeedTest, PageWaitsForItsFirstChange) {
  const std::string query = "graph=urn:g&wait=5&since=" + clients_.CursorNow("graph=urn:g");
  std::string body;
  cluster_.Send(kOne, {.method = "GET", .path = "/changes", .query = query},
                [&](StatusOr<http::Response> page) { body = page.value().body; });
  clients_.Write("INSERT DATA { <urn:s> <urn:p> 'elsewhere' }");
  clients_.Settle();
  EXPECT_EQ(body, "");
  clients_.Write(Insert(1));
  clients_.Settle();
  PatchMirror mirror;
  mirror.Apply(body);
  EXPECT_EQ(mirror.quads.size(), 1u);

  const Duration began = cluster_.world().now();
  EXPECT_EQ(clients_.Page("graph=urn:g&wait=2&since=" + mirror.id, &mirror).status, 200);
  EXPECT_GE(cluster_.world().now() - began, seconds(2));
  EXPECT_EQ(mirror.changes, 1);
}

TEST_F(ChangesFeedTest, BadRequestsAreRefused) {
  const std::string now = clients_.CursorNow();
  const std::string future = "999999999" + now.substr(now.find('-'));
  for (const std::string& query : std::vector<std::string>{
           "since=yesterday", "since=7-abc", "since=" + future, "since=now&initial=true",
           "since=now&since=now", "wait=301", "limit=0", "pred=_:p", "subj=%22text%22", "graph=g",
           "obj=%22open", "feed=f&pred=urn:p", "colour=red"}) {
    EXPECT_EQ(clients_.Ask("GET", "/changes", query).status, 400) << query;
  }
  EXPECT_EQ(clients_.Ask("GET", "/changes", "feed=none").status, 404);
  EXPECT_EQ(clients_.Ask("GET", "/changes", "since=1-0123456789abcdef").status, 410);
  EXPECT_EQ(clients_.Ask("GET", "/changes", "pred=urn:p&since=" + now).status, 410);
  const http::Request csv{.method = "GET", .path = "/changes", .headers = {{"accept", "text/csv"}}};
  EXPECT_EQ(cluster_.Call(kOne, csv)->status, 406);
  EXPECT_EQ(clients_.Listen(kOne, "wait=1").status, 400);
}

TEST_F(ChangesFeedTest, StreamMirrorsTheDatasetAndResumesOnAnyNode) {
  clients_.Write(Insert(0));
  FeedListener& all = clients_.Listen(kOne, "initial=true");
  FeedListener& some = clients_.Listen(kOne, "subj=urn:a1&subj=%3Curn:b2%3E&graph=default");
  for (int i = 1; i <= 3; ++i) clients_.Write(Insert(i));
  clients_.Settle();
  EXPECT_EQ(all.mirror(), clients_.Dataset());
  EXPECT_EQ(all.Count("change"), 4);
  EXPECT_EQ(some.mirror(), (Quads{"<urn:a1> <urn:p> \"a\" .", "<urn:b2> <urn:p> \"b\" ."}));
  EXPECT_EQ(some.Count("change"), 2);

  const std::string resumed_at = all.last_id;
  EXPECT_EQ(resumed_at, all.copy.id);
  all.Disconnect();
  clients_.Write("DROP GRAPH <urn:g>");
  all.Connect(kThree);
  clients_.Settle();
  EXPECT_EQ(all.copy.prev, resumed_at);
  EXPECT_EQ(all.mirror(), clients_.Dataset());
  EXPECT_EQ(all.copy.surprises, 0);
}

TEST_F(ChangesFeedTest, QuietStreamGetsProgressAndOutlivesTheServersTimeouts) {
  FeedListener& quiet = clients_.Listen(kOne, "pred=urn:never");
  const Timestamp first = Cursor::Parse(quiet.last_id).value().at;
  const uint64_t written = clients_.Write(Insert(1));
  cluster_.world().RunFor(seconds(85));
  EXPECT_FALSE(quiet.ended);
  EXPECT_EQ(quiet.Count("change"), 0);
  EXPECT_EQ(quiet.Count("progress"), 9);
  EXPECT_LT(first.value(), written);
  EXPECT_GE(Cursor::Parse(quiet.last_id).value().at.value(), written);
}

TEST_F(ChangesFeedTest, ConsumersShareRoundsAndNoneRunsWithoutThem) {
  EXPECT_EQ(Metric("quadraft_feed_rounds_total"), 0u);
  std::vector<FeedListener*> listeners(5);
  for (FeedListener*& listener : listeners) listener = &clients_.Listen(kOne, "");
  clients_.Write(Insert(0));
  clients_.Settle();
  const uint64_t own_reads = Metric("quadraft_feed_own_reads_total");
  for (int i = 1; i <= 5; ++i) clients_.Write(Insert(i));
  clients_.Settle();
  EXPECT_EQ(Metric("quadraft_feed_own_reads_total"), own_reads);
  EXPECT_EQ(Metric("quadraft_feed_consumers"), 5u);
  for (FeedListener* const listener : listeners) {
    EXPECT_EQ(listener->mirror(), clients_.Dataset());
    listener->Disconnect();
  }
  cluster_.world().RunFor(seconds(25));
  EXPECT_EQ(Metric("quadraft_feed_consumers"), 0u);
  const uint64_t rounds = Metric("quadraft_feed_rounds_total");
  clients_.Write(Insert(6));
  cluster_.world().RunFor(seconds(11));
  EXPECT_EQ(Metric("quadraft_feed_rounds_total"), rounds);
}

TEST_F(ChangesFeedTest, SlowConsumerGetsLargeChangesInPartsAndDelaysNoOther) {
  FeedListener& slow = clients_.Listen(kOne, "");
  FeedListener& fast = clients_.Listen(kOne, "pred=urn:p");
  slow.Pause(true);
  for (const std::string_view name : {"x", "y"}) clients_.Write(LargeInsert(name, 2));
  clients_.Settle();
  clients_.Write(Insert(1));
  clients_.Settle();
  EXPECT_EQ(fast.mirror().size(), 2u);
  EXPECT_LE(Metric("quadraft_feed_changes_total"), 2u) << "the node buffers for the slow consumer";
  slow.Pause(false);
  cluster_.world().RunFor(seconds(2));
  EXPECT_TRUE(slow.mirror() == clients_.Dataset());
  EXPECT_EQ(slow.Count("change"), 3);
  EXPECT_EQ(slow.Count("part"), 4);
  for (const http::ServerEvent& event : slow.events) EXPECT_LE(event.data.size(), 1u << 20);
}

TEST_F(ChangesFeedTest, StreamGetsResetForACursorThatIsGone) {
  clients_.Write(Insert(1));
  FeedListener& listener = clients_.NewListener("/changes", "initial=true");
  listener.last_id = "1-0123456789abcdef";
  listener.Connect(kOne);
  clients_.Settle();
  EXPECT_EQ(listener.status, 200);
  EXPECT_EQ(nlohmann::json::parse(listener.Last("reset"))["status"], 410);
  EXPECT_TRUE(listener.whole);
  listener.Connect(kOne);
  clients_.Settle();
  EXPECT_EQ(listener.mirror(), clients_.Dataset());
}

TEST_F(ChangesFeedTest, StreamEndsOnANodeThatDrainsStopsOrIsCutOff) {
  FeedListener& listener = clients_.Listen(kTwo, "");
  const auto expect_end = [&](std::string_view reason) {
    EXPECT_TRUE(cluster_.world().RunUntilTrue([&] { return listener.ended; }, seconds(20)));
    EXPECT_TRUE(listener.whole);
    EXPECT_NE(listener.Last("end").find(reason), std::string::npos) << listener.Last("end");
  };
  ASSERT_EQ(cluster_.Call(kTwo, {.method = "POST", .path = "/drain"})->status, 200);
  expect_end("drained");
  listener.Connect(kThree);
  cluster_.Isolate(kThree);
  expect_end("no fresh timestamp");
  // A browser would give up after a status other than 200.
  listener.Connect(kThree);
  EXPECT_EQ(listener.status, 200);
  expect_end("cannot catch up");
  cluster_.Reconnect(kThree);
  cluster_.world().RunFor(seconds(3));

  listener.Connect(kThree);
  clients_.Write(Insert(1));
  clients_.Settle();
  EXPECT_EQ(listener.mirror(), clients_.Dataset());
  bool stopped = false;
  cluster_.node(kThree)->Drain(seconds(30), [&] { stopped = true; });
  expect_end("stopping");
  EXPECT_TRUE(cluster_.world().RunUntilTrue([&] { return stopped; }, seconds(5)));
}

TEST_F(ChangesFeedTest, ClientThatHasStoppedReadingDoesNotDelayAStop) {
  clients_.Listen(kThree, "").Pause(true);
  clients_.Write(LargeInsert("x", 3));
  clients_.Settle();
  bool stopped = false;
  cluster_.node(kThree)->Drain(seconds(30), [&] { stopped = true; });
  EXPECT_TRUE(cluster_.world().RunUntilTrue([&] { return stopped; }, seconds(5)));
}

TEST(ChangesFeedLimitTest, NodeServesAtMostMaxConsumers) {
  SimCluster cluster(/*seed=*/1, 3, {}, 0, [](NodeId, NodeOptions* options) {
    options->settings["max-consumers"].value = {"2"};
  });
  FeedClients clients(cluster);
  FeedListener& first = clients.Listen(NodeId{1}, "");
  EXPECT_EQ(clients.Live(NodeId{1}, "SELECT * { ?s ?p ?o }").status, 200);
  EXPECT_EQ(clients.Listen(NodeId{1}, "").status, 429);
  EXPECT_EQ(clients.Listen(NodeId{2}, "").status, 200);
  first.Disconnect();
  cluster.world().RunFor(seconds(21));
  EXPECT_EQ(clients.Listen(NodeId{1}, "").status, 200);
}

TEST(ChangesFeedRightsTest, StreamHasOnlyReadableQuadsAndEndsWithItsRightsOrLogin) {
  SimCluster cluster(/*seed=*/1, 3, {}, 0, FeedClients::WithLogins);
  FeedClients clients(cluster, /*logins=*/true);
  FeedListener& ann = clients.Listen(NodeId{1}, "initial=true", clients.NewReader("ann", "urn:g"));
  FeedListener& bob = clients.Listen(NodeId{2}, "", clients.NewReader("bob", "urn:g"));
  clients.Write("INSERT DATA { GRAPH <urn:h> { <urn:s> <urn:p> 'hidden' } }");
  clients.Write(
      "INSERT DATA { <urn:s> <urn:p> 'hidden' . GRAPH <urn:g> { <urn:s> <urn:p> 'open' } }");
  // A right to write leaves the copy as it is.
  clients.Grant("ann", "allow insert graph urn:h");
  clients.Settle();
  EXPECT_EQ(ann.mirror(), std::set<std::string>{"<urn:s> <urn:p> \"open\" <urn:g> ."});
  EXPECT_EQ(bob.Count("change"), 1);
  EXPECT_EQ(ann.bytes.find("hidden"), std::string::npos);

  clients.Grant("ann", "allow read graph urn:h");
  ASSERT_EQ(clients.Ask("DELETE", "/tokens/bob").status, 204);
  clients.Settle();
  EXPECT_EQ(ann.Count("reset"), 1);
  EXPECT_EQ(nlohmann::json::parse(bob.Last("end"))["status"], 401);
  EXPECT_TRUE(ann.ended && bob.ended);
  ann.Connect(NodeId{3});
  clients.Settle();
  EXPECT_EQ(ann.mirror().size(), 2u);
}

TEST(ChangesFeedRightsTest, StreamWithoutALoginEndsWhenLoginsBecomeRequired) {
  SimCluster cluster(/*seed=*/1);
  FeedClients clients(cluster);
  FeedListener& listener = clients.Listen(NodeId{2}, "");
  const std::string admin = R"({"role":"admin","password":"correct horse"})";
  ASSERT_EQ(clients.Ask("PUT", "/users/root", "", admin).status, 201);
  const std::string token = clients.NewToken("root", R"({"role":"admin","user":"root"})");
  clients.Set("auth", "required");
  clients.token = token;
  clients.Write("INSERT DATA { <urn:s> <urn:p> 'hidden' }");
  clients.Settle();
  EXPECT_EQ(nlohmann::json::parse(listener.Last("end"))["status"], 401);
  EXPECT_EQ(listener.Count("change"), 0);
}

TEST(ChangesFeedRightsTest, LimitsOfARoleApplyToInitialQuadsAndLiveQueries) {
  SimCluster cluster(/*seed=*/1, 3, {}, 0, FeedClients::WithLogins);
  FeedClients clients(cluster, /*logins=*/true);
  const uint64_t written = clients.Write("INSERT DATA { <urn:s> <urn:p> 1, 2 ; <urn:q> 3 }");
  ASSERT_LT(clients.Ask("PUT", "/roles/reader", "", R"({"rows":2,"queries":1})").status, 300);
  const std::string reader = clients.NewToken("reader", R"({"role":"reader"})");
  EXPECT_EQ(clients.Listen(NodeId{1}, "initial=true&pred=urn:p", reader).mirror().size(), 2u);
  FeedListener& all = clients.Listen(NodeId{1}, "initial=true", reader);
  EXPECT_EQ(nlohmann::json::parse(all.Last("end"))["status"], 422);
  EXPECT_EQ(all.Count("change"), 0);
  const std::string admin = std::exchange(clients.token, reader);
  EXPECT_EQ(clients.Ask("GET", "/changes", "initial=true").status, 422);
  EXPECT_EQ(clients.Ask("GET", "/changes", StrCat("since=", written - 1)).status, 422);
  EXPECT_EQ(clients.Ask("GET", "/changes", "initial=true&pred=urn:p&default").status, 200);
  clients.token = admin;
  EXPECT_EQ(clients.Live(NodeId{1}, "SELECT * { ?s ?p ?o }", reader).status, 422);
  EXPECT_EQ(clients.Live(NodeId{1}, "SELECT * { ?s <urn:p> ?o }", reader).status, 200);
  EXPECT_EQ(clients.Live(NodeId{1}, "SELECT * { ?s <urn:q> ?o }", reader).status, 429);
}

TEST(ChangesFeedAuditTest, FeedsAreAuditedAndPagesAllowOtherOrigins) {
  SimCluster cluster(/*seed=*/1, 3, {}, 0, [](NodeId, NodeOptions* options) {
    options->audit.of = AuditTrailOptions::Of::kChanges;
    options->cors_origins = "*";
  });
  FeedClients clients(cluster);
  ASSERT_EQ(clients.Ask("PUT", "/feeds/logged").status, 201);
  ASSERT_EQ(clients.Ask("POST", "/feeds/logged/ack", "", clients.CursorNow()).status, 204);
  cluster.world().RunFor(seconds(2));
  const auto is_logged = [&](std::string_view path) {
    return !store::SearchFiles(cluster.process(NodeId{1}).disk(), path).value().empty();
  };
  EXPECT_TRUE(is_logged("/feeds/logged"));
  EXPECT_FALSE(is_logged("/feeds/logged/ack"));
  const http::Request page{
      .method = "GET", .path = "/changes", .headers = {{"origin", "http://127.0.0.1:3000"}}};
  const http::Headers headers = cluster.Call(NodeId{1}, page).value().headers;
  EXPECT_EQ(http::Find(headers, "access-control-allow-origin"), "*");
  EXPECT_NE(http::Find(headers, "access-control-expose-headers").find("quadraft-cursor"),
            std::string_view::npos);
}

TEST_IN(kOneShardVariant, ChangesFeedUpgradeTest, FeedWaitsForTheFinalizedUpgrade) {
  SimCluster cluster(/*seed=*/1, 3, {}, 0,
                     [](NodeId, NodeOptions* options) { options->replica.wire_version = 15; });
  FeedClients clients(cluster);
  for (const http::Response& refused :
       {clients.Ask("GET", "/changes"), clients.Ask("PUT", "/feeds/f")}) {
    EXPECT_EQ(refused.status, 412);
    EXPECT_NE(refused.body.find("upgrade finalize"), std::string::npos) << refused.body;
  }
}

TEST_IN(kElasticVariant, ChangesFeedElasticTest, HintsFollowSplitsMergesAndNewLeaders) {
  constexpr NodeId kReader{5};
  ElasticCluster cluster(/*seed=*/1, {.nodes = 5, .shards = 2, .empty_node = kReader});
  ASSERT_TRUE(cluster.WaitUntilSettled());
  FeedClients clients(cluster);
  clients.node = kReader;
  FeedListener& listener = clients.Listen(kReader, "initial=true");
  int number = 0;
  const auto write_each_shard = [&] {
    for (size_t shard = 0; shard < cluster.directory().shards.size(); ++shard) {
      clients.Write(
          StrCat("INSERT DATA { ", cluster.SubjectIn(shard), " <urn:p> ", ++number, " }"));
      cluster.world().RunFor(milliseconds(100));
      EXPECT_EQ(listener.Count("change"), 1 + number);
    }
  };
  write_each_shard();
  ASSERT_EQ(cluster.Split(kReader, cluster.directory().shards[0].id).status, 200);
  ASSERT_TRUE(cluster.WaitUntilSettled());
  write_each_shard();
  const placement::Directory split = cluster.directory();
  ASSERT_EQ(cluster.Merge(kReader, split.shards[0].id, split.shards[1].id).status, 200);
  ASSERT_TRUE(cluster.WaitUntilSettled());
  write_each_shard();
  cluster.process(cluster.shard_leader(0)).Crash(sim::CrashKind::kKill);
  cluster.world().RunFor(seconds(5));
  clients.Write(StrCat("INSERT DATA { ", cluster.SubjectIn(0), " <urn:p> 0 }"));
  cluster.world().RunFor(seconds(2));
  EXPECT_EQ(listener.mirror(), clients.Dataset());
  EXPECT_EQ(listener.copy.surprises, 0);
}

TEST_IN(kElasticVariant, ChangesFeedElasticTest,
        LostShardStopsOnlyItsConsumersUntilARecoveryResetsAll) {
  constexpr NodeId kReader{7};
  ElasticCluster cluster(/*seed=*/1, {.nodes = 7, .shards = 2, .empty_node = kReader});
  ASSERT_TRUE(cluster.WaitUntilSettled());
  FeedClients clients(cluster);
  clients.node = kReader;
  ASSERT_EQ(clients.Ask("POST", "/balance/pause").status, 200);
  ASSERT_TRUE(cluster.WaitUntilSettled());
  ASSERT_EQ(clients.Ask("PUT", "/feeds/named").status, 201);
  const std::string safe = cluster.SubjectIn(1);
  FeedListener& all = clients.Listen(kReader, "");
  FeedListener& narrow = clients.Listen(kReader, "subj=" + http::PercentEncode(safe));
  const placement::Directory directory = cluster.directory();
  std::vector<NodeId> voters = directory.shards[0].voters;
  std::ranges::stable_sort(voters, {}, [&](NodeId id) { return directory.shards[1].HasVoter(id); });
  for (const NodeId lost : {voters[0], voters[1]}) cluster.process(lost).Crash();
  cluster.world().RunFor(seconds(5));
  clients.Write(StrCat("INSERT DATA { ", safe, " <urn:p> 1 }"));
  cluster.world().RunFor(seconds(25));
  EXPECT_EQ(narrow.mirror().size(), 1u);
  EXPECT_FALSE(narrow.ended);
  EXPECT_EQ(nlohmann::json::parse(all.Last("end"))["status"], 503);

  const http::Response recovery =
      clients.Ask("POST", StrCat("/shards/", directory.shards[0].id, "/recover"));
  ASSERT_EQ(recovery.status, 200) << recovery.body;
  cluster.world().RunFor(seconds(15));
  all.Connect(kReader);
  clients.Settle();
  EXPECT_EQ(all.Count("reset"), 1);
  EXPECT_EQ(narrow.Count("reset"), 1);
  EXPECT_EQ(clients.Json("/feeds/named")["state"], "reset");
}

}  // namespace
}  // namespace quadraft::node
