// Tests erasures, the export of a subject and expiring graphs on simulated clusters.
#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "node/feature/term_holder.h"
#include "node/testing/privacy_bed.h"
#include "node/testing/saga_bed.h"
#include "store/testing/file_search.h"

namespace quadraft::node {
namespace {

constexpr std::string_view kOfAlice =
    ":alice-secret :name 'secret name' ; :home [ :street [ :text 'secret street' ] ] ; :in _:club "
    ". "
    ":bob :knows :alice-secret ; :says <<( :alice-secret :age 41 )>> . "
    "GRAPH :g { :carol :says <<( :bob :says <<( :bob :likes :alice-secret )>> )>> } "
    "GRAPH :alice-secret { :diary :text 'secret diary' } ";
constexpr std::string_view kOfOthers = ":bob :in _:club . _:club :name 'chess club' . ";

class PrivacyTest : public testing::Test {
 protected:
  void SetUp() override { Found(SagaBed::AllowShop); }
  void Found(SimCluster::Configure configure) {
    cluster_ = std::make_unique<SimCluster>(1, 3, sim::WorldOptions{}, 0, std::move(configure));
    bed_ = std::make_unique<PrivacyBed>(cluster_.get());
    ASSERT_TRUE(cluster_->WaitForLeader());
  }
  size_t FilesWith(std::string_view text) {
    size_t files = 0;
    for (const NodeId id : cluster_->all_nodes()) {
      const auto found = store::SearchFiles(cluster_->process(id).disk(), text);
      EXPECT_EQ(found.status(), OkStatus());
      files += found.value_or(std::vector<store::Occurrence>()).size();
    }
    return files;
  }
  bool AwaitQuads(size_t count, int wait_s) {
    for (int i = 0; i < wait_s && bed_->Quads().size() != count; ++i)
      cluster_->world().RunFor(seconds(1));
    return bed_->Quads().size() == count;
  }
  int Expire(std::string_view query) { return bed_->Ask("PUT", StrCat("/expiry?", query)).status; }

  std::unique_ptr<SimCluster> cluster_;
  std::unique_ptr<PrivacyBed> bed_;
};

TEST_F(PrivacyTest, AnErasureDeletesWhatTheExportShowsAndLeavesNoTrace) {
  ASSERT_EQ(bed_->Insert(StrCat(kOfAlice, kOfOthers)), 200);
  EXPECT_EQ(bed_->Ask("GET", "/backup/erasures").status, 204);
  QuadLines others = bed_->Quads();
  const QuadLines exported =
      QuadLinesOf(bed_->Ask("POST", "/export", "subject=urn:alice-secret").body);
  EXPECT_EQ(exported.size(), 9u);
  EXPECT_EQ(PrivacyBed::Field(bed_->Erase("subject=urn:alice-secret", "dry-run=true"), "quads"),
            "9");
  EXPECT_EQ(bed_->Quads(), others);
  EXPECT_TRUE(bed_->List().empty());

  const http::Response erased = bed_->Erase("subject=urn:alice-secret");
  ASSERT_EQ(erased.status, 200) << erased.body;
  EXPECT_EQ(PrivacyBed::Field(erased, "blank_nodes"), "2");
  std::erase_if(others, [&](const std::string& line) { return exported.contains(line); });
  EXPECT_EQ(others.size(), 2u);
  EXPECT_EQ(bed_->Quads(), others);
  EXPECT_EQ(bed_->List().at(0).terms.size(), 3u);
  EXPECT_EQ(bed_->Unfinished(), "1");
  EXPECT_GT(FilesWith("secret"), 0u);
  ASSERT_EQ(bed_->Compact(), "done");
  EXPECT_EQ(bed_->Unfinished(), "0");
  EXPECT_EQ(FilesWith("secret"), 0u);
  EXPECT_GT(FilesWith("chess club"), 0u);
}

TEST_F(PrivacyTest, AGraphGoesWithItsDescriptionAndItsRule) {
  ASSERT_EQ(bed_->Insert("GRAPH :g { :a :p 1 . :b :p [] } :g :by [ :p 2 ] . :a :p 3"), 200);
  ASSERT_EQ(Expire("graph=urn:g&after=1000"), 200);
  const http::Response erased = bed_->Erase("graph=urn:g");
  EXPECT_EQ(PrivacyBed::Field(erased, "quads"), "2") << erased.body;
  EXPECT_EQ(bed_->Quads().size(), 1u);
  EXPECT_EQ(bed_->Ask("GET", "/expiry").body, "{\"rules\": []}\n");
}

TEST_F(PrivacyTest, WrongRequestsChangeNothingAndQuoteNothing) {
  for (const char* const form : {"", "subject=secret", "subject=urn:a+secret", "urn:secret",
                                 "subject=urn:secret&graph=urn:g", "subject=urn:secret%zz",
                                 "subject=urn:secret&subject=urn:b"}) {
    const http::Response refused = bed_->Erase(form);
    EXPECT_EQ(refused.status, 400) << form;
    EXPECT_EQ(refused.body.find("secret"), std::string::npos) << refused.body;
  }
  EXPECT_EQ(bed_->Erase("subject=urn:a", "dryrun=true").status, 400);
  for (const char* const query : {"graph=urn:g", "graph=urn:g&after=0", "graph=g&after=1",
                                  "graph=urn:g&after=-1", "graph=urn:g&after=99999999999"})
    EXPECT_EQ(Expire(query), 400) << query;
  EXPECT_EQ(bed_->Ask("DELETE", "/expiry?graph=urn:g").status, 404);
  EXPECT_EQ(bed_->Ask("GET", "/backup/erasures").status, 204);
}

// Each round sends the insert a little later, so that some land between the read and the commit.
TEST_F(PrivacyTest, NoQuadFromBeforeTheCommitSurvives) {
  size_t rounds = 0;
  for (int delay_ms = 0; delay_ms < 48; delay_ms += 4, ++rounds) {
    const std::string iri = StrCat("urn:s", delay_ms);
    StatusOr<http::Response> erased = Unavailable("no answer");
    cluster_->Send(bed_->node, {.method = "POST", .path = "/erasures", .body = "subject=" + iri},
                   [&](StatusOr<http::Response> response) { erased = std::move(response); });
    cluster_->world().RunFor(microseconds(250 * delay_ms));
    const std::string object = rounds % 3 == 0 ? "<" + iri + ">" : "<<( <" + iri + "> :p 1 )>>";
    const http::Response inserted = bed_->Update(StrCat("INSERT DATA { :x :p ", object, " }"));
    ASSERT_TRUE(cluster_->world().RunUntilTrue([&] { return erased.ok(); }, seconds(20)));
    ASSERT_EQ(erased->status, 200) << erased->body;
    const bool before = std::stoull(PrivacyBed::Field(inserted, "log_index")) <
                        std::stoull(PrivacyBed::Field(*erased, "log_index"));
    EXPECT_EQ(bed_->Quads().size(), before ? 0u : 1u) << delay_ms;
    ASSERT_EQ(bed_->Update("CLEAR ALL").status, 200);
  }
  EXPECT_GT(bed_->List().size(), rounds) << "no triple term has slipped in";
}

TEST_F(PrivacyTest, EndedSagasGoAndUnfinishedOnesBlock) {
  SagaBed sagas(cluster_.get());
  sagas.Define("order", {SagaBed::CallStep("a", R"("timeout": 600)")});
  sagas.Start("order/1", R"({"x": "<urn:alice>"})");
  sagas.Start("order/2", R"({"x": "<urn:alice2>"})");
  ASSERT_EQ(sagas.Await("order/1"), "done: a=done");
  ASSERT_EQ(sagas.Await("order/2"), "done: a=done");
  sagas.answers["/a"] = SagaBed::kHold;
  sagas.Start("order/3", R"({"x": "urn:alice"})");
  ASSERT_TRUE(sagas.AwaitCalls(3));
  EXPECT_EQ(bed_->Erase("subject=urn:alice").status, 409);
  EXPECT_EQ(bed_->Erase("subject=urn:alice", "dry-run=true&force=true").status, 200);
  EXPECT_TRUE(bed_->List().empty());
  sagas.Release(200);
  ASSERT_EQ(sagas.Await("order/3"), "done: a=done");
  EXPECT_EQ(PrivacyBed::Field(bed_->Erase("subject=urn:alice"), "sagas"), "2");
  EXPECT_EQ(sagas.Ids(""), std::vector<std::string>{"2"});
}

// Makes every erasure fail after the sagas have taken their part in it.
class LateErasureObstacle : public TermHolder {
 public:
  Holder holder() const override { return Holder::kFurtherFeature; }
  Task<Status> AddToErasure(ErasureAttempt&) override { co_return Aborted("nothing was erased"); }
};

TEST_F(PrivacyTest, AForcedErasureThatFailsSaysWhatItHasCancelled) {
  SagaBed sagas(cluster_.get());
  sagas.Define("order", {SagaBed::CallStep("a", R"("timeout": 600)")});
  sagas.answers["/a"] = SagaBed::kHold;
  sagas.Start("order/1", R"({"x": "<urn:alice>"})");
  ASSERT_TRUE(sagas.AwaitCalls(1));
  cluster_->node(bed_->node)->services().Add<LateErasureObstacle>();

  const http::Response harmless = bed_->Erase("subject=urn:bob", "force=true");
  EXPECT_EQ(harmless.status, 409);
  EXPECT_TRUE(harmless.body.contains("Nothing was changed")) << harmless.body;
  const http::Response failed = bed_->Erase("subject=urn:alice", "force=true");
  EXPECT_EQ(failed.status, 409);
  EXPECT_TRUE(failed.body.contains("had already destroyed unfinished sagas (1;")) << failed.body;
  EXPECT_FALSE(failed.body.contains("Nothing was changed")) << failed.body;
}

TEST_F(PrivacyTest, APlaceIsAskedOnlyForNewEntriesAndCanBeForgotten) {
  ASSERT_EQ(bed_->ReportPlace("/backups", Hash128(), 1), 204);
  ASSERT_EQ(bed_->Erase("subject=urn:a").status, 200);
  EXPECT_EQ(bed_->Ask("GET", "/backup/erasures?known=0").status, 200);
  EXPECT_EQ(bed_->Ask("GET", "/backup/erasures?known=1").status, 204);
  ASSERT_EQ(bed_->Compact(), "done");
  const std::string report = bed_->Ask("GET", "/erasures").body;
  EXPECT_NE(report.find(R"("unconfirmed": ["/backups"], "holding": ["/backups"])"),
            std::string::npos)
      << report;
  EXPECT_EQ(bed_->Ask("DELETE", "/backup/place?name=/other").status, 404);
  EXPECT_EQ(bed_->Ask("DELETE", "/backup/place?name=/backups").status, 204);
  EXPECT_EQ(bed_->Unfinished(), "0");
}

TEST_F(PrivacyTest, OnlyTheGraphsWithADueRuleExpire) {
  ASSERT_EQ(bed_->Insert("GRAPH :due { :a :p 1, 2 } GRAPH :longer { :a :p 1 } "
                         "GRAPH :cancelled { :a :p 1 } :due :p 1"),
            200);
  for (const char* const graph : {"due", "longer", "cancelled"})
    ASSERT_EQ(Expire(StrCat("after=6&graph=urn:", graph)), 200);
  ASSERT_EQ(Expire("graph=urn:longer&after=600"), 200);
  ASSERT_EQ(bed_->Ask("DELETE", "/expiry?graph=urn:cancelled").status, 204);
  // The next leader must find the rules by itself.
  const NodeId leader = *cluster_->leader();
  cluster_->process(leader).Crash();
  cluster_->process(leader).StartAfter(seconds(2));
  cluster_->world().RunFor(seconds(4));
  EXPECT_EQ(bed_->Quads().size(), 5u);
  EXPECT_TRUE(AwaitQuads(3, 10));
  cluster_->world().RunFor(seconds(2));
  EXPECT_EQ(bed_->Quads().size(), 3u);
  const std::string rules = bed_->Ask("GET", "/expiry").body;
  EXPECT_NE(rules.find("urn:longer"), std::string::npos) << rules;
  EXPECT_EQ(rules.find("urn:due"), std::string::npos) << rules;
  EXPECT_TRUE(bed_->List().empty());
}

TEST_F(PrivacyTest, AnExpiredGraphIsErasedWithoutAnOperator) {
  ASSERT_EQ(bed_->Insert("GRAPH :secret-graph { :a :p 'a secret text' } :a :p 1"), 200);
  ASSERT_EQ(Expire("graph=urn:secret-graph&after=1&erase=true"), 200);
  ASSERT_TRUE(AwaitQuads(1, 10));
  for (int i = 0; i < 60 && bed_->Unfinished() != "0"; ++i) cluster_->world().RunFor(seconds(1));
  EXPECT_EQ(bed_->Unfinished(), "0");
  EXPECT_EQ(bed_->List().at(0).kind, privacy::ErasureKind::kExpiry);
  EXPECT_EQ(FilesWith("secret"), 0u);
}

TEST_F(PrivacyTest, AnExpiryRuleLeavesOtherDatasetsAlone) {
  constexpr std::string_view kVisits = "GRAPH :visits { :a :p 1 } :visits :about :a";
  const http::Headers in_books = {{"quadraft-dataset", "books"}};
  ASSERT_EQ(bed_->Ask("POST", "/$/datasets?dbName=books").status, 200);
  ASSERT_EQ(bed_->Insert(kVisits), 200);
  bed_->headers = in_books;
  ASSERT_EQ(bed_->Insert(kVisits), 200);
  bed_->headers.clear();
  ASSERT_EQ(Expire("graph=urn:visits&after=1&erase=true"), 200);
  ASSERT_TRUE(AwaitQuads(0, 10));
  for (int i = 0; i < 60 && bed_->Unfinished() != "0"; ++i) cluster_->world().RunFor(seconds(1));
  EXPECT_EQ(bed_->List().size(), 1u);
  bed_->headers = in_books;
  EXPECT_EQ(bed_->Quads().size(), 2u);
}

TEST_F(PrivacyTest, AnExpiryRuleCannotNameTheStoredGraphOfAnotherDataset) {
  ASSERT_EQ(bed_->Ask("POST", "/$/datasets?dbName=books").status, 200);
  bed_->headers = {{"quadraft-dataset", "books"}};
  ASSERT_EQ(bed_->Insert(":a :p 1"), 200);
  bed_->headers.clear();
  const std::string exported = bed_->Ask("POST", "/export", "subject=urn:a").body;
  const size_t begin = exported.find("urn:quadraft:dataset:");
  ASSERT_NE(begin, std::string::npos) << exported;
  const std::string stored = exported.substr(begin, exported.find('>', begin) - begin);
  EXPECT_EQ(Expire(StrCat("graph=", stored, "&after=1")), 400);
}

TEST_F(PrivacyTest, AnErasureStaysInTheDatasetThatItNames) {
  const auto quads_in = [this](const char* dataset) {
    bed_->headers = {{"quadraft-dataset", dataset}};
    return bed_->Quads().size();
  };
  for (const std::string dataset : {"books", "films"})
    ASSERT_EQ(bed_->Ask("POST", "/$/datasets?dbName=" + dataset).status, 200);
  for (const char* const dataset : {"books", "films", "ds"}) {
    ASSERT_EQ(quads_in(dataset), 0u);
    ASSERT_EQ(bed_->Insert("GRAPH :visits { :b :p :c } :visits :p 1 . :a :home [ :p 2 ]"), 200);
  }
  ASSERT_EQ(Expire("graph=urn:visits&after=600"), 200);
  bed_->headers.clear();
  EXPECT_EQ(bed_->Ask("POST", "/books/export", "subject=urn:b").body,
            "<urn:b> <urn:p> <urn:c> <urn:visits> .\n");
  EXPECT_EQ(bed_->Erase("subject=urn:a", "dataset=none").status, 404);
  EXPECT_EQ(bed_->Erase("subject=urn:a", "dataset=").status, 400);
  EXPECT_EQ(bed_->Ask("POST", "/books/erasures", "graph=urn:visits").status, 200);
  EXPECT_NE(bed_->Ask("GET", "/expiry").body.find("urn:visits"), std::string::npos);
  bed_->headers = {{"quadraft-dataset", "ds"}};
  EXPECT_EQ(bed_->Erase("subject=urn:a", "dataset=films").status, 400);
  const std::string stored = "graph=urn:quadraft:dataset:00112233445566ff:urn:visits";
  EXPECT_EQ(bed_->Erase(stored).status, 400);
  EXPECT_EQ(bed_->Erase("subject=urn:a").status, 200);
  EXPECT_EQ(quads_in("books"), 2u);
  EXPECT_EQ(quads_in("films"), 4u);
  EXPECT_EQ(quads_in("ds"), 2u);
  EXPECT_EQ(PrivacyBed::Field(bed_->Ask("GET", "/erasures"), "count"), "2");
}

TEST_F(PrivacyTest, NodesThatTakeTurnsNumberErasuresWithoutAGap) {
  uint64_t number = 0;
  // The long turn has more entries than the other node reads singly.
  for (const int erasures : {2, 1, 20, 2}) {
    bed_->node = bed_->node == NodeId{1} ? NodeId{2} : NodeId{1};
    for (int i = 0; i < erasures; ++i)
      ASSERT_EQ(PrivacyBed::Field(bed_->Erase("subject=urn:a"), "number"), StrCat(++number));
  }
}

TEST_F(PrivacyTest, AnUnfinishedSagaHoldsUpTheErasureOfAnExpiredGraphButNotItsDrop) {
  SagaBed sagas(cluster_.get());
  sagas.Define("order", {SagaBed::CallStep("a", R"("timeout": 600)")});
  sagas.answers["/a"] = SagaBed::kHold;
  sagas.Start("order/1", R"({"x": "<urn:g>"})");
  ASSERT_EQ(bed_->Insert("GRAPH :g { :a :p 1 }"), 200);
  ASSERT_EQ(Expire("graph=urn:g&after=1&erase=true"), 200);
  EXPECT_TRUE(AwaitQuads(0, 5));
  EXPECT_TRUE(bed_->List().empty());
  const std::string status =
      cluster_->Call(*cluster_->leader(), {.method = "GET", .path = "/status"})->body;
  EXPECT_NE(status.find(R"("overdue_graphs": 1)"), std::string::npos) << status;
  const std::string tasks = bed_->Ask("GET", "/tasks?jobs=all").body;
  EXPECT_NE(tasks.find("<urn:g> of the dataset ds"), std::string::npos) << tasks;
  sagas.Release(200);
  cluster_->world().RunFor(seconds(12));
  EXPECT_EQ(bed_->List().size(), 1u);
}

TEST_F(PrivacyTest, AFailedCompactionShowsInTheTasksAndDelaysNoRule) {
  const auto failing = [this] { return bed_->Ask("GET", "/tasks?jobs=failing").body; };
  // The leaders are balanced first, because a new leader repeats a failed compaction at once.
  cluster_->world().RunFor(seconds(30));
  // This gives the cluster its id, on which the cursors of feeds depend.
  ASSERT_EQ(bed_->Ask("POST", "/upgrade").status, 200);
  // Nobody reads this feed, so the compaction gives up.
  ASSERT_EQ(bed_->Ask("PUT", "/feeds/all").status, 201);
  ASSERT_EQ(bed_->Insert("GRAPH :g { :a :p 1 } GRAPH :h { :a :p 1 }"), 200);
  ASSERT_EQ(Expire("graph=urn:g&after=1&erase=true"), 200);
  cluster_->world().RunFor(seconds(90));
  EXPECT_NE(failing().find("compaction has failed"), std::string::npos) << failing();
  ASSERT_EQ(Expire("graph=urn:h&after=1"), 200);
  EXPECT_TRUE(AwaitQuads(0, 2));
  ASSERT_EQ(bed_->Compact("force=true"), "done");
  cluster_->world().RunFor(seconds(11));
  EXPECT_EQ(failing().find("expiry"), std::string::npos) << failing();
}

TEST_F(PrivacyTest, ASlowClockDoesNotShortenALifetime) {
  ASSERT_EQ(bed_->Insert("GRAPH :g { :a :p 1 }"), 200);
  cluster_->process(bed_->node).SetWallOffset(-seconds(3600));
  ASSERT_EQ(Expire("graph=urn:g&after=600"), 200);
  EXPECT_FALSE(AwaitQuads(0, 3));
}

TEST_F(PrivacyTest, AGraphExpiresOnlyInTheDatasetOfItsRule) {
  ASSERT_EQ(bed_->Ask("POST", "/$/datasets?dbName=books").status, 200);
  const http::Headers in_books = {{"quadraft-dataset", "books"}};
  for (const http::Headers& headers : {http::Headers(), in_books}) {
    bed_->headers = headers;
    ASSERT_EQ(bed_->Insert("GRAPH :g { :a :p 1 } GRAPH :h { :a :p 2 } :h :p 3 . :a :p 4"), 200);
  }
  ASSERT_EQ(Expire("graph=urn:g&after=1"), 200);
  ASSERT_EQ(Expire("graph=urn:h&after=2&erase=true"), 200);
  ASSERT_EQ(Expire("graph=urn:late&after=9000"), 200);
  EXPECT_TRUE(AwaitQuads(1, 30));
  bed_->headers.clear();
  EXPECT_EQ(bed_->Quads().size(), 4u);
  EXPECT_EQ(bed_->List().at(0).dataset.value_or(privacy::ErasedDataset()).name, "books");

  const std::string none = "{\"rules\": []}\n";
  EXPECT_EQ(bed_->Ask("GET", "/expiry").body, none);
  ASSERT_EQ(bed_->Erase("subject=urn:late", "dataset=ds").status, 200);
  EXPECT_NE(bed_->Ask("GET", "/expiry", "", in_books).body.find("urn:late"), std::string::npos);
  ASSERT_EQ(bed_->Erase("subject=urn:late").status, 200);
  EXPECT_EQ(bed_->Ask("GET", "/expiry", "", in_books).body, none);
}

TEST_F(PrivacyTest, ARuleEndsWithItsDataset) {
  ASSERT_EQ(bed_->Ask("POST", "/$/datasets?dbName=books").status, 200);
  ASSERT_EQ(bed_->Ask("PUT", "/books/expiry?graph=urn:g&after=10&erase=true").status, 200);
  ASSERT_EQ(bed_->Ask("DELETE", "/$/datasets/books").status / 100, 2);
  ASSERT_EQ(bed_->Ask("POST", "/$/datasets?dbName=books").status, 200);
  bed_->headers = {{"quadraft-dataset", "books"}};
  ASSERT_EQ(bed_->Insert("GRAPH :g { :a :p 1 }"), 200);
  EXPECT_FALSE(AwaitQuads(0, 15));
  bed_->headers.clear();
  EXPECT_TRUE(bed_->List().empty());
}

}  // namespace
}  // namespace quadraft::node
