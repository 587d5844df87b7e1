// Key indexes together with full disks, sessions, batches, restores, and a cluster of one shard.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/env/disk_room.h"
#include "node/testing/erased_restores.h"
#include "node/testing/feature_pairs.h"
#include "node/testing/key_index_bed.h"

namespace quadraft::node {
namespace {

using Bed = KeyIndexBed;

constexpr ElasticCluster::Shape kThreeShards{.nodes = 4, .shards = 3, .replicas = 1};

// Leaves so little room on the disk that the node refuses insertions. Its shards stay on it.
void NearlyFill(Bed& bed, NodeId node) {
  bed.Must("POST", "/balance/pause");
  bed.cluster.process(node).disk().set_capacity_bytes(kReserveBytesMax * 3 / 2);
}

TEST(KeyIndexAndFullDisk, BuildWaitsForRoomAndGoesOnByItself) {
  Bed bed(kThreeShards);
  bed.Insert(Bed::People(0, 30));
  bed.Create();
  NearlyFill(bed, bed.cluster.shard_leader(1));
  bed.cluster.world().RunFor(seconds(8));
  EXPECT_EQ(bed.Entries(), 0u);
  EXPECT_TRUE(Says(bed.client.Ask("GET", "/tasks?jobs=failing"), 200, "nearly full"));
  EXPECT_TRUE(Says(bed.client.Ask("POST", "/indexes/ids/verify"), 412, "still being built"));
  EXPECT_EQ(bed.Missed(0, 5), 0);
  bed.cluster.FreeAllDisks();
  bed.AwaitBuilds(1);
  EXPECT_EQ(bed.Verify(), "30 compared, 0 missing, 0 stale");
}

TEST(KeyIndexAndFullDisk, ShardTakesNoEntriesButLetsThemBeDeleted) {
  Bed bed(kThreeShards);
  bed.Insert(Bed::People(0, 10));
  bed.CreateAndAwait();
  const std::string subject = bed.cluster.SubjectIn(0);
  NearlyFill(bed, bed.cluster.shard_leader(1));
  bed.cluster.world().RunFor(seconds(5));
  int written = 0;
  for (int i = 0; i < 15; ++i) {
    const http::Response response = bed.client.Update(InsertionOf(StrCat(subject, " :id ", i)));
    written += response.status == 200;
    EXPECT_TRUE(response.status == 200 || Says(response, 507, "the key index of <urn:id>"))
        << response.body;
  }
  EXPECT_GT(written, 0);
  EXPECT_LT(written, 15);
  bed.Insert(subject + " :name 'not indexed'");
  EXPECT_EQ(bed.Verify(), StrCat(10 + written, " compared, 0 missing, 0 stale"));
  bed.Update("DELETE WHERE { ?s :id ?k }");
  EXPECT_EQ(bed.Entries(), 0u);
}

// Each application of an update would add another blank node, and so another entry.
TEST(KeyIndexAndSessions, RepeatedUpdateWritesItsEntriesOnce) {
  Bed bed(kThreeShards);
  bed.CreateAndAwait();
  for (const char* const target : {"/sessions", "/sessions?enrolled=true"}) {
    const std::string session = bed.Must("POST", target).at("session");
    for (const char* const outcome : {"done", "repeated"}) {
      for (size_t shard = 0; shard < kThreeShards.shards; ++shard) {
        const http::Response response = bed.client.Ask(
            "POST", "/update",
            StrCat("INSERT { ", bed.cluster.SubjectIn(shard), " <urn:id> [] } WHERE {}"),
            {{"content-type", "application/sparql-update"},
             {"quadraft-session", session},
             {"quadraft-sequence", StrCat(shard + 1)}});
        EXPECT_EQ(http::Find(response.headers, "quadraft-outcome"), outcome) << response.body;
        EXPECT_EQ(PrivacyBed::Field(response, "inserted"), "1");
      }
    }
  }
  EXPECT_EQ(bed.Verify(), "6 compared, 0 missing, 0 stale");
}

TEST(KeyIndexAndBatches, UpdatesThatAreJoinedKeepTheirEntriesAndCounts) {
  Bed bed(kThreeShards);
  bed.CreateAndAwait();
  constexpr int kUpdates = 60;
  std::vector<std::string> inserted;
  for (int i = 0; i < kUpdates; ++i) {
    bed.cluster.Send(bed.asked, SimCluster::UpdateRequest(InsertionOf(Bed::People(i, i + 1))),
                     [&inserted](const StatusOr<http::Response>& response) {
                       inserted.push_back(PrivacyBed::Field(response.value(), "inserted"));
                     });
  }
  bed.cluster.world().RunUntilTrue([&] { return inserted.size() == kUpdates; }, seconds(30));
  EXPECT_EQ(inserted, std::vector<std::string>(kUpdates, "2"));
  const std::string metrics = bed.client.Ask("GET", "/metrics").body;
  EXPECT_THAT(metrics, testing::ContainsRegex("\nquadraft_updates_batched_total [1-9]"));
  EXPECT_EQ(bed.Verify(), "60 compared, 0 missing, 0 stale");
}

TEST(KeyIndexAndBatches, UpdateInBatchesReplacesTheEntries) {
  Bed bed(kThreeShards);
  bed.Insert(Bed::People(0, 20));
  bed.CreateAndAwait();
  bed.Must("POST", "/update?in-batches=u",
           StrCat(kPairPrologue,
                  "DELETE { ?s :id ?k } INSERT { ?s :id ?n } WHERE { ?s :id ?k ; :name ?n }"),
           {{"content-type", "application/sparql-update"}});
  const auto state = [&bed] { return bed.Must("GET", "/update/batched/u").value("state", ""); };
  for (int look = 0; look < 100 && state() != "done"; ++look)
    bed.cluster.world().RunFor(milliseconds(100));
  EXPECT_EQ(state(), "done");
  EXPECT_EQ(bed.SubjectsOf("k3"), "");
  EXPECT_EQ(bed.SubjectsOf("n3"), "urn:s3");
  EXPECT_EQ(bed.Verify(), "20 compared, 0 missing, 0 stale");
}

// Takes the steps of `quadraft backup restore --into`.
void RestoreInto(Bed& bed, const ChainSnapshot& backup) {
  std::vector<uint32_t> begins;
  for (const placement::ShardRow& row : bed.cluster.directory().shards)
    begins.push_back(row.buckets.begin);
  RestoreBatches batches(std::move(begins));
  const store::SnapshotEnd end = store::OutlineOf(backup.chunks.back())->end.value();
  const std::string step = StrCat("/restore?index=", end.index, "&quads=", end.quad_count,
                                  "&digest=", end.digest.ToHex(), "&step=");
  bed.Must("POST", step + "begin");
  for (const std::string& chunk : backup.chunks) {
    ASSERT_EQ(batches.Add(chunk), OkStatus());
    // The changes of an increment must not share a batch with the quads that they change.
    if (store::ParseQuadChunk(chunk).value()) batches.EndStream();
    for (const RestoreBatches::Batch& batch : batches.TakeReady())
      bed.Must("POST", step + "quads", batch.writes);
  }
  bed.Must("POST", step + "verify");
  bed.Must("POST", step + "finish", batches.tables().value().records);
}

TEST(KeyIndexAndBackups, RestoredClusterBuildsItAgainAndDeletesTheOldEntries) {
  ErasedChain chain;
  std::string old_secret;
  {
    Bed old(kThreeShards);
    old.Insert(Bed::People(0, 10));
    old.CreateAndAwait();
    old_secret = old.Builds().at(0).secret();
    ASSERT_EQ(ExtendChain(old.client, &chain), OkStatus());
    old.Update(StrCat("DELETE DATA { :s0 :id 'k0' } ; INSERT DATA { ", Bed::People(10, 20), "}"));
    ASSERT_EQ(ExtendChain(old.client, &chain), OkStatus());
  }
  Bed bed({.nodes = 5, .shards = 4, .replicas = 1});
  ASSERT_NO_FATAL_FAILURE(RestoreInto(bed, ReadBackupChain(chain).value()));
  bed.Insert(Bed::People(20, 25));
  EXPECT_EQ(bed.Missed(1, 25), 0);
  bed.AwaitBuilds(1);
  EXPECT_NE(bed.Builds().at(0).secret(), old_secret);
  EXPECT_EQ(bed.Entries(), 24u);
  EXPECT_EQ(bed.Select("?s { ?s :id 'k15' }"), "urn:s15");
  EXPECT_EQ(bed.reads.size(), 2u);
  EXPECT_EQ(bed.Verify(), "24 compared, 0 missing, 0 stale");
}

class KeyIndexOfOneShard : public testing::Test {
 protected:
  ShardLeader& Leader() {
    const GroupId group = bed_.cluster.directory().shards.at(0).group;
    return *bed_.cluster.node(holder_)->transactions()->LeaderOf(group);
  }
  template <typename T>
  static Task<void> Append(Task<T> task, std::vector<T>* results) {
    T result = co_await std::move(task);
    results->push_back(std::move(result));
  }

  Bed bed_{{.nodes = 4, .shards = 1, .replicas = 1}};
  const NodeId holder_ = bed_.cluster.shard_leader(0);
  sim::World& world_ = bed_.cluster.world();
};

TEST_F(KeyIndexOfOneShard, IsKeptAndServesAfterASplit) {
  bed_.Insert(Bed::People(0, 10));
  bed_.CreateAndAwait();
  const std::string secret = bed_.Builds().at(0).secret();
  bed_.Insert(Bed::People(10, 20));
  bed_.Update("DELETE DATA { :s0 :id 'k0' }");
  EXPECT_EQ(bed_.Entries(), 19u);
  ASSERT_EQ(bed_.cluster.Split(bed_.asked, bed_.cluster.directory().shards[0].id).status, 200);
  ASSERT_TRUE(bed_.cluster.WaitUntilSettled());
  ASSERT_EQ(bed_.cluster.directory().shards.size(), 2u);
  bed_.Insert(Bed::People(20, 30));
  EXPECT_EQ(bed_.Missed(1, 30), 0);
  EXPECT_TRUE(Says(bed_.Query("?s { ?s :id 'k7' }", "explain=text"), 200, "keys 1, shards 1"));
  EXPECT_EQ(bed_.Verify(), "29 compared, 0 missing, 0 stale");
  EXPECT_EQ(bed_.Builds().at(0).secret(), secret);
}

// An update could meet these two checks only on a node that lags behind the records for seconds,
// so the test calls the leader itself.
TEST_F(KeyIndexOfOneShard, FenceRefusesEarlierEvaluationsAndWritesThatAwaitATimestamp) {
  bed_.Create();
  std::vector<StatusOr<ShardLeader::Since>> begun;
  Spawn(Append(Leader().Begin(MonotonicTime::max()), &begun));
  const auto is_fenced = [this] {
    return bed_.cluster.node(holder_)->shards()[0].state().transactions().has_prepared();
  };
  ASSERT_TRUE(world_.RunUntilTrue(is_fenced, seconds(10)));
  const auto locks = std::make_shared<txn::Footprint>();
  const auto holds = [&] { return Leader().Holds(begun.at(0).value(), *locks, false); };
  std::vector<StatusOr<ShardLeader::Written>> written;
  size_t writes = 0;
  for (; writes < 1000 && holds(); ++writes) {
    Spawn(Append(Leader().Write(locks, txn::EncodeWriteSet({}), MonotonicTime::max()), &written));
    world_.RunFor(std::chrono::microseconds(100));
  }
  ASSERT_TRUE(world_.RunUntilTrue([&] { return written.size() == writes; }, seconds(10)));
  EXPECT_FALSE(holds());
  ASSERT_GT(writes, 0u);
  const auto is_refused = [](const StatusOr<ShardLeader::Written>& one) {
    return ToString(one.status()).find("indexes were changed") != std::string::npos;
  };
  EXPECT_TRUE(std::ranges::any_of(written, is_refused));
}

// The update waits for the records, and the build comes with them.
TEST_F(KeyIndexOfOneShard, UpdateIsEvaluatedAgainIfABuildAppearsDuringItsAttempt) {
  const NodeId leader = holder_ == NodeId{1} ? NodeId{2} : NodeId{1};
  replica::ReplicaHost& replicas = bed_.cluster.node(bed_.cluster.leader().value())->replicas();
  replicas.TransferLeadership(kSystemGroup, leader).IgnoreError();
  world_.RunFor(Shard::kOpenAccessLease + seconds(1));
  ASSERT_EQ(bed_.cluster.leader(), leader);
  bed_.cluster.Isolate(holder_);
  bed_.cluster.Send(leader, {.method = "PUT", .path = "/indexes/ids", .body = Bed::kDefinition},
                    [](const auto&) {});
  ASSERT_TRUE(world_.RunUntilTrue([this] { return bed_.Builds().size() == 1; }, seconds(1)));
  int status = 0;
  bed_.cluster.Send(holder_, SimCluster::UpdateRequest(InsertionOf(Bed::People(0, 1))),
                    [&status](const auto& response) { status = response.value().status; });
  world_.RunFor(milliseconds(20));
  bed_.cluster.Reconnect(holder_);
  world_.RunUntilTrue([&] { return status != 0; }, seconds(2));
  EXPECT_EQ(status, 200);
  EXPECT_EQ(bed_.Entries(), 1u);
  EXPECT_EQ(bed_.Builds().at(0).state(), proto::KeyBuildRecord::ANNOUNCED);
}

TEST_F(KeyIndexOfOneShard, DropEndsTheFillOfAShardAfterItsPresentPart) {
  constexpr int kKeys = 5 * 4096;
  std::string triples;
  for (int i = 0; i < kKeys; ++i) StrAppend(&triples, "<urn:a> <urn:id> \"", i, "\" .\n");
  bed_.Must("POST", "/store?default", triples, {{"content-type", "application/n-triples"}});
  bed_.Create();
  const Shard& shard = bed_.cluster.node(holder_)->shards()[0];
  const auto has_entries = [&shard] { return shard.state().internal_content().quads > 0; };
  ASSERT_TRUE(world_.RunUntilTrue(has_entries, seconds(10)));
  bed_.Must("DELETE", "/indexes/ids");
  EXPECT_LT(bed_.Entries(), uint64_t{kKeys});
}

}  // namespace
}  // namespace quadraft::node
