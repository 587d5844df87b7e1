// Backups of a simulated cluster, whose nodes die while they send them.
#include "node/backup/backups.h"

#include <gtest/gtest.h>

#include <optional>

#include "node/backup/restore.h"
#include "node/testing/sim_cluster.h"
#include "sim/world/scratch_env.h"
#include "store/backup/piece_maker.h"

namespace quadraft::node {
namespace {

constexpr int kSeeds = 12;

class BackupsTest : public testing::TestWithParam<int> {
 protected:
  BackupsTest()
      : cluster_(static_cast<uint64_t>(GetParam()), 3, {}, 0, [](NodeId, NodeOptions* options) {
          options->state.index.recent_rows_max = 64;
          options->state.retention = 1'000'000;
          options->replica.snapshot_chunk_bytes = 1000;
        }) {}

  void Write(int from, int to) {
    for (int i = from; i < to; ++i) {
      std::string text =
          "DELETE WHERE { <http://e/s" + std::to_string(i / 2) + "> ?p ?o } ; INSERT DATA {";
      for (int j = 0; j < 20; ++j)
        StrAppend(&text, " <http://e/s", i, "> <http://e/p", j, "> \"", i * j,
                  " and a text of some length, so that there is more to send\" .");
      ASSERT_EQ(cluster_.Update(cluster_.follower(), text + " }")->status, 200);
    }
  }

  // As a client does that goes on with what it has. `crash`: the node dies in the midst.
  void TakeBackup(bool crash) {
    for (int tries = 0; tries < 20; ++tries) {
      const NodeId source = cluster_.follower();
      store::PieceMaker maker(pieces_.size(), /*piece_bytes=*/2000);
      std::optional<StatusOr<http::Response>> done;
      http::Request request{.method = "GET",
                            .path = "/backup",
                            .query = StrCat("cluster=", cluster_id_, "&base=", HexEncode(base_)),
                            .headers = {},
                            .body = {}};
      cluster_.Stream(
          source, std::move(request),
          [&](std::string_view bytes) { ASSERT_TRUE(maker.Feed(bytes).ok()); },
          [&](StatusOr<http::Response> answer) { done = std::move(answer); });
      const bool dies = crash && tries == 0;
      ASSERT_TRUE(cluster_.world().RunUntilTrue(
          [&] { return done.has_value() || (dies && maker.bytes_fed() > 6000); }, seconds(60)));
      if (!done) {
        cluster_.process(source).Crash();
        cluster_.world().RunUntilTrue([&] { return done.has_value(); }, seconds(60));
        cluster_.process(source).Start();
        ASSERT_TRUE(cluster_.WaitForLeader());
      }
      while (auto piece = maker.Take()) {
        base_ = BaseOf(piece->bytes, piece->number);
        pieces_.push_back(std::move(piece->bytes));
      }
      if (maker.stream()) cluster_id_ = maker.stream()->cluster;
      if (!maker.end()) continue;
      resumed_ += tries;
      end_ = *maker.end();
      return;
    }
    FAIL() << "no backup comes to its end";
  }
  static std::string BaseOf(std::string_view piece, uint64_t number) {
    return store::BaseOfPiece(*store::DecodeBackupPiece(piece, number))->value_or("");
  }

  void RestoreAndCompare() {
    sim::ScratchEnv env(7);
    const auto restore = Restore::Begin(env, {.id = NodeId{1}, .kv = store::KvOptions::Small()});
    ASSERT_TRUE(restore.ok()) << ToString(restore.status());
    for (size_t i = 0; i < pieces_.size(); ++i) {
      const std::string records = *store::DecodeBackupPiece(pieces_[i], i);
      std::string_view in = records;
      store::BackupRecord record;
      while (*store::GetBackupRecord(&in, &record)) {
        const Status added = (*restore)->Add(record);
        ASSERT_TRUE(added.ok()) << ToString(added);
      }
    }
    const store::GraphState& state = (*restore)->state();
    EXPECT_EQ(state.quad_count(), end_->quad_count);
    EXPECT_EQ(state.content_digest(), end_->digest);
    const Status sound = state.CheckConsistency();
    EXPECT_TRUE(sound.ok()) << ToString(sound);
  }

  SimCluster cluster_;
  std::vector<std::string> pieces_;
  std::string base_, cluster_id_;
  std::optional<store::SnapshotEnd> end_;
  int resumed_ = 0;
};

TEST_P(BackupsTest, WhatIsRestoredIsWhatWasThere) {
  ASSERT_TRUE(cluster_.WaitForLeader());
  ASSERT_EQ(
      cluster_
          .Call(NodeId{1},
                {.method = "POST", .path = "/upgrade", .query = {}, .headers = {}, .body = {}})
          ->status,
      200);
  Write(0, 40);
  TakeBackup(/*crash=*/true);
  ASSERT_TRUE(end_);
  EXPECT_EQ(end_->digest, cluster_.node(*cluster_.leader())->shards().content_digest());
  // With several shards some seeds have sent the whole backup before the crash.
  EXPECT_TRUE(resumed_ > 0 || TestShards() > 1);
  RestoreAndCompare();
  const size_t whole = pieces_.size();

  Write(40, 43);                          // A little more: a backup of changes upon the first.
  if (TestShards() > 1) pieces_.clear();  // Several shards send a whole backup each time.
  TakeBackup(/*crash=*/false);
  if (TestShards() == 1) {
    EXPECT_LT(pieces_.size() - whole, whole);
  }
  EXPECT_EQ(end_->digest, cluster_.node(*cluster_.leader())->shards().content_digest());
  RestoreAndCompare();
}

INSTANTIATE_TEST_SUITE_P(Seeds, BackupsTest, testing::Range(1, 1 + kSeeds));

}  // namespace
}  // namespace quadraft::node
