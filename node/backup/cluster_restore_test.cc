// Backups of elastic clusters, and restores into running ones.
#include "node/backup/cluster_restore.h"

#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "core/http/content_coding.h"
#include "core/search/definition.h"
#include "node/backup/restore_batches.h"
#include "node/testing/elastic_cluster.h"
#include "node/testing/privacy_bed.h"
#include "node/txn/oracle.h"
#include "store/backup/record.h"

namespace quadraft::node {
namespace {

constexpr NodeId kFirstNode{1}, kEmptyNode{4};
constexpr int kBackedUpSubjects = 300;

// The backup of a cluster of four shards, taken from a node that holds none.
class ClusterRestoreTest : public testing::Test {
 protected:
  void SetUp() override {
    ElasticCluster old(1, {.nodes = 4, .shards = 4, .empty_node = kEmptyNode});
    ASSERT_TRUE(old.WaitUntilSettled());
    std::string text = "INSERT DATA { _:b <urn:p> <urn:blank> .";
    for (int i = 0; i < kBackedUpSubjects; ++i) StrAppend(&text, " <urn:s", i, "> <urn:p> 1 .");
    ASSERT_EQ(old.Update(kFirstNode, text + " }")->status, 200);
    for (int i = 0; i < 4; ++i) {
      sessions_.push_back(OpenSession(old));
      ASSERT_EQ(InSession(old, sessions_.back()), "200 done");
    }
    http::Request setting{.method = "PUT", .path = "/settings/union-default-graph", .body = "true"};
    ASSERT_EQ(old.Call(kFirstNode, std::move(setting))->status, 200);
    ASSERT_EQ(CreateSpatialIndex(old, "places"), 201);
    blank_ = old.Select(kFirstNode, "SELECT ?s { ?s <urn:p> <urn:blank> }");
    TakeBackup(old, kEmptyNode);
  }

  void TakeBackup(ElasticCluster& cluster, NodeId from) {
    http::Request request{.method = "GET", .path = "/backup"};
    request.headers = {{"accept-encoding", "gzip, zstd;q=0.5"}};
    const auto response = cluster.Call(from, std::move(request));
    ASSERT_EQ(response->status, 200) << response->body;
    ASSERT_EQ(http::Find(response->headers, "content-encoding"), "zstd");
    const std::string plain = *http::DecodeContent(response->body, http::ContentCoding::kZstd, {});
    std::string_view in = plain;
    chunks_.clear();
    for (store::BackupRecord record; *store::GetBackupRecord(&in, &record);) {
      if (record.kind == store::BackupRecordKind::kChunk) chunks_.emplace_back(record.bytes);
    }
    end_ = store::OutlineOf(chunks_.back())->end.value_or(store::SnapshotEnd());
  }

  static int CreateSpatialIndex(ElasticCluster& cluster, const std::string& name) {
    http::Request request{
        .method = "PUT", .path = "/indexes/" + name, .body = R"({"kind": "geo"})"};
    return cluster.Call(kFirstNode, std::move(request))->status;
  }
  static txn::SessionId OpenSession(ElasticCluster& cluster) {
    const std::string body = cluster.Ask(kFirstNode, "POST", "/sessions").body;
    const size_t begin = body.find_first_of("0123456789");
    return txn::ParseSessionId(body.substr(begin, body.find('"', begin) - begin))
        .value_or(txn::SessionId{});
  }
  static std::string InSession(ElasticCluster& cluster, const txn::SessionId& session) {
    http::Request request = SimCluster::UpdateRequest("INSERT DATA { [] <urn:once> 1 }");
    request.headers.emplace_back("quadraft-session", txn::FormatSessionId(session));
    request.headers.emplace_back("quadraft-sequence", "1");
    const auto response = cluster.Call(kFirstNode, std::move(request));
    return StrCat(response->status, " ", http::Find(response->headers, "quadraft-outcome"));
  }

  // Repeats the step after 503, as the command does.
  int Step(ElasticCluster& cluster, std::string_view step, const std::string& body = {}) const {
    const http::Request request{.method = "POST",
                                .path = "/restore",
                                .query = StrCat("step=", step, "&index=", end_.index, "&quads=",
                                                end_.quad_count, "&digest=", end_.digest.ToHex()),
                                .body = body};
    int status = 503;
    for (int tries = 0; status == 503 && tries < 5; ++tries)
      status = cluster.Call(cluster.Running().back(), request)->status;
    return status;
  }

  // Returns the batches of quads for `cluster`, and keeps the tables.
  std::vector<RestoreBatches::Batch> BatchesFor(ElasticCluster& cluster) {
    std::vector<uint32_t> begins;
    for (const placement::ShardRow& row : cluster.directory().shards)
      begins.push_back(row.buckets.begin);
    RestoreBatches batches(std::move(begins));
    for (const std::string& chunk : chunks_) EXPECT_TRUE(batches.Add(chunk).ok());
    batches.EndStream();
    tables_ = batches.tables().value_or(RestoreBatches::Tables());
    return batches.TakeReady();
  }

  std::vector<txn::SessionId> sessions_;
  std::string blank_;
  std::vector<std::string> chunks_;
  store::SnapshotEnd end_;
  RestoreBatches::Tables tables_;
};

TEST_F(ClusterRestoreTest, ServesNothingUntilAllIsThereAndThenKeepsLabelsAndSessions) {
  EXPECT_EQ(end_.quad_count, kBackedUpSubjects + 1 + sessions_.size());
  ElasticCluster fresh(2, {.nodes = 4, .shards = 3, .empty_node = kEmptyNode});
  ASSERT_TRUE(fresh.WaitUntilSettled());
  const std::vector<RestoreBatches::Batch> batches = BatchesFor(fresh);
  EXPECT_EQ(tables_.records.find("placement/"), std::string::npos);
  EXPECT_EQ(tables_.records.find("setting/replicas"), std::string::npos);

  EXPECT_EQ(Step(fresh, "quads", batches[0].writes), 412);
  ASSERT_EQ(Step(fresh, "begin"), 200);
  ASSERT_EQ(Step(fresh, "quads", batches[0].writes), 204);
  EXPECT_EQ(Step(fresh, "quads", "no write set"), 400);
  EXPECT_EQ(Step(fresh, "verify"), 412);
  EXPECT_EQ(Step(fresh, "finish", tables_.records), 412);
  for (const NodeId id : fresh.Running()) {
    EXPECT_NE(fresh.Select(id, "SELECT * { ?s ?p ?o }").find("being restored"), std::string::npos);
    EXPECT_EQ(fresh.Update(id, "INSERT DATA { <urn:a> <urn:p> 1 }")->status, 503);
    EXPECT_EQ(fresh.Ask(id, "GET", "/backup").status, 503);
  }

  // The client was interrupted, and begins again.
  ASSERT_EQ(Step(fresh, "begin"), 200);
  for (const RestoreBatches::Batch& batch : batches)
    ASSERT_EQ(Step(fresh, "quads", batch.writes), 204);
  ASSERT_EQ(Step(fresh, "verify"), 204);
  EXPECT_EQ(fresh.Ask(kFirstNode, "DELETE", "/restore").status, 412);
  for (const std::string& some : tables_.sessions) ASSERT_EQ(Step(fresh, "sessions", some), 204);
  ASSERT_EQ(Step(fresh, "finish", tables_.records), 204);
  EXPECT_EQ(Step(fresh, "finish", tables_.records), 204);
  fresh.world().RunFor(seconds(1));

  EXPECT_EQ(fresh.Select(kFirstNode, "SELECT ?s { ?s <urn:p> <urn:blank> }"), blank_);
  const txn::RecordTable& records = fresh.node(kFirstNode)->shards().system().state().records();
  EXPECT_NE(records.Find("setting/union-default-graph"), nullptr);
  for (const txn::SessionId& session : sessions_)
    EXPECT_EQ(InSession(fresh, session), "200 repeated");
  EXPECT_GT(OpenSession(fresh).index, end_.index);
  const Hash128 digest = end_.digest;
  TakeBackup(fresh, kFirstNode);
  EXPECT_EQ(end_.digest, digest);
}

TEST_F(ClusterRestoreTest, TakesBatchesAndSessionsAfterTheShardsHaveSplit) {
  ElasticCluster fresh(2, {.nodes = 3, .shards = 1});
  ASSERT_TRUE(fresh.WaitUntilSettled());
  const std::vector<RestoreBatches::Batch> batches = BatchesFor(fresh);
  ASSERT_EQ(Step(fresh, "begin"), 200);
  ASSERT_EQ(fresh.Split(kFirstNode, fresh.directory().shards[0].id).status, 200);
  ASSERT_TRUE(fresh.WaitUntilSettled());
  ASSERT_EQ(fresh.directory().shards.size(), 2u);
  for (const RestoreBatches::Batch& batch : batches)
    ASSERT_EQ(Step(fresh, "quads", batch.writes), 204);
  ASSERT_EQ(Step(fresh, "verify"), 204);
  for (const std::string& some : tables_.sessions) ASSERT_EQ(Step(fresh, "sessions", some), 204);
  ASSERT_EQ(Step(fresh, "finish", tables_.records), 204);
  fresh.world().RunFor(seconds(1));
  for (const txn::SessionId& session : sessions_)
    EXPECT_EQ(InSession(fresh, session), "200 repeated");
}

TEST_F(ClusterRestoreTest, TheIndexesOfTheBackupReplaceThoseOfTheCluster) {
  ElasticCluster fresh(2, {.nodes = 3, .shards = 1});
  ASSERT_TRUE(fresh.WaitUntilSettled());
  ASSERT_EQ(CreateSpatialIndex(fresh, "own"), 201);
  const std::vector<RestoreBatches::Batch> batches = BatchesFor(fresh);
  ASSERT_EQ(Step(fresh, "begin"), 200);
  EXPECT_EQ(CreateSpatialIndex(fresh, "late"), 503);
  for (const RestoreBatches::Batch& batch : batches)
    ASSERT_EQ(Step(fresh, "quads", batch.writes), 204);
  ASSERT_EQ(Step(fresh, "verify"), 204);
  ASSERT_EQ(Step(fresh, "finish", tables_.records), 204);
  fresh.world().RunFor(seconds(1));
  for (const NodeId id : fresh.Running()) {
    const auto catalog = fresh.node(id)->resources().indexes;
    ASSERT_TRUE(catalog != nullptr && catalog->indexes.size() == 1) << "node " << id;
    EXPECT_EQ(catalog->indexes[0].name, "places");
  }
}

TEST_F(ClusterRestoreTest, AReplacedUserLosesItsTokens) {
  ElasticCluster fresh(2, {.nodes = 3, .shards = 1});
  ASSERT_TRUE(fresh.WaitUntilSettled());
  PrivacyBed bed(&fresh);
  for (const std::string name : {"replaced", "kept"}) {
    ASSERT_EQ(bed.Ask("PUT", "/users/" + name, R"({"role": "none"})").status, 201);
    ASSERT_EQ(
        bed.Ask("PUT", "/tokens/" + name, StrCat(R"({"role": "admin", "user": ")", name, "\"}"))
            .status,
        201);
  }
  const std::vector<RestoreBatches::Batch> batches = BatchesFor(fresh);
  ASSERT_EQ(Step(fresh, "begin"), 200);
  for (const RestoreBatches::Batch& batch : batches)
    ASSERT_EQ(Step(fresh, "quads", batch.writes), 204);
  ASSERT_EQ(Step(fresh, "verify"), 204);
  ASSERT_EQ(
      Step(fresh, "finish", txn::EncodeRecordChanges({{"user/replaced", R"({"role": "admin"})"}})),
      204);
  EXPECT_EQ(bed.Ask("DELETE", "/tokens/replaced").status, 404);
  EXPECT_EQ(bed.Ask("DELETE", "/tokens/kept").status, 204);
}

TEST_F(ClusterRestoreTest, RestoredLoginsAreAcknowledgedOnlyAfterEveryLeaseOfOpenAccess) {
  ElasticCluster fresh(2, {.nodes = 3, .shards = 1});
  ASSERT_TRUE(fresh.WaitUntilSettled());
  const std::vector<RestoreBatches::Batch> batches = BatchesFor(fresh);
  ASSERT_EQ(Step(fresh, "begin"), 200);
  for (const RestoreBatches::Batch& batch : batches)
    ASSERT_EQ(Step(fresh, "quads", batch.writes), 204);
  ASSERT_EQ(Step(fresh, "verify"), 204);
  const std::string records = txn::EncodeRecordChanges(
      {{"user/root", R"({"role": "admin"})"}, {"setting/auth", EncodeSettingValue({"required"})}});
  const Duration begun = fresh.world().now();
  ASSERT_EQ(Step(fresh, "finish", records), 204);
  EXPECT_TRUE(fresh.world().now() - begun >= Shard::kOpenAccessLease);
  for (const NodeId id : fresh.Running())
    EXPECT_EQ(fresh.Update(id, "INSERT DATA { <urn:a> <urn:p> 1 }")->status, 401);
}

TEST_F(ClusterRestoreTest, ANodeThatMissedTheRestoreShowsNoQuadsToLocalReadsWithoutLogin) {
  for (const bool finishes : {false, true}) {
    ElasticCluster fresh(2, {.nodes = 4, .shards = 2, .empty_node = kEmptyNode});
    ASSERT_TRUE(fresh.WaitUntilSettled());
    fresh.process(kEmptyNode).Crash(sim::CrashKind::kKill);
    const std::vector<RestoreBatches::Batch> batches = BatchesFor(fresh);
    ASSERT_EQ(Step(fresh, "begin"), 200);
    for (const RestoreBatches::Batch& batch : batches)
      ASSERT_EQ(Step(fresh, "quads", batch.writes), 204);
    if (finishes) {
      ASSERT_EQ(Step(fresh, "verify"), 204);
      const std::string records =
          txn::EncodeRecordChanges({{"user/root", R"({"role": "admin"})"},
                                    {"setting/auth", EncodeSettingValue({"required"})}});
      ASSERT_EQ(Step(fresh, "finish", records), 204);
    }
    fresh.process(kEmptyNode).Start();
    for (int attempt = 0; attempt < 20; ++attempt) {
      const std::string rows =
          fresh.Select(kEmptyNode, "SELECT ?s { ?s <urn:p> 1 }", "consistency=local");
      EXPECT_FALSE(rows.contains("urn:s")) << "attempt " << attempt << ", finishes " << finishes;
      fresh.world().RunFor(milliseconds(5));
    }
  }
}

TEST_F(ClusterRestoreTest, RefusesDataAndAnotherBackupUntilCancelled) {
  ElasticCluster fresh(3, {.nodes = 3, .shards = 2});
  ASSERT_TRUE(fresh.WaitUntilSettled());
  ASSERT_EQ(fresh.Update(kFirstNode, "INSERT DATA { <urn:a> <urn:p> 1 }")->status, 200);
  EXPECT_EQ(Step(fresh, "begin"), 412);
  ASSERT_EQ(fresh.Update(kFirstNode, "DROP ALL")->status, 200);
  ASSERT_EQ(Step(fresh, "begin"), 200);
  ++end_.quad_count;
  EXPECT_EQ(Step(fresh, "begin"), 412);
  EXPECT_EQ(fresh.Ask(kFirstNode, "DELETE", "/restore").status, 204);
  EXPECT_EQ(Step(fresh, "begin"), 200);
}

// The step's own read makes the oracle reserve its first timestamps.
TEST(RestoreBeginningTest, SucceedsAtOnceOnANodeThatAppliesTheReservationLate) {
  ElasticCluster cluster(5, {.nodes = 3, .shards = 1});
  ASSERT_TRUE(cluster.WaitUntilSettled());
  const NodeId slow = cluster.follower();
  ASSERT_EQ(ReservedTimestampIn(cluster.node(slow)->shards().system().state().records()),
            Timestamp());
  cluster.process(slow).disk().set_slowness(200);
  const http::Response response =
      cluster.Ask(slow, "POST", "/restore", StrCat("step=begin&digest=", Hash128().ToHex()));
  EXPECT_EQ(response.status, 200) << response.body;
}

TEST(GrownClusterBackupTest, TheArchivedLogEndsBeforeTheClusterGrows) {
  ElasticCluster cluster(4, {.nodes = 3, .shards = 1, .replicas = 0});
  ASSERT_TRUE(cluster.WaitForLeader());
  ASSERT_EQ(cluster.Ask(kFirstNode, "POST", "/upgrade").status, 200);
  ASSERT_EQ(cluster.Update(kFirstNode, "INSERT DATA { <urn:early> <urn:p> 1 }")->status, 200);
  std::string archived;
  bool ended = false;
  cluster.Stream(
      cluster.follower(), {.method = "GET", .path = "/backup/log"},
      [&archived](std::string_view bytes) { archived += bytes; },
      [&ended](const StatusOr<http::Response>& response) { ended = response.ok(); });
  cluster.world().RunFor(seconds(1));
  ASSERT_EQ(cluster.Ask(kFirstNode, "POST", "/cluster/grow", "replicas=3").status, 200);
  ASSERT_TRUE(cluster.world().RunUntilTrue([&ended] { return ended; }, seconds(10)));
  EXPECT_NE(archived.find("urn:early"), std::string::npos);
  EXPECT_EQ(archived.find(store::kGrownRecord), std::string::npos);
  ASSERT_TRUE(cluster.WaitUntilSettled());
  EXPECT_EQ(cluster.Ask(kFirstNode, "GET", "/backup/log", "from=1000").status, 501);
}

}  // namespace
}  // namespace quadraft::node
