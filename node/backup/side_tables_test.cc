// A side table that the product does not know goes through the life of a simulated cluster.
#include <gtest/gtest.h>

#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "node/backup/reshard.h"
#include "node/backup/restore_batches.h"
#include "node/shard/side_table_proposal.h"
#include "node/testing/backup_chain.h"
#include "node/testing/elastic_cluster.h"
#include "sim/world/scratch_env.h"
#include "store/backup/view_snapshot.h"
#include "store/state/side_table_testing.h"
#include "store/testing/file_search.h"

namespace quadraft::node {
namespace {

class ClusterSideTablesTest : public testing::Test {
 protected:
  static constexpr NodeId kNode{1};
  static constexpr uint32_t kLow = 1, kHigh = kShardBucketCount - 1;

  // Zero replicas make a classic cluster.
  void Found(uint32_t shards, uint32_t replicas) {
    cluster_ = nullptr;
    const ElasticCluster::Shape shape{
        .nodes = replicas == 0 ? 3 : 4, .shards = shards, .replicas = replicas};
    cluster_ = std::make_unique<ElasticCluster>(1, shape, [](NodeId, NodeOptions* options) {
      options->state.keyed_tables = store::kTablesWithNotes;
    });
    ASSERT_TRUE(replicas == 0 ? cluster_->WaitForLeader() : cluster_->WaitUntilSettled());
    Post("/upgrade");
  }

  void Post(const std::string& path, const std::string& query = {}, const std::string& body = {}) {
    const http::Request request{.method = "POST", .path = path, .query = query, .body = body};
    http::Response response{.status = 503};
    for (int tries = 0; response.status == 503 && tries < 5; ++tries) {
      response = cluster_->Call(kNode, request).value();
      cluster_->world().RunFor(seconds(1));
    }
    ASSERT_EQ(response.status / 100, 2) << path << "?" << query << ": " << response.body;
  }

  template <typename T>
  static Task<void> Keep(Task<T> task, std::shared_ptr<T> result) {
    *result = co_await std::move(task);
  }

  Status Propose(uint32_t bucket, const std::string& payload) {
    const auto result = std::make_shared<Status>(Unavailable("no leader has answered"));
    for (const NodeId id : cluster_->Running()) {
      Shard& shard = *cluster_->node(id)->shards().OfBucket(bucket).shard;
      if (shard.leads()) Spawn(Keep(ProposeToSideTable(shard, payload), result));
    }
    cluster_->world().RunFor(seconds(1));
    return *result;
  }

  // The note takes the timestamp of a new update, which is returned.
  uint64_t Write(uint32_t bucket, std::string_view text) {
    const auto response =
        cluster_->Update(kNode, StrCat("INSERT DATA { <urn:s> <urn:p> ", ++updates_, " }"));
    const uint64_t at = nlohmann::json::parse(response->body).at("log_index");
    const bool stamped = cluster_->node(kNode)->shards().stamped();
    EXPECT_EQ(Propose(bucket, store::NoteEntry(stamped ? at : 0, bucket, text)), OkStatus());
    notes_[bucket] = text;
    return at;
  }

  static void ExpectPart(const store::GraphState& state, BucketRange buckets,
                         store::NoteTexts notes) {
    std::erase_if(notes, [&](const auto& note) { return !buckets.Contains(note.first); });
    EXPECT_EQ(store::NotesIn(state), notes) << buckets;
  }

  // Every replica must have exactly the notes of its buckets.
  void ExpectInShards(size_t shards) {
    cluster_->world().RunFor(seconds(3));
    ASSERT_TRUE(cluster_->WaitUntilSettled());
    size_t replicas = 0;
    for (const NodeId id : cluster_->Running()) {
      for (const Shards::Part& part : cluster_->node(id)->shards().all()) {
        if (!part.shard->is_local()) continue;
        ++replicas;
        ExpectPart(part.shard->state(), part.buckets, notes_);
      }
    }
    EXPECT_EQ(replicas, 3 * shards);
  }

  void BackUp() {
    const store::BackupStream base =
        chain_.empty() ? store::BackupStream() : chain_.back().progress.stream;
    store::IncrementMaker maker({.cluster = base.cluster, .since = Timestamp(base.index.value())});
    ASSERT_EQ(maker.Feed(cluster_->Ask(kNode, "GET", "/backup/ranges", maker.Query()).body),
              OkStatus());
    ReceivedIncrement& link = chain_.emplace_back();
    while (const auto piece = maker.Take()) link.Add(*piece);
    ASSERT_TRUE(link.progress.complete());
  }

  void ExpectInFolder(Env& env, uint32_t shards) const {
    const auto storage = Storage::Open(env, {.id = kNode,
                                             .shards = shards,
                                             .voters = {kNode},
                                             .kv = store::KvOptions::Small(),
                                             .state = {.keyed_tables = store::kTablesWithNotes}});
    ASSERT_EQ(storage.status(), OkStatus());
    ASSERT_EQ((*storage)->shards().size(), shards);
    for (const auto& shard : (*storage)->shards())
      ExpectPart((*storage)->state(shard.group), shard.buckets, notes_);
  }

  // Takes the steps of `quadraft backup restore --into`.
  void RestoreIntoCluster(const store::GraphState& state) {
    RestoreBatches batches(cluster_->node(kNode)->shards().map());
    const auto reader = store::ReadViewAsSnapshot(
        state.LatestView(), store::SnapshotEncoder(state.newest(), state.tables()));
    while (!batches.tables()) ASSERT_EQ(batches.Add(reader->NextChunk(1000).value()), OkStatus());
    batches.EndStream();
    const RestoreBatches::Tables tables = batches.tables().value_or(RestoreBatches::Tables());
    const std::string step = StrCat("index=", tables.end.index, "&quads=", tables.end.quad_count,
                                    "&digest=", tables.end.digest.ToHex(), "&step=");
    Post("/restore", step + "begin");
    for (const auto& batch : batches.TakeReady()) Post("/restore", step + "quads", batch.writes);
    Post("/restore", step + "verify");
    for (const std::string& body : tables.sessions) Post("/restore", step + "sessions", body);
    Post("/restore", step + "finish", tables.records);
  }

  // Restores the chain into a cluster, into a folder of two shards, and into a folder of one.
  void ExpectRestoredAt(uint64_t at) {
    sim::ScratchEnv folder(7), sharded(8);
    auto restore = RestoreBackupChain(folder, chain_, at, store::kTablesWithNotes).value();
    Found(/*shards=*/3, /*replicas=*/3);
    RestoreIntoCluster(restore->state());
    ExpectInShards(3);
    cluster_ = nullptr;

    const auto resharded = std::make_shared<Status>(Internal("it has not ended"));
    const ReshardOptions options{.shards = 2, .kv = store::KvOptions::Small(), .cluster = "new"};
    Spawn(Keep(Reshard(sharded, options, restore->state()), resharded));
    sharded.RunUntilIdle();
    ASSERT_EQ(*resharded, OkStatus());
    ExpectInFolder(sharded, 2);

    const auto finished = std::make_shared<StatusOr<Restored>>();
    Spawn(Keep(restore->Finish(), finished));
    folder.RunUntilIdle();
    ASSERT_EQ(finished->status(), OkStatus());
    restore = nullptr;
    ExpectInFolder(folder, 1);
  }

  std::unique_ptr<ElasticCluster> cluster_;
  store::NoteTexts notes_;
  std::vector<ReceivedIncrement> chain_;
  int updates_ = 0;
};

TEST_F(ClusterSideTablesTest, SurvivesGrowthASplitAMergeAndARestart) {
  Found(/*shards=*/1, /*replicas=*/0);
  Write(kLow, "low");
  Write(kHigh, "high");
  Post("/cluster/grow", "replicas=3");
  ExpectInShards(1);
  ASSERT_EQ(cluster_->Split(kNode, cluster_->directory().shards.at(0).id).status, 200);
  ExpectInShards(2);
  Write(kHigh, "after the split");
  const std::vector<placement::ShardRow> rows = cluster_->directory().shards;
  ASSERT_EQ(cluster_->Merge(kNode, rows.at(0).id, rows.at(1).id).status, 200);
  ExpectInShards(1);
  for (const NodeId id : cluster_->all_nodes()) cluster_->process(id).Crash();
  cluster_->world().RunFor(seconds(1));
  for (const NodeId id : cluster_->all_nodes()) cluster_->process(id).Start();
  ExpectInShards(1);
}

// The erasure truncates the logs, so the new replica needs a snapshot.
TEST_F(ClusterSideTablesTest, IsRedactedByAnErasureAndMovesInASnapshot) {
  Found(/*shards=*/1, /*replicas=*/3);
  Write(kLow, store::kSecretNote);
  Write(kHigh, "high");
  const placement::ShardRow row = cluster_->directory().shards.at(0);
  const auto has_secret = [this](NodeId id) {
    return !store::SearchFiles(cluster_->process(id).disk(), store::kSecretNote).value().empty();
  };
  EXPECT_TRUE(has_secret(row.voters.at(0)));
  Post("/compact", "erase=true");
  const auto report = [this] {
    return nlohmann::json::parse(cluster_->Ask(kNode, "GET", "/compact").body);
  };
  for (int i = 0; i < 100 && report()["state"] == "running"; ++i)
    cluster_->world().RunFor(seconds(1));
  ASSERT_EQ(report()["state"], "done") << report();
  for (const NodeId id : cluster_->Running()) EXPECT_FALSE(has_secret(id)) << id;
  notes_[kLow] = "redacted";
  ExpectInShards(1);

  NodeId target{1};
  while (cluster_->node(target)->shards()[0].is_local()) target = target.Next();
  Post(StrCat("/shards/", row.id, "/move"), StrCat("from=", row.voters.at(0), "&to=", target));
  ExpectInShards(1);
  const Shard& moved = cluster_->node(target)->shards()[0];
  ASSERT_TRUE(moved.is_local());
  EXPECT_GT(moved.state().stats().snapshot_bytes_staged, 0u);
}

TEST_F(ClusterSideTablesTest, IsRestoredIntoFoldersAndClustersAsOfAnyMoment) {
  Found(/*shards=*/2, /*replicas=*/3);
  Write(kLow, "first");
  BackUp();
  const uint64_t earlier = Write(kHigh, "second");
  const store::NoteTexts earlier_notes = notes_;
  Write(kLow, "third");
  Write(kHigh - 1, "fourth");
  BackUp();
  ExpectRestoredAt(UINT64_MAX);
  notes_ = earlier_notes;
  ExpectRestoredAt(earlier);
  sim::ScratchEnv without_table(9);
  EXPECT_TRUE(absl::IsFailedPrecondition(RestoreBackupChain(without_table, chain_).status()));
}

TEST_F(ClusterSideTablesTest, TravelsInTheWholeBackupOfSeveralShards) {
  for (const uint32_t replicas : {0, 3}) {
    SCOPED_TRACE(replicas);
    Found(/*shards=*/2, replicas);
    // The rows of the first shard need two pages.
    constexpr size_t kNoteBytes = store::kKeyedRowBytesMax * 3 / 4;
    for (uint32_t i = 0; i < ShardReadService::kSessionPageBytes / kNoteBytes + 3; ++i)
      Write(kLow + i, std::string(kNoteBytes, static_cast<char>('a' + i)));
    Write(kHigh, "high");
    const http::Response backup = cluster_->Ask(kNode, "GET", "/backup");
    ASSERT_EQ(backup.status, 200) << backup.body;
    sim::ScratchEnv folder(7);
    const auto restore = Restore::Begin(
        folder, {.kv = store::KvOptions::Small(), .keyed_tables = store::kTablesWithNotes});
    ASSERT_EQ(restore.status(), OkStatus());
    for (const store::BackupRecord& record : BackupRecordsOf(backup.body))
      ASSERT_EQ((*restore)->Add(record), OkStatus());
    EXPECT_TRUE(store::NotesIn((*restore)->state()) == notes_);
  }
}

TEST_F(ClusterSideTablesTest, UnknownTableDoesNotReachTheLog) {
  Found(/*shards=*/1, /*replicas=*/0);
  EXPECT_TRUE(absl::IsFailedPrecondition(
      Propose(kLow, store::EncodeTableCommand(store::kNotesTable - 1, ""))));
  EXPECT_EQ(cluster_->fatal_errors(), 0);
}

}  // namespace
}  // namespace quadraft::node
