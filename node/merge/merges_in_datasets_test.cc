// Tests mergeable graphs in further datasets, and with a record that cannot be read.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "node/merge/context.h"
#include "node/testing/merge_bed.h"

namespace quadraft::node {
namespace {

using testing::HasSubstr;
using testing::Not;

// The cluster has the graph in `ds` and in `books`. The ship has joined the latter.
class MergesInDatasetsTest : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(cluster_.WaitForLeader());
    ASSERT_EQ(books_.UseNewDataset("books"), 200);
    ASSERT_EQ(ship_.UseNewDataset("cargo"), 200);
    ASSERT_EQ(first_.Create(), 201);
    ASSERT_EQ(books_.Create(), 201);
    ASSERT_EQ(ship_.Join(books_), 200);
  }
  void ExpectNoQuadIsStored() {
    cluster_.world().RunFor(seconds(10));
    for (const auto& part : cluster_.node(cluster_.holders().front())->shards().all()) {
      if (!part.shard->is_local()) continue;
      EXPECT_EQ(part.shard->state().whole_content().quads, 0u);
    }
  }
  static Task<void> DamageRecord(const FeatureContext& context) {
    const std::string name = StrCat("merge/graph/", merge::GraphIdOf(kStock)), value = "\xff\xff";
    const Status set = co_await SetRecord(context, name, value);
    EXPECT_EQ(set, OkStatus());
  }

  SimCluster cluster_{1};
  MergeBed first_{&cluster_}, books_{&cluster_};
  MergeBed ship_ = AddLoneSite(cluster_, NodeId{51});
};

TEST_F(MergesInDatasetsTest, SitesConvergeWhateverTheirDatasetsAreCalled) {
  MergeBed shop = AddLoneSite(cluster_, NodeId{52});
  ASSERT_EQ(shop.Join(books_), 200);
  ASSERT_EQ(first_.Add(":a :count 100"), 200);
  ASSERT_EQ(books_.Add(":a :count 1 ; :tag 1"), 200);
  ASSERT_EQ(shop.Add(":a :count 2"), 200);
  ASSERT_EQ(ship_.Add(":a :tag 2"), 200);
  EXPECT_THAT(ship_.Command("differences").body, HasSubstr(StrCat(" <", kStock, "> .")));
  for (MergeBed* site : {&ship_, &shop, &ship_}) ASSERT_EQ(site->Sync(), "ok");
  EXPECT_THAT(ship_.rounds, Not(HasSubstr("tree")));
  ASSERT_EQ(books_.Update("DROP ALL").status, 200);
  for (MergeBed* site : {&books_, &ship_, &shop}) {
    EXPECT_EQ(site->Shown(), "a,count,3 a,tag,1 a,tag,2 ");
    EXPECT_EQ(site->Fact("root"), shop.Fact("root"));
  }
  EXPECT_EQ(first_.Shown(), "a,count,100 ");
  const std::string conflicts = "SELECT DISTINCT ?g { GRAPH qr:conflicts { [] qr:graph ?g } }";
  EXPECT_EQ(books_.Rows(conflicts), "quadraft:merge:stock ");
  EXPECT_EQ(first_.Rows(conflicts), "");

  ASSERT_EQ(ship_.Join(books_, R"(, "every_seconds": 1)"), 200);
  ASSERT_EQ(books_.Update(StrCat("DROP GRAPH <", kStock, ">")).status, 200);
  cluster_.world().RunFor(seconds(5));
  EXPECT_EQ(ship_.Shown(), "");
}

TEST_F(MergesInDatasetsTest, AStoredNameLeadsIntoNoOtherDataset) {
  const auto books = FindDataset(cluster_.node(books_.node)->state().records(), "books");
  const MergeableName name{books.value_or(DatasetRecord()).id, std::string(kStock)};
  EXPECT_EQ(first_.Ask("GET", "/merges/conflicts?graph=" + name.Stored().value).status, 400);
}

TEST_F(MergesInDatasetsTest, ExchangedErasuresStayInTheirDataset) {
  for (MergeBed* site : {&first_, &books_})
    ASSERT_EQ(site->Add(":a :count 1 . :b :count 1 . :c :count 1"), 200);
  ASSERT_EQ(ship_.Sync(), "ok");
  ASSERT_EQ(ship_.Erase("subject=urn:a").status, 200);
  ASSERT_EQ(first_.Erase("subject=urn:b", "dataset=ds").status, 200);
  ASSERT_EQ(first_.Erase("subject=urn:c").status, 200);
  EXPECT_THAT(first_.Ask("GET", "/erasures").body,
              HasSubstr(R"("unconfirmed": 1, "dataset": "books")"));
  ASSERT_EQ(ship_.Sync(), "ok");
  EXPECT_EQ(first_.Shown(), "a,count,1 ");
  for (MergeBed* site : {&books_, &ship_}) {
    EXPECT_EQ(site->Shown(), "b,count,1 ");
    EXPECT_EQ(site->Fact("dots"), "1");
  }
}

TEST_F(MergesInDatasetsTest, ADropRemovesAllStateAndDeletesNothingElsewhere) {
  ASSERT_EQ(first_.Command("leave").status, 200);
  ASSERT_EQ(books_.Add(":a :tag 1"), 200);
  ASSERT_EQ(ship_.Sync(), "ok");
  ASSERT_EQ(first_.Ask("DELETE", "/$/datasets/books").status, 200);
  ExpectNoQuadIsStored();
  EXPECT_THAT(ship_.Sync(), HasSubstr("there is no dataset"));
  ASSERT_EQ(books_.UseNewDataset("books"), 200);
  EXPECT_EQ(books_.Add(":a :tag 2"), 400);
  ASSERT_EQ(books_.Create(), 201);
  ASSERT_EQ(ship_.Sync(), "ok");
  EXPECT_EQ(books_.Shown(), "a,tag,1 ");
}

TEST_F(MergesInDatasetsTest, ADamagedRecordStopsWritesUntilTheSiteLeaves) {
  ASSERT_EQ(first_.Add(":a :tag 1"), 200);
  const auto& context = cluster_.node(first_.node)->services().Get<FeatureContext>();
  context.tasks.Spawn(DamageRecord(context));
  cluster_.world().RunFor(seconds(2));
  for (const http::Response& refusal :
       {first_.Write("DELETE DATA", ":a :tag 1"), first_.Write("INSERT DATA", ":a :tag 2"),
        first_.Erase("subject=urn:b"), first_.Ask("GET", "/merges"), first_.Command("create")})
    EXPECT_THAT(refusal.body, HasSubstr("merge leave --force"));
  EXPECT_EQ(first_.Shown(), "a,tag,1 ");
  EXPECT_EQ(books_.Add(":a :tag 2"), 200);
  for (MergeBed* site : {&first_, &books_})
    EXPECT_EQ(MergeBed::Field(site->Command("leave", R"(, "force": true)"), "removed"), "1");
  ExpectNoQuadIsStored();
  EXPECT_EQ(first_.Create(), 201);
}

}  // namespace
}  // namespace quadraft::node
