// Tests sagas through HTTP on simulated clusters.
#include "node/saga/sagas.h"

#include <gtest/gtest.h>

#include <memory>
#include <set>
#include <string>
#include <vector>

#include "node/testing/elastic_cluster.h"
#include "node/testing/saga_bed.h"
#include "node/testing/variants.h"

namespace quadraft::node {
namespace {

constexpr std::string_view kAfterA = R"("after": ["a"])";

class SagasTest : public testing::Test {
 protected:
  void SetUp() override { ASSERT_TRUE(cluster_.WaitForLeader()); }

  static void Configure(NodeId id, NodeOptions* options) {
    SagaBed::AllowShop(id, options);
    options->remote.logins = *sparql::RemoteLogins::Parse("http://shop/pay bearer open-sesame");
  }
  // Returns the sum of a gauge over the running nodes.
  int Gauge(std::string_view name) {
    int sum = 0;
    for (const NodeId id : cluster_.all_nodes()) {
      const std::string page = cluster_.Call(id, bed_.RequestFor("GET", "/metrics", ""))->body;
      sum += std::stoi(page.substr(page.find(StrCat("\n", name, " ")) + name.size() + 2));
    }
    return sum;
  }
  // Moves the requests to a node that is not `other`.
  void Avoid(NodeId other) { bed_.node = NodeId(other == NodeId{1} ? 2 : 1); }

  SimCluster cluster_{1, 3, {}, 0, Configure};
  SagaBed bed_{&cluster_};
};

TEST_F(SagasTest, DefinitionsHaveVersionsAndASagaKeepsItsOwn) {
  EXPECT_EQ(bed_.Start("order/1"), 404);
  EXPECT_EQ(bed_.Define("order", {R"({"name": "a"})"}), 400);
  ASSERT_EQ(bed_.Define("order", {SagaBed::CallStep("a"), SagaBed::MarkStep("b", kAfterA)}), 201);
  EXPECT_EQ(bed_.Define("order", {SagaBed::CallStep("a"), SagaBed::MarkStep("b", kAfterA)}), 200);
  bed_.answers["/a"] = SagaBed::kHold;
  bed_.node = NodeId{2};
  ASSERT_EQ(bed_.Start("order/1"), 201);
  ASSERT_TRUE(bed_.AwaitCalls(1));
  EXPECT_EQ(bed_.Define("order", {SagaBed::MarkStep("c")}), 200);
  EXPECT_EQ(SagaBed::Parse(bed_.Ask("GET", "/sagas/order")).Find("version")->text, "2");
  ASSERT_EQ(bed_.Start("order/2"), 201);
  EXPECT_EQ(bed_.Ask("DELETE", "/sagas/order").status, 204);
  EXPECT_EQ(bed_.Ask("GET", "/sagas/order").status, 404);
  bed_.Release(200);
  EXPECT_EQ(bed_.Await("order/1"), "done: a=done b=done");
  EXPECT_EQ(bed_.Await("order/2"), "done: c=done");
  EXPECT_EQ(bed_.Define("order", {SagaBed::MarkStep("c")}), 201);
  EXPECT_EQ(SagaBed::Parse(bed_.Ask("GET", "/sagas/order")).Find("version")->text, "3");
}

TEST_F(SagasTest, AStartHappensOnceAndChecksWhatItCan) {
  ASSERT_EQ(bed_.Define("order", {SagaBed::MarkStep("a")}), 201);
  std::multiset<int> statuses;
  for (const NodeId id : {NodeId{1}, NodeId{2}, NodeId{3}}) {
    cluster_.Send(id, bed_.RequestFor("PUT", "/sagas/order/a@b", R"({"x": "<urn:x>"})"),
                  [&](const StatusOr<http::Response>& answer) { statuses.insert(answer->status); });
  }
  ASSERT_TRUE(bed_.Eventually([&] { return statuses.size() == 3; }));
  EXPECT_EQ(statuses, (std::multiset<int>{200, 200, 201}));
  EXPECT_EQ(bed_.Await("order/a%40b"), "done: a=done");
  EXPECT_EQ(bed_.Start("order/a@b"), 200);
  EXPECT_EQ(bed_.Marks("did-a"), 1);
  EXPECT_EQ(cluster_.Select(NodeId{1}, "SELECT ?g { GRAPH ?g { ?s ?p ?o } }"), "");
  EXPECT_EQ(bed_.Command("order/a@b", "cancel"), 409);
  EXPECT_EQ(bed_.Start("order/a@b", R"({"x": "<urn:y>"})"), 409);
  EXPECT_EQ(bed_.Start("order/2", "{}"), 400);
  EXPECT_EQ(bed_.Start("order/a~b"), 400);
  EXPECT_EQ(bed_.Start("order/a%0D%0Ab"), 400);
  EXPECT_EQ(bed_.Ask("GET", "/sagas/order/2").status, 404);
  EXPECT_EQ(bed_.Ask("GET", "/sagas/order/2?wiat=1").status, 400);
  ASSERT_EQ(bed_.Define("other", {R"({"name": "a", "do": {"post": "http://shop/a"},
                                      "undo": {"post": "http://receiver/a"}})"}),
            201);
  EXPECT_EQ(bed_.Start("other/1"), 403);
  EXPECT_EQ(bed_.Ask("PUT", "/settings/saga-allow", "no URL").status, 400);
  EXPECT_TRUE(bed_.calls.empty());
}

TEST_F(SagasTest, CallsRunTogetherAndTheirAnswersReachLaterSteps) {
  ASSERT_EQ(bed_.Define("order", {SagaBed::CallStep("pay"), SagaBed::CallStep("pack"),
                                  SagaBed::MarkStep("a"),
                                  R"({"name": "note", "after": ["pay", "pack"], "do": {"update":
                                      "INSERT { $x <urn:paid> $receipt, $text } WHERE {}"}})"}),
            201);
  bed_.answers["/pack"] = SagaBed::kHold;
  bed_.bodies["/pay"] = R"({"receipt": 17, "x": "<urn:other>"})";
  ASSERT_EQ(bed_.Start("order/1", R"({"x": "<urn:x>", "text": "' } ; DROP ALL #"})"), 201);
  EXPECT_EQ(bed_.Await("order/1", 1), "running: pay=done pack=calling a=done note=waiting");
  bed_.Release(204);
  EXPECT_EQ(bed_.Await("order/1"), "done: pay=done pack=done a=done note=done");
  EXPECT_EQ(bed_.Marks("paid"), 2);
  EXPECT_EQ(cluster_.Select(NodeId{1}, "SELECT ?s { ?s <urn:paid> 17, \"' } ; DROP ALL #\" }"),
            cluster_.Select(NodeId{1}, "SELECT ?s { ?s <urn:did-a> ?o }"));
  ASSERT_EQ(bed_.calls.size(), 2u);
  for (const SagaBed::Call& call : bed_.calls) {
    EXPECT_EQ(call.body, R"({"text": "' } ; DROP ALL #", "x": "<urn:x>"})");
    EXPECT_EQ(call.authorization, call.path == "/pay" ? "Bearer open-sesame" : "");
  }
  EXPECT_NE(bed_.calls[0].key, bed_.calls[1].key);
}

TEST_F(SagasTest, AFailureUndoesWhatWasDoneWithDependentsFirst) {
  ASSERT_EQ(bed_.Define("order", {SagaBed::MarkStep("a"), SagaBed::CallStep("b", kAfterA),
                                  SagaBed::CallStep("c", R"("after": ["b"], "require": "ASK {}")"),
                                  SagaBed::MarkStep("d", R"("after": ["c"],
                                                    "require": "ASK { $x <urn:ready> true }")")}),
            201);
  ASSERT_EQ(bed_.Start("order/1"), 201);
  EXPECT_EQ(bed_.Await("order/1"), "undone: a=undone b=undone c=undone d=failed");
  ASSERT_EQ(bed_.Paths(), "/b /c /undo-c /undo-b");
  EXPECT_EQ(bed_.calls[3].undoes, bed_.calls[0].key);
  EXPECT_EQ(bed_.Marks("did-d"), 0);

  // A call that the service has refused at once needs no undo.
  bed_.calls.clear();
  bed_.answers["/b"] = 402;
  bed_.bodies["/b"] = "no funds";
  ASSERT_EQ(bed_.Start("order/2"), 201);
  EXPECT_EQ(bed_.Await("order/2"), "undone: a=undone b=failed c=waiting d=waiting");
  EXPECT_EQ(bed_.Paths(), "/b");
  EXPECT_NE(bed_.Ask("GET", "/sagas/order/2").body.find("402: no funds"), std::string::npos);
  EXPECT_EQ(bed_.Marks("did-a"), 2);
  EXPECT_EQ(bed_.Marks("undid-a"), 2);
}

TEST_F(SagasTest, ACallIsRepeatedUnchangedUntilItsTimeoutAndThenUndone) {
  ASSERT_EQ(
      bed_.Define("order", {SagaBed::CallStep("a", R"("timeout": 1)"), SagaBed::CallStep("b")}),
      201);
  bed_.answers["/a"] = 503;
  bed_.bodies["/b"] = R"({"added": 1})";
  ASSERT_EQ(bed_.Start("order/1"), 201);
  EXPECT_EQ(bed_.Await("order/1"), "undone: a=undone b=undone");
  std::multiset<std::string> copies;
  for (const SagaBed::Call& call : bed_.calls) {
    if (call.path == "/a") copies.insert(call.key + call.body);
  }
  EXPECT_GE(copies.size(), 4u);
  EXPECT_EQ(copies.count(*copies.begin()), copies.size());
  EXPECT_NE(bed_.Paths().find("/undo-a"), std::string::npos);

  bed_.answers["/a"] = 200;
  bed_.bodies["/a"] = std::string(saga::kParameterJsonBytesMax + 1, ' ');
  ASSERT_EQ(bed_.Start("order/2"), 201);
  EXPECT_EQ(bed_.Await("order/2"), "undone: a=undone b=undone");
}

TEST_F(SagasTest, AStuckSagaIsListedAndCountedUntilRetryOrSkipResolvesIt) {
  ASSERT_EQ(bed_.Define("order", {SagaBed::MarkStep("a"), SagaBed::CallStep("b", kAfterA),
                                  SagaBed::CallStep("c", R"("after": ["b"])")}),
            201);
  bed_.answers = {{"/c", 400}, {"/undo-b", 500}};
  for (const char* saga : {"order/1", "order/2", "order/3"}) ASSERT_EQ(bed_.Start(saga), 201);
  EXPECT_EQ(bed_.Command("order/1", "skip"), 409);
  for (const char* saga : {"order/1", "order/2", "order/3"})
    EXPECT_EQ(bed_.Await(saga, 100), "stuck: a=done b=stuck c=failed");
  EXPECT_EQ(bed_.Ids("state=stuck").size(), 3u);
  EXPECT_TRUE(bed_.Eventually([&] { return Gauge("quadraft_sagas_stuck") == 3; }));

  EXPECT_EQ(bed_.Command("order/1", "skip?step=b"), 200);
  EXPECT_EQ(bed_.Await("order/1", 2), "undone: a=undone b=skipped c=failed");
  bed_.answers.erase("/undo-b");
  EXPECT_EQ(bed_.Command("order/2", "retry"), 200);
  EXPECT_EQ(bed_.Await("order/2", 2), "undone: a=undone b=undone c=failed");
  EXPECT_EQ(bed_.Ids("state=unfinished"), std::vector<std::string>{"3"});
  // The third is retried without a command.
  cluster_.world().RunFor(saga::kBackoffMax);
  EXPECT_EQ(bed_.Await("order/3", 2), "undone: a=undone b=undone c=failed");
  EXPECT_EQ(Gauge("quadraft_sagas_stuck"), 0);
  EXPECT_EQ(Gauge("quadraft_sagas_unfinished"), 0);
}

TEST_F(SagasTest, ACancelWaitsForTheOpenCallAndBeginsNothingMore) {
  ASSERT_EQ(bed_.Define("order", {SagaBed::CallStep("a"), SagaBed::MarkStep("b", kAfterA)}), 201);
  bed_.answers["/a"] = SagaBed::kHold;
  ASSERT_EQ(bed_.Start("order/1"), 201);
  ASSERT_TRUE(bed_.AwaitCalls(1));
  EXPECT_EQ(bed_.Command("order/1", "cancel"), 200);
  EXPECT_EQ(bed_.Command("order/1", "cancel"), 200);
  EXPECT_EQ(bed_.Await("order/1", 1), "undoing: a=calling b=waiting");
  bed_.Release(200);
  EXPECT_EQ(bed_.Await("order/1"), "undone: a=undone b=waiting");
  EXPECT_EQ(bed_.Paths(), "/a /undo-a");
}

TEST_F(SagasTest, TheNextLeaderRepeatsTheCallOfACrashedOne) {
  ASSERT_EQ(bed_.Define("order", {SagaBed::MarkStep("a"), SagaBed::CallStep("b", kAfterA)}), 201);
  bed_.answers["/b"] = SagaBed::kHold;
  ASSERT_EQ(bed_.Start("order/1"), 201);
  ASSERT_TRUE(bed_.AwaitCalls(1));
  const NodeId driver = bed_.DriverOf("order", "1");
  Avoid(driver);
  // The new leader cannot know that the first copy had no effect.
  bed_.answers["/b"] = 401;
  cluster_.process(driver).Crash();
  ASSERT_TRUE(bed_.AwaitCalls(3));
  EXPECT_EQ(bed_.Await("order/1"), "undone: a=undone b=undone");
  EXPECT_EQ(bed_.Paths(), "/b /b /undo-b");
  EXPECT_EQ(bed_.calls[0].key, bed_.calls[1].key);
  EXPECT_EQ(bed_.Marks("did-a"), 1);
}

TEST_F(SagasTest, ALeaderThatIsCutOffDoesNoStepTwice) {
  ASSERT_EQ(bed_.Define("order", {SagaBed::CallStep("a"), SagaBed::MarkStep("b", kAfterA)}), 201);
  bed_.answers["/a"] = SagaBed::kHold;
  ASSERT_EQ(bed_.Start("order/1"), 201);
  ASSERT_TRUE(bed_.AwaitCalls(1));
  const NodeId driver = bed_.DriverOf("order", "1");
  Avoid(driver);
  cluster_.Isolate(driver);
  ASSERT_TRUE(bed_.AwaitCalls(2));
  cluster_.Reconnect(driver);
  bed_.Release(200);
  EXPECT_EQ(bed_.Await("order/1"), "done: a=done b=done");
  cluster_.world().RunFor(seconds(3));
  EXPECT_EQ(bed_.Marks("did-b"), 1);
}

TEST_IN(kOneShardVariant, SagaServicesTest, AServiceThatHangsDelaysOnlyItsOwnSagas) {
  SimCluster cluster(/*seed=*/1, 1, {}, 0, SagaBed::AllowShop);
  SagaBed bed(&cluster);
  ASSERT_TRUE(cluster.WaitForLeader());
  bed.answers["/slow"] = SagaBed::kHold;
  ASSERT_EQ(bed.Define("slow", {SagaBed::CallStep("slow", R"("timeout": 3600)")}), 201);
  ASSERT_EQ(bed.Define("quick", {R"({"name": "a", "do": {"post": "http://shop:81/a"}})"}), 201);
  constexpr size_t kSlowSagas = saga::Driver::kActiveMax + 10;
  size_t started = 0;
  for (size_t i = 0; i < kSlowSagas; ++i) {
    cluster.Send(bed.node, bed.RequestFor("PUT", StrCat("/sagas/slow/", i), ""),
                 [&](const StatusOr<http::Response>& answer) { started += answer->status == 201; });
  }
  ASSERT_TRUE(bed.Eventually([&] { return started == kSlowSagas; }));
  cluster.world().RunFor(milliseconds(500));
  EXPECT_EQ(bed.calls.size(), saga::Driver::kCallsPerServiceMax);
  ASSERT_EQ(bed.Start("quick/1"), 201);
  EXPECT_EQ(bed.Await("quick/1", /*wait_s=*/1), "done: a=done");

  bed.answers.clear();
  bed.Release(200);
  EXPECT_TRUE(bed.Eventually([&] { return bed.Ids("state=unfinished").empty(); }));
}

TEST_F(SagasTest, AFullDiskDelaysASagaAndDoesNotFailIt) {
  ASSERT_EQ(bed_.Define("order", {SagaBed::CallStep("a"), SagaBed::CallStep("b", kAfterA),
                                  SagaBed::MarkStep("c", R"("after": ["a"], "timeout": 1)")}),
            201);
  bed_.answers["/a"] = SagaBed::kHold;
  ASSERT_EQ(bed_.Start("order/1"), 201);
  ASSERT_TRUE(bed_.AwaitCalls(1));
  for (const NodeId id : cluster_.all_nodes()) {
    sim::SimDisk& disk = cluster_.process(id).disk();
    disk.set_capacity_bytes(disk.used_bytes() + kReserveBytesMax + (32u << 20));
  }
  cluster_.world().RunFor(seconds(3));
  EXPECT_EQ(bed_.Start("order/2"), 507);
  bed_.Release(200);
  EXPECT_EQ(bed_.Await("order/1", 5), "running: a=done b=done c=waiting");
  cluster_.FreeAllDisks();
  EXPECT_EQ(bed_.Await("order/1"), "done: a=done b=done c=done");
  EXPECT_EQ(bed_.Paths(), "/a /b");
}

TEST_F(SagasTest, PagesListAllSagasAndEndedOnesGoAfterAWeek) {
  ASSERT_EQ(bed_.Define("order", {SagaBed::MarkStep("a")}), 201);
  ASSERT_EQ(bed_.Define("other", {SagaBed::MarkStep("a")}), 201);
  for (const char* saga : {"order/3", "order/1", "other/0", "order/2"}) {
    ASSERT_EQ(bed_.Start(saga), 201);
    ASSERT_EQ(bed_.Await(saga), "done: a=done");
  }
  using Ids = std::vector<std::string>;
  EXPECT_EQ(bed_.Ids("limit=2"), (Ids{"1", "2"}));
  EXPECT_EQ(*SagaBed::Parse(bed_.Ask("GET", "/sagas?limit=2")).TextOf("next"), "order/2");
  EXPECT_EQ(bed_.Ids("limit=2&after=order/2"), (Ids{"3", "0"}));
  EXPECT_EQ(SagaBed::Parse(bed_.Ask("GET", "/sagas?limit=2&after=order/2")).Find("next"), nullptr);
  EXPECT_EQ(bed_.Ids("name=other&state=done"), Ids{"0"});
  EXPECT_EQ(bed_.Ids("state=undone"), Ids{});
  EXPECT_EQ(bed_.Ask("GET", "/sagas?state=lost").status, 400);

  // The timer does not follow a step of the clock, so further sagas make each leader look.
  for (const int days : {6, 8}) {
    for (const NodeId id : cluster_.all_nodes())
      cluster_.process(id).SetWallOffset(seconds(days * 86'400));
    for (int i = 0; i < 12; ++i) ASSERT_EQ(bed_.Start(StrCat("other/", days, "-", i)), 201);
    cluster_.world().RunFor(seconds(1));
    EXPECT_EQ(bed_.Ids("name=order").size(), days == 6 ? 3u : 0u);
  }
  EXPECT_EQ(bed_.Ids("name=other").size(), 24u);
}

TEST_F(SagasTest, NothingIsWrittenOnceAllSagasHaveEnded) {
  ASSERT_EQ(bed_.Define("order", {SagaBed::MarkStep("a")}), 201);
  ASSERT_EQ(bed_.Start("order/1"), 201);
  ASSERT_EQ(bed_.Await("order/1"), "done: a=done");
  cluster_.world().RunFor(seconds(5));
  Node& driver = *cluster_.node(bed_.DriverOf("order", "1"));
  const Shard& shard = driver.shards()[driver.shards().map().Of(saga::SubjectOf("order", "1"))];
  // The applied index would also count the entry of a leader that is moved meanwhile.
  const Timestamp newest = shard.state().newest();
  cluster_.world().RunFor(seconds(20));
  EXPECT_EQ(shard.state().newest(), newest);
}

TEST_IN(kElasticVariant, SagaCutTest, SagasGoOnThroughASplitAMergeAndAMove) {
  ElasticCluster cluster(1, {.nodes = 4, .shards = 1}, SagaBed::AllowShop);
  ASSERT_TRUE(cluster.WaitUntilSettled());
  SagaBed bed(&cluster);
  ASSERT_EQ(bed.Define("order", {SagaBed::CallStep("a", R"("timeout": 600)"),
                                 SagaBed::CallStep("b", R"("after": ["a"], "timeout": 600)"),
                                 SagaBed::MarkStep("c", R"("after": ["b"])")}),
            201);
  bed.answers = {{"/a", 503}, {"/b", 503}};
  for (int i = 0; i < 8; ++i) ASSERT_EQ(bed.Start(StrCat("order/", i)), 201);
  ASSERT_EQ(cluster.Split(bed.node, cluster.directory().shards[0].id).status, 200);
  ASSERT_TRUE(cluster.WaitUntilSettled());
  bed.answers.erase("/a");
  for (int i = 0; i < 8; ++i) {
    EXPECT_TRUE(bed.Eventually([&] {
      return bed.Await(StrCat("order/", i), 0) == "running: a=done b=calling c=waiting";
    }));
  }
  const auto halves = cluster.directory().shards;
  ASSERT_EQ(cluster.Merge(bed.node, halves[0].id, halves[1].id).status, 200);
  ASSERT_TRUE(cluster.WaitUntilSettled());
  const placement::ShardRow row = cluster.directory().shards[0];
  NodeId to{1};
  while (row.HasVoter(to)) to = to.Next();
  const std::string move = StrCat("from=", cluster.shard_leader(0), "&to=", to);
  ASSERT_EQ(cluster.Ask(bed.node, "POST", StrCat("/shards/", row.id, "/move"), move).status, 200);
  ASSERT_TRUE(cluster.WaitUntilSettled());
  bed.answers.clear();
  for (int i = 0; i < 8; ++i)
    EXPECT_EQ(bed.Await(StrCat("order/", i)), "done: a=done b=done c=done");
  EXPECT_EQ(bed.Marks("did-c"), 8);
}

}  // namespace
}  // namespace quadraft::node
