// Tests sagas and triggers in further datasets.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "node/cluster/dataset_records.h"
#include "node/saga/sagas.h"
#include "node/testing/saga_features.h"
#include "node/testing/variants.h"
#include "node/txn/oracle.h"

namespace quadraft::node {
namespace {

class SagaDatasetsTest : public SagaFeaturesTest {
 protected:
  void Enter(std::string dataset) {
    std::erase_if(bed_->headers, [](const auto& one) { return one.first == "quadraft-dataset"; });
    if (dataset != "ds") bed_->headers.emplace_back("quadraft-dataset", std::move(dataset));
  }
  void CreateBooks() {
    ASSERT_EQ(bed_->Ask("POST", "/$/datasets?dbName=books").status, 200);
    Enter("books");
  }
  void StartHangingOrder() {
    bed_->answers["/a"] = 503;
    ASSERT_EQ(bed_->Define("order", {SagaBed::CallStep("a", R"("timeout": 600)")}), 201);
    ASSERT_EQ(bed_->Start("order/1", R"({"x": "<urn:secret-buyer>"})"), 201);
    ASSERT_TRUE(bed_->AwaitCalls(1));
  }
  const txn::RecordTable& records() {
    return cluster_->node(bed_->node)->shards().system().state().records();
  }
  void Overwrite(const RecordChanges& changes) {
    const NodeId leader = cluster_->leader().value();
    sim::World& world = cluster_->world();
    world.Schedule(Duration(0), sim::EventKind::kPost, world.index_of(leader), 0, [&] {
      cluster_->node(leader)->shards().system().Propose(txn::EncodeRecordChanges(changes),
                                                        [](const auto&) {});
    });
    world.RunFor(seconds(1));
  }
  std::string BooksId() { return FindDataset(records(), "books").value().id; }
};

TEST_F(SagaDatasetsTest, TwoDatasetsUseTheSameNamesAndIds) {
  Begin();
  ASSERT_EQ(bed_->Define("order", {SagaBed::MarkStep("a")}), 201);
  ASSERT_EQ(bed_->Start("order/1"), 201);
  ASSERT_EQ(bed_->Start("order/2"), 201);
  CreateBooks();
  EXPECT_EQ(bed_->Start("order/1"), 404);
  ASSERT_EQ(bed_->Define("order", {SagaBed::MarkStep("b"), SagaBed::CallStep("c")}), 201);
  ASSERT_EQ(bed_->Start("order/1"), 201);
  EXPECT_EQ(bed_->Start("order/1"), 200);
  ASSERT_EQ(bed_->Await("order/1"), "done: b=done c=done");
  EXPECT_EQ(bed_->calls.at(0).dataset, "books");
  EXPECT_EQ(bed_->Ids(""), std::vector<std::string>{"1"});
  EXPECT_EQ(bed_->Marks("did-a"), 0);
  EXPECT_EQ(bed_->Marks("did-b"), 1);
  Enter("ds");
  EXPECT_EQ(bed_->Await("order/1"), "done: a=done");
  EXPECT_EQ(bed_->Ids("").size(), 2u);
  EXPECT_EQ(bed_->Marks("did-b"), 0);
  EXPECT_EQ(bed_->Ask("GET", StrCat("/sagas/", BooksId(), "%2Forder")).status, 400);
}

TEST_F(SagaDatasetsTest, ATriggerSeesOnlyItsDatasetUnderItsOwnGraphNames) {
  Begin();
  DefineMarking("packed");
  ASSERT_EQ(CreateTrigger("packed", "ordered"), 201);
  CreateBooks();
  EXPECT_FALSE(TriggerIs("active"));
  ASSERT_EQ(bed_->Define("packed", {SagaBed::CallStep("a")}), 201);
  const std::string trigger = R"({"saga": "packed", "graph": "<urn:g>"})";
  ASSERT_EQ(bed_->Ask("PUT", "/triggers/on-ordered", trigger).status, 201);
  Update("INSERT DATA { GRAPH <urn:g> { <urn:book> <urn:ordered> 1 } }");
  Enter("ds");
  Update("INSERT DATA { GRAPH <urn:g> { <urn:film> <urn:ordered> 1 } }");
  ExpectMarks("packed", 1);
  ASSERT_TRUE(bed_->AwaitCalls(1));
  EXPECT_EQ(bed_->calls.size(), 1u);
  for (const char* const term : {"<urn:book>", "<urn:g>"})
    EXPECT_NE(bed_->calls[0].body.find(term), std::string::npos) << bed_->calls[0].body;
}

TEST_F(SagaDatasetsTest, StepsHaveTheOwnersRightsInTheDataset) {
  BeginWithLogins();
  CreateBooks();
  const std::string allowed =
      R"({"name": "a", "do": {"update": "INSERT DATA { GRAPH <urn:g> { <urn:s> <urn:p> 1 } }"}})";
  ASSERT_EQ(bed_->Define("order", {allowed, SagaBed::MarkStep("b", R"("after": ["a"])")}), 201);
  Enter("ds");
  ASSERT_EQ(
      bed_->Ask("POST", "/users/alice/grants", "allow read,insert in books graph urn:g").status,
      200);
  LogIn("bob");
  Enter("books");
  EXPECT_EQ(bed_->Start("order/1"), 404);
  EXPECT_EQ(bed_->Ask("GET", "/sagas").status, 404);
  LogIn("alice");
  Enter("books");
  ASSERT_EQ(bed_->Start("order/1"), 201);
  EXPECT_EQ(bed_->Await("order/1"), "undone: a=undone b=failed");
}

TEST_F(SagaDatasetsTest, ADropStopsAndRemovesSagasAndTriggers) {
  Begin();
  CreateBooks();
  StartHangingOrder();
  ASSERT_EQ(CreateTrigger("order", "ordered"), 201);
  const std::string trigger = StrCat("saga/trigger/", BooksId(), "/on-ordered");
  ASSERT_NE(records().Find(trigger), nullptr);
  const auto holds_versions = [this](NodeId id) {
    return cluster_->node(id)->services().Get<Sagas>().HeldFrom().has_value();
  };
  EXPECT_TRUE(holds_versions(bed_->node));
  Enter("ds");
  ASSERT_EQ(bed_->Ask("DELETE", "/$/datasets/books").status, 200);
  CreateBooks();
  cluster_->world().RunFor(seconds(1));
  for (const NodeId id : cluster_->all_nodes()) EXPECT_FALSE(holds_versions(id)) << id;
  bed_->calls.clear();
  Update("INSERT DATA { <urn:a> <urn:ordered> 1 }");
  cluster_->world().RunFor(seconds(12));
  EXPECT_EQ(bed_->Paths(), "");
  EXPECT_EQ(bed_->Start("order/1"), 404);
  EXPECT_EQ(records().Find(trigger), nullptr);
  Enter("ds");
  const std::string report = Erase("&blocked-timeout=1");
  ASSERT_TRUE(report.starts_with(R"({"state": "done")")) << report;
  EXPECT_EQ(Occurrences("secret-buyer"), 0u);
}

TEST_F_IN(kOneShardVariant, SagaDatasetsTest, OnlyAnOperatorDropsAnUnreadableTrigger) {
  BeginWithLogins();
  DefineMarking("packed");
  Overwrite({{"saga/trigger/on-ordered", "damaged"}});
  EXPECT_EQ(CreateTrigger("packed", "ordered"), 409);
  LogIn("alice");
  EXPECT_EQ(bed_->Ask("DELETE", "/triggers/on-ordered").status, 403);
  LogIn("root");
  EXPECT_EQ(bed_->Ask("DELETE", "/triggers/on-ordered").status, 204);
  EXPECT_EQ(CreateTrigger("packed", "ordered"), 201);
}

TEST_F(SagaDatasetsTest, AnErasureReachesTheSagasOfTheDatasetsThatItCovers) {
  Begin();
  StartHangingOrder();
  CreateBooks();
  StartHangingOrder();
  Enter("ds");
  const http::Response erased =
      bed_->Ask("POST", "/erasures?dataset=books&force=true", "subject=urn:secret-buyer");
  ASSERT_EQ(erased.status, 200) << erased.body;
  EXPECT_EQ(bed_->Await("order/1", 0), "running: a=calling");
  Enter("books");
  EXPECT_EQ(bed_->Await("order/1", 0), "stuck: a=stuck");
  ASSERT_EQ(bed_->Start("order/2", R"({"x": "<urn:secret-buyer>"})"), 201);
  Enter("ds");
  EXPECT_NE(Erase("&blocked-timeout=1").find("1 of 'order' in the dataset books"),
            std::string::npos);
  const std::string report = Erase("&blocked-timeout=2&force=true");
  ASSERT_TRUE(report.starts_with(R"({"state": "done")")) << report;
  EXPECT_EQ(Occurrences("secret-buyer"), 0u);
}

TEST_F(SagaDatasetsTest, ResumingFindsASagaWhoseDefinitionARecoveryHasLost) {
  Begin();
  CreateBooks();
  StartHangingOrder();
  Overwrite({{StrCat("saga/definition/", BooksId(), "/order"), std::nullopt},
             {std::string(kRecoveryRecord), "1"}});
  bed_->answers.clear();
  EXPECT_EQ(bed_->Await("order/1", 10), "running: a=calling");
  EXPECT_EQ(bed_->Ask("POST", "/sagas/resume").status, 400);
  Enter("ds");
  EXPECT_NE(bed_->Ask("GET", "/sagas").body.find(R"("other_datasets": ["books"])"),
            std::string::npos);
  ASSERT_EQ(bed_->Ask("POST", "/sagas/resume").status, 200);
  Enter("books");
  EXPECT_EQ(bed_->Await("order/1"), "done: a=done");
}

TEST_F(SagaDatasetsTest, TasksNameASagaThatAFullDiskHoldsUp) {
  Begin();
  CreateBooks();
  bed_->answers["/a"] = SagaBed::kHold;
  ASSERT_EQ(
      bed_->Define("order", {SagaBed::CallStep("a"), SagaBed::MarkStep("b", R"("after": ["a"])")}),
      201);
  ASSERT_EQ(bed_->Start("order/1"), 201);
  for (const NodeId id : cluster_->all_nodes()) {
    sim::SimDisk& disk = cluster_->process(id).disk();
    disk.set_capacity_bytes(disk.used_bytes() + kReserveBytesMax + (32u << 20));
  }
  cluster_->world().RunFor(seconds(3));
  bed_->answers.clear();
  bed_->Release(200);
  cluster_->world().RunFor(seconds(30));
  Enter("ds");
  const std::string tasks = bed_->Ask("GET", "/tasks?jobs=all").body;
  EXPECT_NE(tasks.find("a saga 'order' in the dataset books cannot"), std::string::npos) << tasks;
}

TEST_F(SagaDatasetsTest, OnlyDsHasSagasUntilTheUpgradeIsFinalized) {
  Begin([](NodeId, NodeOptions* options) {
    options->replica.wire_version = kFormatsWithApplications;
  });
  EXPECT_EQ(bed_->Define("order", {SagaBed::MarkStep("a")}), 201);
  CreateBooks();
  EXPECT_EQ(bed_->Define("order", {SagaBed::MarkStep("a")}), 412);
}

}  // namespace
}  // namespace quadraft::node
