// Small updates do not wait for a large one, with one shard and with several.
#include <gtest/gtest.h>

#include <string>

#include "node/testing/sharded_cluster.h"

namespace quadraft::node {
namespace {

class SmallBesideLargeTest : public testing::Test {
 protected:
  static constexpr size_t kPieceBytes = 2048;

  void SetUp() override {
    ASSERT_TRUE(cluster_.WaitForAllLeaders());
    cluster_.world().RunFor(seconds(1));
    leader_ = cluster_.LeaderOf(0);
    subject_ = cluster_.SubjectIn(0);
    // The first leader is ready once it has committed an update.
    ASSERT_EQ(Update(StrCat("INSERT DATA { ", subject_, " <urn:size> 'large' }")), 200);
  }
  Shard& FirstShard() { return cluster_.node(leader_)->shards()[0]; }
  int Update(std::string text) {
    return ShardedCluster::StatusOf(cluster_.Update(leader_, std::move(text)));
  }
  // Returns quads of `subject` that fill several hundred pieces of the log.
  static std::string ManyQuads(const std::string& subject) {
    std::string quads;
    for (int i = 0; i < 2000; ++i)
      StrAppend(&quads, subject, " <urn:large> '", std::string(200, 'x'), i, "' . ");
    return quads;
  }
  // Sends `text`, and runs until its first piece is in the log of the first shard.
  void BeginLarge(std::string text) {
    const auto last_index = [this] {
      return cluster_.node(leader_)->replicas().last_index(FirstShard().group());
    };
    const LogIndex before = last_index();
    cluster_.Send(leader_, SimCluster::UpdateRequest(std::move(text)),
                  [this](const StatusOr<http::Response>& response) {
                    large_status_ = ShardedCluster::StatusOf(response);
                  });
    ASSERT_TRUE(cluster_.world().RunUntilTrue([&] { return last_index() > before; }, seconds(5)));
  }
  void ExpectThatASmallUpdatePasses() {
    const auto large_quads = [this] { return FirstShard().state().quad_count() - 1; };
    EXPECT_EQ(Update(StrCat("INSERT DATA { ", subject_, " <urn:small> 1 }")), 200);
    EXPECT_EQ(large_quads(), 1u) << "the small update was applied after the large one";
    AwaitLarge();
  }
  void AwaitLarge() {
    ASSERT_TRUE(cluster_.world().RunUntilTrue([this] { return large_status_ != 0; }, seconds(30)));
    EXPECT_EQ(large_status_, 200);
  }
  std::string CountOfLargeQuads() {
    return cluster_.Select(NodeId{3}, "SELECT (COUNT(*) AS ?n) { ?s <urn:large> ?o }");
  }

  ShardedCluster cluster_{/*seed=*/1, TestShards(), [](NodeId, NodeOptions* options) {
                            options->replica.piece_bytes = kPieceBytes;
                            options->replica.raft.append_bytes_max = kPieceBytes;
                            options->replica.raft.inflight_messages_max = 1;
                            options->replica.placement_interval = Duration(0);
                          }};
  NodeId leader_;
  std::string subject_;
  int large_status_ = 0;
};

TEST_F(SmallBesideLargeTest, SmallUpdatePassesALargeOneOfItsShard) {
  BeginLarge(StrCat("INSERT DATA { ", ManyQuads(subject_), "}"));
  ExpectThatASmallUpdatePasses();
  EXPECT_EQ(CountOfLargeQuads(), "2000\n");
}

TEST_F(SmallBesideLargeTest, SmallUpdatePassesALargeOneOfSeveralShards) {
  const std::string other = TestShards() > 1 ? cluster_.SubjectIn(1) : "<urn:other>";
  BeginLarge(StrCat("INSERT DATA { ", ManyQuads(subject_), ManyQuads(other), "}"));
  ExpectThatASmallUpdatePasses();
  EXPECT_EQ(CountOfLargeQuads(), "4000\n");
}

TEST_F(SmallBesideLargeTest, SmallUpdateWaitsIfItChangesWhatTheLargeOneHasRead) {
  const std::string read = StrCat(subject_, " <urn:size> 'large'");
  BeginLarge(StrCat("INSERT { ", ManyQuads(subject_), "} WHERE { ", read, " }"));
  EXPECT_EQ(Update(StrCat("DELETE DATA { ", read, " }")), 200);
  EXPECT_EQ(FirstShard().state().quad_count(), 2000u);
  AwaitLarge();
}

}  // namespace
}  // namespace quadraft::node
