// Tests triggers, and how sagas meet rights, the audit log, erasures and the history.
#include "node/saga/triggers.h"

#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "node/testing/saga_features.h"
#include "node/testing/variants.h"
#include "node/txn/oracle.h"

namespace quadraft::node {
namespace {

TEST_F(SagaFeaturesTest, ChainedTriggersStartOneSagaForEachInsert) {
  Begin();
  EXPECT_EQ(CreateTrigger("packed", "ordered"), 404);
  DefineMarking("packed");
  DefineMarking("shipped");
  Update("INSERT DATA { <urn:early> <urn:ordered> 1 }");
  ASSERT_EQ(CreateTrigger("packed", "ordered"), 201);
  EXPECT_EQ(CreateTrigger("packed", "ordered"), 200);
  EXPECT_EQ(CreateTrigger("shipped", "ordered"), 409);
  ASSERT_EQ(CreateTrigger("shipped", "packed"), 201);
  EXPECT_EQ(bed_->Ask("DELETE", "/sagas/packed").status, 409);
  EXPECT_EQ(bed_->Define("packed", {SagaBed::MarkStep("a")}), 400);
  Update("INSERT DATA { <urn:a> <urn:ordered> 1 . _:b <urn:ordered> 1 . <urn:a> <urn:other> 1 }");
  Update("DELETE DATA { <urn:a> <urn:ordered> 1 }");
  Update("INSERT DATA { <urn:a> <urn:ordered> 1 . <urn:early> <urn:ordered> 1 }");
  ExpectMarks("shipped", 3);
  EXPECT_EQ(cluster_->Select(bed_->node,
                             "SELECT ?s { ?s <urn:shipped> [] MINUS { ?s <urn:ordered> 1 } }"),
            "");

  // A quad that is too long for a parameter leaves a saga that says so.
  Update(StrCat("INSERT DATA { <urn:c> <urn:ordered> '", std::string(40'000, 'x'), "' }"));
  EXPECT_TRUE(bed_->Eventually([&] { return bed_->Ids("state=undone").size() == 1; }));

  EXPECT_EQ(bed_->Ask("DELETE", "/triggers/on-ordered").status, 204);
  EXPECT_EQ(bed_->Ask("DELETE", "/triggers/on-ordered").status, 404);
  Update("INSERT DATA { <urn:d> <urn:ordered> 1 }");
  ASSERT_EQ(CreateTrigger("packed", "ordered"), 201);
  Update("INSERT DATA { <urn:e> <urn:ordered> 1 }");
  ExpectMarks("shipped", 4);
}

TEST_F(SagaFeaturesTest, ATriggerGoesOnInsideALargeInsertAfterACrash) {
  Begin();
  DefineMarking("packed");
  ASSERT_EQ(CreateTrigger("packed", "ordered"), 201);
  constexpr int kOrders = saga::Trigger::kBatchMax + 12;
  std::string quads;
  for (int i = 0; i < kOrders; ++i) StrAppend(&quads, "<urn:o", i, "> <urn:ordered> 1 . ");
  const ShardMap& map = cluster_->node(bed_->node)->shards().map();
  const NodeId runner = cluster_->shard_leader(map.Of(saga::SubjectOfTrigger("on-ordered")));
  const Shards& shards = cluster_->node(runner)->shards();
  const Shard& shard = shards[shards.map().Of(saga::SubjectOfTrigger("on-ordered"))];
  Update(StrCat("INSERT DATA { ", quads, "}"));
  ASSERT_TRUE(cluster_->world().RunUntilTrue(
      [&] { return shard.state().internal_content().quads > 0; }, seconds(5)));
  cluster_->process(runner).Crash();
  bed_->node = NodeId(runner == NodeId{1} ? 2 : 1);
  ExpectMarks("packed", kOrders);
}

TEST_F(SagaFeaturesTest, StepsHaveThePresentRightsOfTheirOwnerAndAreAudited) {
  BeginWithLogins();
  const std::vector<std::string> steps = {SagaBed::CallStep("a"),
                                          SagaBed::MarkStep("b", R"("after": ["a"])")};
  ASSERT_EQ(bed_->Define("order", steps), 201);
  LogIn("alice");
  EXPECT_EQ(bed_->Define("order", steps), 403);
  ASSERT_EQ(bed_->Start("order/1"), 201);
  EXPECT_EQ(bed_->Await("order/1"), "done: a=done b=done");
  bed_->answers["/a"] = SagaBed::kHold;
  ASSERT_EQ(bed_->Start("order/2"), 201);
  ASSERT_TRUE(bed_->AwaitCalls(2));
  EXPECT_EQ(bed_->Command("order/2", "skip"), 403);
  EXPECT_EQ(bed_->Ask("POST", "/sagas/resume").status, 403);
  LogIn("bob");
  EXPECT_EQ(bed_->Ask("GET", "/sagas/order/1").status, 403);
  EXPECT_EQ(bed_->Command("order/2", "cancel"), 403);
  EXPECT_EQ(bed_->Start("order/1"), 409);
  EXPECT_TRUE(bed_->Ids("").empty());

  LogIn("root");
  EXPECT_EQ(bed_->Ids("").size(), 2u);
  ASSERT_LT(bed_->Ask("POST", "/users/alice/grants", "deny insert default").status, 300);
  bed_->Release(200);
  EXPECT_EQ(bed_->Await("order/2"), "undone: a=undone b=failed");
  EXPECT_EQ(bed_->Marks("did-b"), 1);

  ASSERT_EQ(SetRole("olga", "operator"), 201);
  LogIn("olga");
  const http::Response shown = bed_->Ask("GET", "/sagas/order/1");
  EXPECT_EQ(shown.status, 200);
  EXPECT_EQ(shown.body.find("urn:x"), std::string::npos) << shown.body;
  cluster_->world().RunFor(seconds(1));
  EXPECT_GT(Occurrences("/sagas/order/1/b"), 0u);
  EXPECT_GT(Occurrences("\"UNDO\""), 0u);
}

TEST_F(SagaFeaturesTest, ATriggerSeesWhatItsOwnerMayReadAndWaitsWithoutRights) {
  BeginWithLogins();
  DefineMarking("packed");
  ASSERT_LT(bed_->Ask("POST", "/users/alice/grants", "deny read graph urn:hidden").status, 300);
  LogIn("alice");
  ASSERT_EQ(CreateTrigger("packed", "ordered"), 201);
  LogIn("bob");
  EXPECT_EQ(bed_->Ask("DELETE", "/triggers/on-ordered").status, 403);
  LogIn("root");
  Update("INSERT DATA { <urn:a> <urn:ordered> 1 GRAPH <urn:hidden> { <urn:b> <urn:ordered> 1 } }");
  ExpectMarks("packed", 1);
  ASSERT_EQ(SetRole("alice", "none"), 200);
  Update("INSERT DATA { <urn:c> <urn:ordered> 1 }");
  ExpectMarks("packed", 1);
  EXPECT_TRUE(TriggerIs("waiting"));
  ASSERT_EQ(SetRole("alice", "writer"), 200);
  ExpectMarks("packed", 2);

  // A forced erasure takes the history of a trigger that waits, and a scan makes up for it.
  ASSERT_EQ(SetRole("alice", "none"), 200);
  Update("INSERT DATA { <urn:d> <urn:ordered> 1 }");
  EXPECT_NE(Erase("&blocked-timeout=1").find("'on-ordered' has not caught up"), std::string::npos);
  EXPECT_TRUE(Erase("&blocked-timeout=1&force=true").starts_with(R"({"state": "done")"));
  ASSERT_EQ(SetRole("alice", "writer"), 200);
  EXPECT_TRUE(TriggerIs("lost"));
  ASSERT_EQ(bed_->Ask("POST", "/sagas/resume").status, 200);
  Update("INSERT DATA { <urn:e> <urn:ordered> 1 }");
  ExpectMarks("packed", 3);
  ASSERT_EQ(bed_->Ask("POST", "/sagas/resume?scan=true").status, 200);
  ExpectMarks("packed", 4);
  EXPECT_NE(bed_->Ask("GET", "/triggers").body.find(R"("gap": false)"), std::string::npos);
  EXPECT_GT(Occurrences(R"("method":"FIRE","path":"/triggers/on-ordered")"), 0u);
}

TEST_F(SagaFeaturesTest, AWaitingTriggerHoldsVersionsForFeedHoldAndNoLonger) {
  BeginWithLogins();
  for (const auto& [name, value] : {std::pair("history", "0"), {"feed-hold", "30"}})
    ASSERT_EQ(bed_->Ask("PUT", StrCat("/settings/", name), value).status, 200);
  DefineMarking("packed");
  LogIn("alice");
  ASSERT_EQ(CreateTrigger("packed", "ordered"), 201);
  LogIn("root");
  ASSERT_EQ(SetRole("alice", "none"), 200);
  Update("INSERT DATA { <urn:a> <urn:ordered> 1 }");
  Churn();
  ASSERT_EQ(SetRole("alice", "writer"), 200);
  ExpectMarks("packed", 1);

  ASSERT_EQ(SetRole("alice", "none"), 200);
  Update("INSERT DATA { <urn:b> <urn:ordered> 1 }");
  cluster_->world().RunFor(seconds(31));
  Churn();
  ASSERT_EQ(SetRole("alice", "writer"), 200);
  EXPECT_TRUE(bed_->Eventually([&] { return TriggerIs("lost"); }));
}

TEST_F(SagaFeaturesTest, AnErasureLeavesTheTextInNoSagaAndTriggersGoOn) {
  Begin();
  DefineMarking("packed");
  ASSERT_EQ(CreateTrigger("packed", "ordered"), 201);
  ASSERT_EQ(bed_->Define("order", {SagaBed::CallStep("a", R"("timeout": 600)")}), 201);
  Update("INSERT DATA { <urn:a> <urn:ordered> 'a secret of the trigger' }");
  bed_->answers["/a"] = 400;
  bed_->bodies["/a"] = "a secret of the service";
  ASSERT_EQ(bed_->Start("order/secret-of-the-id", R"({"x": "a secret of the start"})"), 201);
  EXPECT_EQ(bed_->Await("order/secret-of-the-id"), "undone: a=failed");
  bed_->answers["/a"] = 503;
  ASSERT_EQ(bed_->Start("order/open", R"({"x": "a secret of the open one"})"), 201);
  ExpectMarks("packed", 1);
  Update("DELETE WHERE { ?s <urn:ordered> ?o }");
  const auto secrets = {"secret of the trigger", "secret of the service", "secret-of-the-id",
                        "secret of the start", "secret of the open one"};
  for (const char* secret : secrets) EXPECT_GT(Occurrences(secret), 0u) << secret;

  EXPECT_NE(Erase("&blocked-timeout=1").find("parameters (1 of 'order';"), std::string::npos);
  EXPECT_EQ(bed_->Await("order/open", 0), "running: a=calling");
  const std::string report = Erase("&blocked-timeout=2&force=true");
  ASSERT_TRUE(report.starts_with(R"({"state": "done")")) << report;
  for (const char* secret : secrets) EXPECT_EQ(Occurrences(secret), 0u) << secret;

  // The id still names its saga, which does not start again.
  EXPECT_EQ(bed_->Start("order/secret-of-the-id", "{}"), 200);
  EXPECT_EQ(bed_->Await("order/open", 0), "stuck: a=stuck");
  EXPECT_EQ(bed_->Command(StrCat("order/", bed_->Ids("state=stuck").at(0)), "skip"), 200);
  EXPECT_EQ(bed_->Await("order/open", 0), "undone: a=skipped");
  Update("INSERT DATA { <urn:b> <urn:ordered> 1 }");
  ExpectMarks("packed", 2);
}

// A restore to a moment can have the quads of a saga, and the records from before its definition.
TEST_F(SagaFeaturesTest, ASagaThatTheRecordsDoNotKnowIsListedAndPaused) {
  Begin();
  ASSERT_EQ(bed_->Define("order", {SagaBed::CallStep("a", R"("timeout": 600)")}), 201);
  bed_->answers["/a"] = 503;
  ASSERT_EQ(bed_->Start("order/1"), 201);
  ASSERT_TRUE(bed_->AwaitCalls(1));
  const NodeId leader = cluster_->leader().value();
  sim::World& world = cluster_->world();
  world.Schedule(Duration(0), sim::EventKind::kPost, world.index_of(leader), 0, [&] {
    cluster_->node(leader)->shards().system().Propose(
        txn::EncodeRecordChanges({{"saga/epoch", std::nullopt},
                                  {"saga/definition/order", std::nullopt},
                                  {std::string(kRecoveryRecord), "1"}}),
        [](const auto&) {});
  });
  world.RunFor(seconds(1));
  bed_->answers.clear();
  DefineMarking("other");
  EXPECT_EQ(bed_->Ids("state=unfinished"), std::vector<std::string>{"1"});
  EXPECT_EQ(bed_->Await("order/1", 10), "running: a=calling");
  ASSERT_EQ(bed_->Ask("POST", "/sagas/resume").status, 200);
  EXPECT_EQ(bed_->Await("order/1"), "done: a=done");
}

TEST_F(SagaFeaturesTest, ANearlyFullDiskStopsNeitherAnErasureNorTheDropOfATrigger) {
  Begin();
  DefineMarking("packed");
  ASSERT_EQ(CreateTrigger("packed", "ordered"), 201);
  ASSERT_EQ(bed_->Define("order", {SagaBed::CallStep("a")}), 201);
  ASSERT_EQ(bed_->Start("order/1", R"({"x": "a secret of the start"})"), 201);
  ASSERT_EQ(bed_->Await("order/1"), "done: a=done");
  for (const NodeId id : cluster_->all_nodes()) {
    sim::SimDisk& disk = cluster_->process(id).disk();
    disk.set_capacity_bytes(disk.used_bytes() + kReserveBytesMax + (32u << 20));
  }
  cluster_->world().RunFor(seconds(3));
  ASSERT_EQ(bed_->Start("order/2"), 507);
  const std::string report = Erase("");
  ASSERT_TRUE(report.starts_with(R"({"state": "done")")) << report;
  EXPECT_EQ(Occurrences("secret of the start"), 0u);
  EXPECT_EQ(bed_->Ask("DELETE", "/triggers/on-ordered").status, 204);
}

TEST_F(SagaFeaturesTest, AnErasureWaitsForTheSagasThatAreRunning) {
  Begin();
  ASSERT_EQ(bed_->Define("order", {SagaBed::CallStep("a")}), 201);
  bed_->answers["/a"] = 503;
  ASSERT_EQ(bed_->Start("order/1", R"({"x": "a secret of the start"})"), 201);
  cluster_->world().After(seconds(2), [this] { bed_->answers.clear(); });
  const std::string report = Erase("");
  ASSERT_TRUE(report.starts_with(R"({"state": "done")")) << report;
  EXPECT_EQ(bed_->Await("order/1", 0), "done: a=done");
  EXPECT_EQ(Occurrences("secret of the start"), 0u);
}

}  // namespace
}  // namespace quadraft::node
