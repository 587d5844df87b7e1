// Tests that a restore repeats erasures in the dots of mergeable graphs.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <string>

#include "core/merge/dot.h"
#include "node/testing/elastic_cluster.h"
#include "node/testing/erased_restores.h"
#include "node/testing/merge_bed.h"

namespace quadraft::node {
namespace {

TEST(RestoredMergeErasuresTest, HiddenValuesGoAndAPeersErasureKeepsToItsGraph) {
  ElasticCluster cluster(1, {.nodes = 3, .shards = 2});
  ASSERT_TRUE(cluster.WaitUntilSettled());
  MergeBed hub(&cluster), ship = AddLoneSite(cluster, NodeId{51});
  ASSERT_EQ(hub.Create(), 201);
  ASSERT_EQ(ship.Join(hub), 200);
  ASSERT_EQ(hub.Add(":bob :name :alice-secret . :alice-secret :count 2 . :carol :home [ :tag "
                    "'secret home' ]"),
            200);
  ASSERT_EQ(hub.Insert(":carol :of :hub"), 200);
  cluster.world().RunFor(seconds(5));
  ASSERT_EQ(ship.Add(":bob :name 'Bob' . :alice-secret :count 3"), 200);
  ASSERT_EQ(ship.Sync(), "ok");
  ErasedChain chain;
  ASSERT_EQ(ExtendChain(hub, &chain), OkStatus());

  ASSERT_EQ(hub.Erase("subject=urn:alice-secret").status, 200);
  ASSERT_EQ(ship.Erase("subject=urn:carol").status, 200);
  ASSERT_EQ(ship.Sync(), "ok");
  const RestoreErasureOptions options{.newest = hub.List()};
  ASSERT_EQ(options.newest.size(), 2u);
  sim::ScratchEnv folder(1);
  for (const auto& restored : {RestoreErasedFolder(folder, chain, UINT64_MAX, options),
                               RestoreErasedStream(chain, UINT64_MAX, options)}) {
    ASSERT_EQ(restored.status(), OkStatus());
    EXPECT_EQ(restored->Lines(), hub.Quads());
    EXPECT_EQ(restored->Lines().size(), 2u);
    EXPECT_EQ(
        std::ranges::count_if(restored->quads,
                              [](const rdf::Quad& quad) { return merge::IsDotGraph(quad.graph); }),
        1);
    EXPECT_THAT(restored->sent, testing::Not(testing::HasSubstr("secret")));
  }
}

TEST(RestoredMergeErasuresTest, APeersErasureKeepsToItsDataset) {
  ElasticCluster cluster(1, {.nodes = 3, .shards = 2});
  ASSERT_TRUE(cluster.WaitUntilSettled());
  MergeBed first(&cluster), books(&cluster), ship = AddLoneSite(cluster, NodeId{51});
  ASSERT_EQ(books.UseNewDataset("books"), 200);
  ASSERT_EQ(first.Create(), 201);
  ASSERT_EQ(books.Create(), 201);
  ASSERT_EQ(first.Add(":carol :name 'kept'"), 200);
  ASSERT_EQ(books.Add(":carol :name 'secret'"), 200);
  ASSERT_EQ(ship.Join(books), 200);
  ErasedChain chain;
  ASSERT_EQ(ExtendChain(first, &chain), OkStatus());
  ASSERT_EQ(ship.Erase("subject=urn:carol").status, 200);
  ASSERT_EQ(ship.Sync(), "ok");
  const auto restored = RestoreErasedStream(chain, UINT64_MAX, {.newest = first.List()});
  ASSERT_EQ(restored.status(), OkStatus());
  EXPECT_EQ(restored->Lines().size(), 1u);
  EXPECT_THAT(restored->sent, testing::Not(testing::HasSubstr("secret")));
}

}  // namespace
}  // namespace quadraft::node
