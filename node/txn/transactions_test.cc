// Transactions at the extremes: many shards for one leader, and large updates over slow links.
#include <gtest/gtest.h>

#include <algorithm>
#include <optional>
#include <string>

#include "node/testing/sharded_cluster.h"
#include "node/txn/prepare_upload.h"

namespace quadraft::node {
namespace {

void ExpectEveryNodeReadsAllShards(ShardedCluster& cluster) {
  std::string insert = "INSERT DATA {";
  for (int i = 0; i < 100; ++i) StrAppend(&insert, " <urn:s", i, "> <urn:p> ", i, " .");
  ASSERT_EQ(ShardedCluster::StatusOf(cluster.Update(NodeId{2}, insert + " }")), 200);
  for (const NodeId node : ShardedCluster::kNodes)
    EXPECT_EQ(cluster.Select(node, "SELECT (SUM(?o) AS ?n) { ?s ?p ?o }"), "4950\n") << node;
}

TEST(ManyShardsTest, EveryNodeReadsAllOf64Shards) {
  ShardedCluster cluster(/*seed=*/1, /*shards=*/64);
  ASSERT_TRUE(cluster.WaitForAllLeaders());
  ExpectEveryNodeReadsAllShards(cluster);
}

TEST(ManyShardsTest, FollowersReadWhileOneNodeLeads16Shards) {
  constexpr uint32_t kShards = 16;
  ShardedCluster cluster(/*seed=*/2, kShards, [](NodeId id, NodeOptions* options) {
    options->replica.raft.priority = id == NodeId{1} ? raft::kPriorityMax : 0;
  });
  ASSERT_TRUE(cluster.WaitForAllLeaders());
  for (size_t shard = 0; shard < kShards; ++shard) ASSERT_EQ(cluster.LeaderOf(shard), NodeId{1});
  ExpectEveryNodeReadsAllShards(cluster);
}

TEST(ManyShardsTest, StatusCountsAnUpdateThatWasJustAcknowledged) {
  ShardedCluster cluster(
      /*seed=*/4, /*shards=*/4,
      [](NodeId id, NodeOptions* options) {
        options->replica.raft.priority = id == NodeId{1} ? raft::kPriorityMax : 0;
      },
      {.network = {.base = {.delay = milliseconds(5)}}});
  ASSERT_TRUE(cluster.WaitForAllLeaders());
  std::string insert = "INSERT DATA {";
  for (size_t shard = 0; shard < 4; ++shard) {
    ASSERT_EQ(cluster.LeaderOf(shard), NodeId{1});
    StrAppend(&insert, cluster.SubjectIn(shard), " <urn:p> 1 .");
  }
  std::optional<StatusOr<http::Response>> updated;
  cluster.Send(
      NodeId{1},
      {.method = "POST",
       .path = "/sparql",
       .headers = {{"content-type", "application/sparql-update"}},
       .body = insert + "}"},
      [&](const StatusOr<http::Response>& response) { updated = response; }, seconds(10));
  const Shard& first = cluster.node(NodeId{1})->shards()[0];
  const auto is_prepared = [&] { return first.state().transactions().has_prepared(); };
  ASSERT_TRUE(cluster.world().RunUntilTrue(is_prepared, seconds(5)));
  const auto status = cluster.Call(NodeId{1}, {.method = "GET", .path = "/status"});
  ASSERT_EQ(ShardedCluster::StatusOf(status), 200);
  EXPECT_NE(status->body.find("\"quads\": 4,"), std::string::npos) << status->body;
  EXPECT_TRUE(cluster.world().RunUntilTrue([&] { return updated.has_value(); }, seconds(11)));
}

// Three nodes whose links carry 100 Mbit/s each and keep the order of a channel, as TCP does.
class SlowCluster : public ShardedCluster {
 public:
  static constexpr size_t kMiB = 1u << 20;
  static constexpr size_t kLiteralBytes = 16u << 10;

  explicit SlowCluster(uint32_t shards, bool detours = true)
      : ShardedCluster(
            /*seed=*/3, shards,
            [detours](NodeId, NodeOptions* options) {
              options->kv = store::KvOptions();
              options->detours = detours;
            },
            {.network = {
                 .base = {.delay = microseconds(300), .link_bytes_per_second = 100'000'000 / 8}}}) {
    EXPECT_TRUE(WaitForAllLeaders());
    world().RunFor(seconds(30));  // The leaders spread over the nodes.
    terms_before_ = Terms();
    world().network().AddTap([this](NodeId, NodeId, Channel, std::string_view payload) {
      bytes_sent_ += payload.size();
    });
  }

  // Returns N-Triples of about `bytes` that do not compress, spread evenly over `subjects`.
  static std::string Triples(const std::vector<std::string>& subjects, size_t bytes) {
    Random random(1, "literals");
    std::string text;
    for (size_t i = 0; i < bytes / kLiteralBytes; ++i) {
      std::string literal(kLiteralBytes, ' ');
      uint64_t bits = 0;
      for (size_t at = 0; at < kLiteralBytes; ++at, bits >>= 5) {
        if (at % 12 == 0) bits = random.Next();
        literal[at] = "abcdefghijklmnopqrstuvwxyz012345"[bits & 31];
      }
      StrAppend(&text, subjects[i % subjects.size()], " <urn:p> \"", literal, "\" .\n");
    }
    return text;
  }
  std::vector<std::string> SubjectOfEachShard() {
    std::vector<std::string> subjects(node(kNodes[0])->shards().size());
    for (size_t i = 0; i < subjects.size(); ++i) subjects[i] = SubjectIn(i);
    return subjects;
  }
  // Returns a node that has to send the part of `shard` to another one.
  NodeId FollowerOf(size_t shard) { return LeaderOf(shard) == kNodes[1] ? kNodes[2] : kNodes[1]; }

  void BeginPost(NodeId to, std::string triples) {
    Send(
        to,
        {.method = "POST",
         .path = "/store",
         .query = "default&timeout=30000",
         .headers = {{"content-type", "application/n-triples"}},
         .body = std::move(triples)},
        [this](const StatusOr<http::Response>& response) { status_ = StatusOf(response); },
        seconds(60));
  }
  // Returns the status of the POST, once all replicas have had time to get it.
  int FinishPost() {
    world().RunUntilTrue([this] { return status_.has_value(); }, seconds(61));
    world().RunFor(seconds(5));
    return status_.value_or(0);
  }
  bool RunUntilUploading(NodeId to) {
    const auto uploading = [&] { return node(to)->transactions()->uploaded_bytes() > 0; };
    if (!world().RunUntilTrue(uploading, seconds(10))) return false;
    world().RunFor(milliseconds(200));
    return uploading();
  }

  std::string Count(NodeId at) { return Select(at, "SELECT (COUNT(*) AS ?n) { ?s ?p ?o }"); }
  uint64_t elections() { return Terms() - terms_before_; }
  uint64_t bytes_sent() const { return bytes_sent_; }

 private:
  uint64_t Terms() {
    uint64_t sum = 0;
    for (const GroupId group : node(kNodes[0])->replicas().groups()) {
      RaftTerm highest;
      for (const NodeId id : kNodes)
        highest = std::max(highest, node(id)->replicas().raft(group).term());
      sum += highest.value();
    }
    return sum;
  }

  uint64_t terms_before_ = 0;
  uint64_t bytes_sent_ = 0;
  std::optional<int> status_;
};

TEST(LargeUpdateTest, SevenShardsCommit56MiBWithoutElectionOrResending) {
  constexpr size_t kBytes = 56 * SlowCluster::kMiB;
  std::string triples;
  std::vector<uint64_t> sent;
  for (const uint32_t shards : {7, 1}) {
    SlowCluster cluster(shards);
    if (triples.empty()) triples = SlowCluster::Triples(cluster.SubjectOfEachShard(), kBytes);
    cluster.BeginPost(cluster.FollowerOf(0), triples);
    ASSERT_EQ(cluster.FinishPost(), 204) << shards;
    EXPECT_EQ(cluster.elections(), 0u) << shards;
    sent.push_back(cluster.bytes_sent());
    for (const NodeId node : ShardedCluster::kNodes)
      EXPECT_EQ(cluster.Count(node), StrCat(kBytes / SlowCluster::kLiteralBytes, "\n"));
  }
  RecordProperty("bytes_with_seven_shards", StrCat(sent[0]));
  RecordProperty("bytes_with_one_shard", StrCat(sent[1]));
  // One shard sends the update to its leader and from there to two followers.
  EXPECT_NEAR(static_cast<double>(sent[1]), 3.0 * kBytes, 0.05 * kBytes);
  EXPECT_LE(sent[0], sent[1] * 13 / 10);
}

// One shard gets a part that takes more than a second to arrive, and another gets one quad.
class LopsidedUpdateTest : public testing::Test {
 protected:
  static constexpr size_t kBytes = 16 * SlowCluster::kMiB;

  void SetUp() override {
    while (cluster.LeaderOf(small_shard) == leader) ++small_shard;
    small_quad = StrCat(cluster.SubjectIn(small_shard), " <urn:p> \"small\" .\n");
    coordinator = NodeId{6 - leader.value() - cluster.LeaderOf(small_shard).value()};
    cluster.BeginPost(coordinator,
                      SlowCluster::Triples({cluster.SubjectIn(0)}, kBytes) + small_quad);
    ASSERT_TRUE(cluster.RunUntilUploading(leader));
  }
  void ExpectCommitted() {
    EXPECT_EQ(cluster.FinishPost(), 204);
    EXPECT_EQ(cluster.Count(coordinator), StrCat(kBytes / SlowCluster::kLiteralBytes + 1, "\n"));
  }
  // `other` leads the shard of the small part, which is prepared by now.
  void ExpectLockFreedWithin(NodeId other, Duration limit) {
    ASSERT_TRUE(cluster.node(other)->shards()[small_shard].state().transactions().has_prepared());
    const auto free = [&] {
      return !cluster.node(other)->shards()[small_shard].state().transactions().has_prepared();
    };
    EXPECT_TRUE(cluster.world().RunUntilTrue(free, limit));
  }

  // With detours, a single cut link would not keep the coordinator from a leader.
  SlowCluster cluster{/*shards=*/3, /*detours=*/false};
  const NodeId leader = cluster.LeaderOf(0);
  size_t small_shard = 1;
  std::string small_quad;
  NodeId coordinator;
};

TEST_F(LopsidedUpdateTest, LostMessagesAreSentAgainAndNothingElse) {
  ASSERT_GT(cluster.world().network().LoseUnderWay(coordinator, leader), 0u);
  ExpectCommitted();
  EXPECT_EQ(cluster.elections(), 0u);
  EXPECT_LE(cluster.bytes_sent(), 3 * kBytes + 2 * SlowCluster::kMiB);
  EXPECT_EQ(cluster.node(leader)->transactions()->uploaded_bytes(), 0u);
}

TEST_F(LopsidedUpdateTest, CommitsWhenTheLeaderCrashesDuringTheUpload) {
  cluster.process(leader).Crash(sim::CrashKind::kKill);
  ExpectCommitted();
}

TEST_F(LopsidedUpdateTest, CrashedCoordinatorLeavesNoLockAndNoUpload) {
  const NodeId other = cluster.LeaderOf(small_shard);
  cluster.process(coordinator).Crash(sim::CrashKind::kKill);
  ExpectLockFreedWithin(other, Transactions::kKeepAliveLease + seconds(3));
  EXPECT_EQ(cluster.Count(leader), "0\n");
  cluster.world().RunFor(2 * PrepareReceiver::kIdleMax);
  EXPECT_EQ(cluster.node(leader)->transactions()->uploaded_bytes(), 0u);
}

TEST_F(LopsidedUpdateTest, CoordinatorThatCannotReachALeaderFreesTheOtherShards) {
  const NodeId other = cluster.LeaderOf(small_shard);
  cluster.world().network().Cut(coordinator, leader);
  ExpectLockFreedWithin(other,
                        Transactions::kStalledAfter + Transactions::kKeepAliveLease + seconds(3));
}

TEST(PrepareUploadTest, MalformedMessagesAreRefused) {
  const UploadKey key{.id = {Timestamp{1}, Timestamp{2}, 3, 4}, .range = {0, 16}};
  const std::string chunk = EncodeUploadChunk({key, 10, 9, "x"});
  const auto decoded = DecodeUploadChunk(chunk);
  ASSERT_TRUE(decoded.ok());
  EXPECT_TRUE(decoded->key == key);
  EXPECT_EQ(decoded->bytes, "x");
  for (size_t size = 0; size < chunk.size(); ++size)
    EXPECT_FALSE(DecodeUploadChunk(std::string_view(chunk).substr(0, size)).ok()) << size;
  EXPECT_FALSE(DecodeUploadChunk(EncodeUploadChunk({key, 10, 9, "xy"})).ok());
  EXPECT_FALSE(DecodeUploadChunk(EncodeUploadChunk({key, 10, UINT64_MAX, "xy"})).ok());
  EXPECT_FALSE(DecodeUploadChunk(EncodeUploadChunk({key, kMessageBytesMax + 1, 0, "x"})).ok());
  EXPECT_FALSE(DecodeUploadKey(chunk).ok());
  EXPECT_FALSE(DecodeUploadState("").ok());
  EXPECT_FALSE(DecodeUploadState(EncodeUploadState({}) + "x").ok());
}

}  // namespace
}  // namespace quadraft::node
