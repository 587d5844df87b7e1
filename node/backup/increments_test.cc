// Increments of simulated clusters whose shards split, merge and lose replicas.
#include "node/backup/increments.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <utility>
#include <vector>

#include "node/backup/restore.h"
#include "node/testing/backup_chain.h"
#include "node/testing/elastic_cluster.h"
#include "sim/world/scratch_env.h"
#include "store/backup/chain_reader.h"
#include "store/backup/increment_maker.h"

namespace quadraft::node {
namespace {

// This node holds no shard of an elastic cluster.
constexpr NodeId kGateway{4};

class IncrementsTest : public testing::Test {
 protected:
  using Link = ReceivedIncrement;

  void Found(uint32_t shards, uint32_t replicas, const Partitioner& partitioner = {}) {
    const ElasticCluster::Shape shape{
        .nodes = 4, .shards = shards, .replicas = replicas, .empty_node = kGateway};
    cluster_ =
        std::make_unique<ElasticCluster>(1, shape, [partitioner](NodeId, NodeOptions* options) {
          options->placement.partitioner = partitioner;
          options->state.index.recent_rows_max = 64;
          options->state.retention_of_few = 1;
          options->state.moved_from = 50;
          options->replica.snapshot_chunk_bytes = 1000;
        });
    ASSERT_TRUE(replicas == 0 ? cluster_->WaitForLeader() : cluster_->WaitUntilSettled());
    ASSERT_EQ(cluster_->Ask(kGateway, "POST", "/upgrade").status, 200);
  }

  // Returns the timestamp of the update.
  uint64_t Update(const std::string& text, const std::string& session = {}, int sequence = 0) {
    http::Request request = SimCluster::UpdateRequest(text);
    if (!session.empty()) {
      request.headers.emplace_back("quadraft-session", session);
      request.headers.emplace_back("quadraft-sequence", StrCat(sequence));
    }
    const auto response = cluster_->Call(kGateway, std::move(request));
    EXPECT_EQ(response->status, 200) << response->body;
    return nlohmann::json::parse(response->body).value("log_index", uint64_t{0});
  }
  uint64_t Change(std::string_view verb, int first, int count) {
    std::string text = StrCat(verb, " DATA {");
    for (int i = first; i < first + count; ++i)
      StrAppend(&text, " <urn:s", i, "> <urn:p> \"", Fingerprint(StrCat(i)).ToHex(), "\" .");
    return Update(text + " }");
  }
  void Set(const std::string& setting, std::string value) {
    http::Request request{
        .method = "PUT", .path = "/settings/" + setting, .body = std::move(value)};
    ASSERT_EQ(cluster_->Call(kGateway, std::move(request))->status, 200);
  }

  // Adds up to `pieces_max` pieces to `link`.
  Status Receive(Link* link, size_t pieces_max, size_t piece_bytes = 1) {
    const store::BackupStream base =
        links_.empty() ? store::BackupStream() : links_.back().progress.stream;
    store::IncrementMaker maker({.cluster = base.cluster,
                                 .since = Timestamp(base.index.value()),
                                 .stored = link->progress,
                                 .piece_bytes = piece_bytes});
    const http::Response response = cluster_->Ask(kGateway, "GET", "/backup/ranges", maker.Query());
    if (response.status != 200) return Internal(response.status, " ", response.body);
    QR_RETURN_IF_ERROR(maker.Feed(response.body));
    for (auto piece = maker.Take(); piece && pieces_max-- > 0; piece = maker.Take())
      link->Add(*piece);
    return OkStatus();
  }
  void Complete() { Complete(Link()); }
  void Complete(Link link) {
    ASSERT_EQ(Receive(&link, SIZE_MAX, store::PieceMaker::kPieceBytes), OkStatus());
    ASSERT_TRUE(link.progress.complete());
    links_.push_back(std::move(link));
  }

  // Restores the chain as of a timestamp in its last link, which checks the digest. Returns the
  // number of quads.
  StatusOr<uint64_t> RestoreAt(uint64_t at = UINT64_MAX) {
    restore_ = nullptr;
    scratch_ = std::make_unique<sim::ScratchEnv>(7);
    QR_ASSIGN_OR_RETURN(restore_, RestoreBackupChain(*scratch_, links_, at));
    QR_ASSIGN_OR_RETURN(const Restored restored, restore_->Result());
    return restored.quads;
  }

  // Returns true if some replica of the first shard can still be read as of the first backup.
  bool KeepsFirstBackup() {
    const Timestamp at(links_.front().progress.stream.index.value());
    return std::ranges::any_of(cluster_->Running(), [&](NodeId id) {
      const Shard& shard = cluster_->node(id)->shards()[0];
      return shard.is_local() && shard.state().ViewAt(at).ok();
    });
  }

  // Deletes quads and writes on, so that merges may drop old versions.
  void Churn() {
    Change("DELETE", 0, 350);
    for (int i = 0; i < 120; ++i) Change(i % 2 == 0 ? "INSERT" : "DELETE", 1000, 20);
    cluster_->world().RunFor(seconds(2));
  }

  std::unique_ptr<ElasticCluster> cluster_;
  std::vector<Link> links_;
  std::unique_ptr<sim::ScratchEnv> scratch_;
  std::unique_ptr<Restore> restore_;
};

TEST_F(IncrementsTest, RestoresMomentsWithSessionsAndRecordsAcrossCuts) {
  Found(/*shards=*/2, /*replicas=*/3);
  const std::string session =
      nlohmann::json::parse(cluster_->Ask(kGateway, "POST", "/sessions").body).at("session");
  Change("INSERT", 0, 200);
  Complete();
  const uint64_t first = Update("INSERT DATA { <urn:a> <urn:p> 1 }", session, 1);
  const std::vector<placement::ShardRow> rows = cluster_->directory().shards;
  ASSERT_EQ(cluster_->Merge(kGateway, rows[0].id, rows[1].id).status, 200);
  ASSERT_TRUE(cluster_->WaitUntilSettled());
  const uint64_t deleted = Change("DELETE", 0, 50);
  ASSERT_EQ(cluster_->Split(kGateway, rows[0].id, 3000).status, 200);
  ASSERT_TRUE(cluster_->WaitUntilSettled());
  Set("union-default-graph", "true");
  const uint64_t dropped = Update("DROP ALL", session, 2);
  Change("INSERT", 0, 3);
  Complete();
  EXPECT_FALSE(links_.back().progress.has_gap);

  EXPECT_EQ(RestoreAt(first).value_or(0), 201u);
  EXPECT_EQ(RestoreAt(deleted).value_or(0), 151u);
  ASSERT_EQ(RestoreAt(dropped - 1).value_or(0), 151u);
  EXPECT_EQ(restore_->state().sessions().outcomes(), 1u);
  EXPECT_EQ(restore_->state().records().Find("setting/union-default-graph"), nullptr);
  EXPECT_NE(restore_->state().records().Find(kClusterRecord), nullptr);
  ASSERT_EQ(RestoreAt().value_or(0), 3u);
  EXPECT_EQ(restore_->state().sessions().outcomes(), 2u);
  EXPECT_NE(restore_->state().records().Find("setting/union-default-graph"), nullptr);
}

TEST_F(IncrementsTest, FullBackupResumesByBucketAfterASplitADeathAndTheEndOfTheHistory) {
  Found(/*shards=*/1, /*replicas=*/3);
  Set("history", "0");
  Set("retention", "100");
  Change("INSERT", 0, 400);
  Link link;
  ASSERT_EQ(Receive(&link, 5), OkStatus());
  ASSERT_TRUE(link.progress.can_resume());
  ASSERT_EQ(cluster_->Split(kGateway, cluster_->directory().shards[0].id).status, 200);
  ASSERT_TRUE(cluster_->WaitUntilSettled());
  for (int round = 0; round < 3; ++round) Churn();
  cluster_->process(NodeId{1}).Crash();
  Complete(std::move(link));
  EXPECT_EQ(RestoreAt().value_or(0), 400u);
}

TEST_F(IncrementsTest, ClassicShardsWhoseHistoryIsGoneAreCopiedWhole) {
  Found(/*shards=*/3, /*replicas=*/0);
  Set("history", "0");
  Set("retention", "100");
  Change("INSERT", 0, 400);
  Complete();
  const uint64_t inserted = Change("INSERT", 400, 10);
  cluster_->world().RunFor(VersionHolds::kLease + seconds(20));
  for (int round = 0; round < 20 && KeepsFirstBackup(); ++round) Churn();
  ASSERT_FALSE(KeepsFirstBackup());
  Complete();
  EXPECT_TRUE(links_.back().progress.has_gap);
  EXPECT_TRUE(absl::IsFailedPrecondition(RestoreAt(inserted).status()));
  EXPECT_EQ(RestoreAt().value_or(0), 60u);
}

// All quads have one predicate, so only the shard of its family loses its history.
TEST_F(IncrementsTest, CopiedBucketsAreThoseOfTheClustersPartitioner) {
  Found(/*shards=*/2, /*replicas=*/3, *Partitioner::Parse(R"({"by": "hybrid", "families": [
      {"buckets": 8192, "predicates": ["urn:p"]}, {"buckets": 8192}]})"));
  Set("history", "0");
  Set("retention", "100");
  Change("INSERT", 0, 400);
  Complete();
  cluster_->world().RunFor(VersionHolds::kLease + seconds(20));
  for (int round = 0; round < 20 && KeepsFirstBackup(); ++round) Churn();
  Complete();
  EXPECT_EQ(links_.back().progress.copied, (std::vector<BucketRange>{{0, 8192}}));
  EXPECT_EQ(RestoreAt().value_or(0), 50u);
}

TEST_F(IncrementsTest, OnePerCentOfChangesTakesUnderFivePerCentOfTheBytes) {
  Found(/*shards=*/3, /*replicas=*/3);
  Change("INSERT", 0, 3000);
  Complete();
  Change("DELETE", 0, 15);
  Change("INSERT", 3000, 15);
  Complete();
  EXPECT_LT(20 * links_[1].stored_bytes, links_[0].stored_bytes);
  EXPECT_EQ(RestoreAt().value_or(0), 3000u);
}

TEST_F(IncrementsTest, EachTimeSeparatesTheUpdatesBeforeItFromThoseAfterIt) {
  Found(/*shards=*/2, /*replicas=*/3);
  const auto times = std::make_shared<std::string>();
  cluster_->Stream(
      kGateway, {.method = "GET", .path = "/backup/times"},
      [times](std::string_view bytes) { *times += bytes; }, [](const StatusOr<http::Response>&) {});
  uint64_t last = 0;
  for (int i = 0; i < 5; ++i) {
    const uint64_t written = Change("INSERT", i, 1);
    EXPECT_GT(written, last);
    cluster_->world().RunFor(milliseconds(500));
    last = store::DecodeBackupTime(BackupRecordsOf(*times).back().bytes)->index.value();
    EXPECT_GE(last, written);
  }
}

TEST_F(IncrementsTest, RefusesWhatCannotBeResumed) {
  Found(/*shards=*/2, /*replicas=*/3);
  Complete();
  const auto status = [this](const std::string& query) {
    return cluster_->Ask(kGateway, "GET", "/backup/ranges", query).status;
  };
  const std::string own = "cluster=" + links_.back().progress.stream.cluster;
  EXPECT_EQ(status(own + "&until=99999999&bucket=1"), 400);
  EXPECT_EQ(status(own + "&since=5&until=5&bucket=1"), 400);
  EXPECT_EQ(status(own + "&until=1&bucket=16384"), 400);
  EXPECT_EQ(status("cluster=another&until=1&bucket=1"), 412);
  ASSERT_EQ(cluster_->Ask(kGateway, "POST", "/upgrade").status, 200);
  EXPECT_EQ(status("cluster=&until=1&bucket=1"), 404) << "it began before the cluster had an id";
}

}  // namespace
}  // namespace quadraft::node
