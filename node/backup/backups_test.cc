// Backups of a simulated cluster, whose nodes die while they send them.
#include "node/backup/backups.h"

#include <gtest/gtest.h>

#include <memory>
#include <optional>

#include "node/backup/restore.h"
#include "node/testing/backup_chain.h"
#include "node/testing/sim_cluster.h"
#include "node/testing/variants.h"
#include "sim/world/scratch_env.h"
#include "store/backup/piece_maker.h"

namespace quadraft::node {
namespace {

constexpr size_t kChunkBytes = 1000;
// With pieces of this size, a client keeps every chunk that has arrived.
constexpr size_t kOneChunkPerPiece = 1;
// The sender crashes right after the chunk that has this byte. A whole backup has over 30,000.
constexpr size_t kCrashAtBytes[] = {4000, 7000, 10'000, 13'000, 16'000, 19'000};
constexpr size_t kNoCrash = 0;

class BackupsTest : public testing::Test {
 protected:
  void FoundAndFill(uint64_t seed) {
    cluster_ = std::make_unique<SimCluster>(seed, 3, sim::WorldOptions{}, 0,
                                            [](NodeId, NodeOptions* options) {
                                              options->state.index.recent_rows_max = 64;
                                              options->state.retention = 1'000'000;
                                              options->replica.snapshot_chunk_bytes = kChunkBytes;
                                            });
    ASSERT_TRUE(cluster_->WaitForLeader());
    ASSERT_EQ(cluster_->Call(NodeId{1}, {.method = "POST", .path = "/upgrade"})->status, 200);
    Write(0, 40);
  }

  void Write(int from, int to) {
    for (int i = from; i < to; ++i) {
      std::string text = StrCat("DELETE WHERE { <http://e/s", i / 2, "> ?p ?o } ; INSERT DATA {");
      for (int j = 0; j < 20; ++j)
        StrAppend(&text, " <http://e/s", i, "> <http://e/p", j, "> \"", i * j,
                  " and a text of some length, so that there is more to send\" .");
      ASSERT_EQ(cluster_->Update(Sender(), text + " }")->status, 200);
    }
  }

  NodeId Sender() { return TestIsElastic() ? kShardlessNode : cluster_->follower(); }

  // Feeds the answer to `request` into `maker`, and returns the pieces. Unless `crash_at` is
  // kNoCrash, the sender crashes and restarts as soon as so many bytes have arrived.
  template <typename Maker>
  std::vector<typename Maker::Piece> Receive(http::Request request, Maker& maker, size_t crash_at) {
    const NodeId sender = Sender();
    // At this rate the sender pauses after each chunk, so the crash comes before it has sent all.
    // Each change of a record, such as a mark of the history, puts the setting's rate back.
    const auto slow_down = [&] {
      cluster_->node(sender)->replicas().throttle().SetRate(10 * kChunkBytes);
    };
    if (crash_at != kNoCrash) slow_down();
    std::vector<typename Maker::Piece> pieces;
    bool ended = false;
    const auto feed = [&](std::string_view bytes) {
      EXPECT_EQ(maker.Feed(bytes), OkStatus());
      while (auto piece = maker.Take()) pieces.push_back(*std::move(piece));
    };
    cluster_->Stream(sender, std::move(request), feed, [&](const auto&) { ended = true; });
    sim::World& world = cluster_->world();
    if (crash_at != kNoCrash) {
      const auto has_arrived = [&] {
        slow_down();
        return maker.bytes_fed() >= crash_at;
      };
      EXPECT_TRUE(world.RunUntilTrue(has_arrived, seconds(60)));
      cluster_->process(sender).Crash();
    }
    EXPECT_TRUE(world.RunUntilTrue([&] { return ended; }, seconds(3601)));
    cluster_->process(sender).Start();
    // In a classic cluster the other follower sends the rest.
    if (TestIsElastic()) world.RunFor(seconds(2));
    EXPECT_TRUE(cluster_->WaitForLeader());
    return pieces;
  }

  void ExpectContentOfCluster(const store::GraphState& restored) {
    const Shards& shards = cluster_->node(cluster_->holders().back())->shards();
    EXPECT_EQ(restored.quad_count(), shards.quad_count());
    EXPECT_EQ(restored.content_digest(), shards.content_digest());
    EXPECT_EQ(restored.CheckConsistency(), OkStatus());
  }

  std::unique_ptr<SimCluster> cluster_;
};

// GET /backup sends a copy of the state.
class StateBackupTest : public BackupsTest {
 protected:
  struct Backup {
    std::vector<std::string> pieces;
    std::string base, cluster;
    bool complete = false;
  };

  // Asks for what `backup` lacks, as a client does, and returns the size of the answer.
  uint64_t Continue(Backup* backup, size_t crash_at) {
    store::PieceMaker maker(backup->pieces.size(), kOneChunkPerPiece);
    const std::string query =
        StrCat("cluster=", backup->cluster, "&base=", HexEncode(backup->base));
    for (auto& piece :
         Receive({.method = "GET", .path = "/backup", .query = query}, maker, crash_at)) {
      const std::string records = *store::DecodeBackupPiece(piece.bytes, piece.number);
      backup->base = store::BaseOfPiece(records)->value_or("");
      backup->pieces.push_back(std::move(piece.bytes));
    }
    if (maker.stream()) backup->cluster = maker.stream()->cluster;
    backup->complete = maker.end().has_value();
    return maker.bytes_fed();
  }

  void ExpectRestores(const Backup& backup) {
    ASSERT_TRUE(backup.complete);
    sim::ScratchEnv env(7);
    const auto restore = Restore::Begin(env, {.id = NodeId{1}, .kv = store::KvOptions::Small()});
    ASSERT_EQ(restore.status(), OkStatus());
    for (size_t i = 0; i < backup.pieces.size(); ++i) {
      const std::string records = *store::DecodeBackupPiece(backup.pieces[i], i);
      for (const store::BackupRecord& record : BackupRecordsOf(records))
        ASSERT_EQ((*restore)->Add(record), OkStatus());
    }
    ExpectContentOfCluster((*restore)->state());
  }
};

TEST_F_IN(kOneShardVariant, StateBackupTest, ResumesAfterACrashAndThenSendsOnlyChanges) {
  for (const size_t crash_at : kCrashAtBytes) {
    SCOPED_TRACE(StrCat("crash at byte ", crash_at));
    ASSERT_NO_FATAL_FAILURE(FoundAndFill(/*seed=*/crash_at));
    Backup unbroken, backup;
    const uint64_t whole_bytes = Continue(&unbroken, kNoCrash);
    Continue(&backup, crash_at);
    ASSERT_FALSE(backup.complete);
    EXPECT_LT(Continue(&backup, kNoCrash), whole_bytes - crash_at / 2);
    ExpectRestores(backup);

    Write(40, 43);
    EXPECT_LT(Continue(&backup, kNoCrash), whole_bytes / 2);
    ExpectRestores(backup);
  }
}

// With several shards this is the older kind of backup, which is always full (docs/backups.md).
TEST_F_IN(kShardedVariant | kElasticVariant, StateBackupTest, BeginsAnewAfterACrash) {
  for (const size_t crash_at : kCrashAtBytes) {
    SCOPED_TRACE(StrCat("crash at byte ", crash_at));
    ASSERT_NO_FATAL_FAILURE(FoundAndFill(/*seed=*/crash_at));
    Backup backup;
    Continue(&backup, crash_at);
    ASSERT_FALSE(backup.complete);
    Write(40, 43);
    Continue(&backup, kNoCrash);
    ExpectRestores(backup);
  }
}

// GET /backup/ranges sends the changes of each bucket since an earlier backup.
class RangeBackupTest : public BackupsTest {
 protected:
  // Asks for what the last increment of `chain` lacks, and returns the size of the answer.
  uint64_t Continue(std::vector<ReceivedIncrement>* chain, size_t crash_at) {
    const store::BackupStream base =
        chain->size() > 1 ? (*chain)[chain->size() - 2].progress.stream : store::BackupStream();
    store::IncrementMaker maker({.cluster = base.cluster,
                                 .since = Timestamp(base.index.value()),
                                 .stored = chain->back().progress,
                                 .piece_bytes = kOneChunkPerPiece});
    const http::Request request{.method = "GET", .path = "/backup/ranges", .query = maker.Query()};
    for (const auto& piece : Receive(request, maker, crash_at)) chain->back().Add(piece);
    return maker.bytes_fed();
  }

  void ExpectRestores(const std::vector<ReceivedIncrement>& chain) {
    ASSERT_TRUE(chain.back().progress.complete());
    sim::ScratchEnv env(7);
    const auto restore = RestoreBackupChain(env, chain);
    ASSERT_EQ(restore.status(), OkStatus());
    ASSERT_EQ((*restore)->Result().status(), OkStatus());
    ExpectContentOfCluster((*restore)->state());
  }
};

TEST_F_IN(kShardedVariant | kElasticVariant, RangeBackupTest,
          ResumesAfterACrashAndThenSendsOnlyChanges) {
  for (const size_t crash_at : kCrashAtBytes) {
    SCOPED_TRACE(StrCat("crash at byte ", crash_at));
    ASSERT_NO_FATAL_FAILURE(FoundAndFill(/*seed=*/crash_at));
    std::vector<ReceivedIncrement> unbroken(1), chain(1);
    const uint64_t whole_bytes = Continue(&unbroken, kNoCrash);
    Continue(&chain, crash_at);
    ASSERT_TRUE(chain.back().progress.can_resume());
    EXPECT_LT(Continue(&chain, kNoCrash), whole_bytes - crash_at / 2);
    ExpectRestores(chain);

    Write(40, 43);
    chain.emplace_back();
    EXPECT_LT(Continue(&chain, kNoCrash), whole_bytes / 2);
    ExpectRestores(chain);
  }
}

}  // namespace
}  // namespace quadraft::node
