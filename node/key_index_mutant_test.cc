// Kills the planted bugs of key indexes. Each schedule returns how many quads a look-up misses,
// which must be none without the bug and some with it.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <functional>
#include <string>
#include <vector>

#include "core/base/mutant.h"
#include "core/base/sim_points.h"
#include "node/testing/key_index_bed.h"

namespace quadraft::node {
namespace {

using Bed = KeyIndexBed;

void ExpectKilled(const std::string& mutant, const std::function<int(Bed&)>& schedule) {
  for (const bool planted : {false, true}) {
    SetActiveMutants(planted ? std::vector{mutant} : std::vector<std::string>());
    Bed bed;
    EXPECT_EQ(schedule(bed) > 0, planted) << mutant;
  }
  SetActiveMutants({});
}

// Sends an update without waiting for it. *status stays zero until the response has come.
void BeginUpdate(Bed& bed, NodeId node, const std::string& text, int* status) {
  const auto done = [status](const StatusOr<http::Response>& response) {
    *status = response.ok() ? response->status : -1;
  };
  bed.cluster.Send(node, SimCluster::UpdateRequest("PREFIX : <urn:> " + text), done);
}

TEST(KeyIndexMutants, ObjectIndexLags) {
  ExpectKilled("object-index-lags", [](Bed& bed) {
    bed.CreateAndAwait();
    bed.Insert(Bed::People(0, 1));
    return bed.Missed(0, 1);
  });
}

TEST(KeyIndexMutants, UsedBeforeReady) {
  ExpectKilled("key-index-used-before-ready", [](Bed& bed) {
    bed.Insert(Bed::People(0, 3));
    bed.Create();
    bed.cluster.world().RunFor(seconds(1));
    return bed.Missed(0, 3);
  });
}

TEST(KeyIndexMutants, BulkWriteSkipsIndex) {
  ExpectKilled("bulk-write-skips-key-index", [](Bed& bed) {
    bed.CreateAndAwait();
    std::string triples;
    for (int i = 0; i < 20'000; ++i)
      StrAppend(&triples, i == 10'000 ? "<urn:s0> <urn:id> \"k0\" .\n" : "", "<urn:s0> <urn:v> \"",
                i, "\" .\n");
    bed.Must("POST", "/store?default", triples, {{"content-type", "application/n-triples"}});
    return bed.Missed(0, 1);
  });
}

// The updates count on one subject, so they wait for each other and then share a transaction.
TEST(KeyIndexMutants, GroupSkipsIndex) {
  ExpectKilled("group-skips-key-index", [](Bed& bed) {
    bed.CreateAndAwait();
    bed.Insert(":hot :count 0");
    std::vector<int> statuses(20);
    for (size_t i = 0; i < statuses.size(); ++i) {
      BeginUpdate(bed, bed.asked,
                  StrCat("DELETE { :hot :count ?n } INSERT { :hot :count ?m . :a :id 'k", i,
                         "' . :b :v ?m . :c :v ?m } WHERE { :hot :count ?n BIND(?n + 1 AS ?m) }"),
                  &statuses[i]);
    }
    bed.cluster.world().RunFor(seconds(20));
    EXPECT_EQ(statuses, std::vector(statuses.size(), 200));
    int missed = 0;
    for (size_t i = 0; i < statuses.size(); ++i)
      missed += bed.SubjectsOf(StrCat("k", i)) != "urn:a";
    return missed;
  });
}

// A coordinator stalls between the evaluation of an update and its prepares, for the whole build.
TEST(KeyIndexMutants, WritePassesFence) {
  ExpectKilled("write-passes-key-fence", [](Bed& bed) {
    sim::SimNetwork& network = bed.cluster.world().network();
    bed.Insert(Bed::People(100, 130));
    bool has_read = false;
    const uint64_t tap = network.AddTap([&](NodeId from, NodeId, Channel channel, auto payload) {
      has_read |= from == bed.asked && Bed::IsCall(channel, payload, RpcMethod::kReadShard);
    });
    int status = 0;
    BeginUpdate(bed, bed.asked, StrCat("INSERT DATA { ", Bed::People(0, 4), "}"), &status);
    bed.cluster.world().RunUntilTrue([&] { return has_read; }, seconds(1));
    network.RemoveTap(tap);
    bed.cluster.process(bed.asked).Pause();
    bed.client.node = NodeId{1};
    bed.Create();
    for (int look = 0; look < 50 && bed.Progress() < 1; ++look)
      bed.cluster.world().RunFor(milliseconds(100));
    bed.cluster.process(bed.asked).Resume();
    bed.cluster.world().RunUntilTrue([&] { return status != 0; }, seconds(30));
    EXPECT_EQ(status, 200);
    bed.client.node = bed.asked;
    bed.AwaitBuilds(1);
    return bed.Missed(0, 4);
  });
}

// The asked node still gets timestamps, but no entry of the system group.
TEST(KeyIndexMutants, DroppedIndexUsed) {
  ExpectKilled("dropped-key-index-used", [](Bed& bed) {
    bed.CreateAndAwait();
    sim::SimNetwork& network = bed.cluster.world().network();
    const NodeId leader = bed.cluster.leader().value();
    // This query renews the node's lease on the records.
    bed.cluster.world().RunFor(seconds(3));
    EXPECT_EQ(bed.Missed(0, 1), 1);
    network.AddTap([&bed, &network, leader](NodeId from, NodeId to, Channel channel, auto) {
      if (from != leader || to != bed.asked || channel != Channel::kRaft) return;
      network.Cut(from, to);
      bed.cluster.world().After(Duration(0), [&network, from, to] { network.Heal(from, to); });
    });
    bed.cluster.Send(leader, {.method = "DELETE", .path = "/indexes/ids"}, [](const auto&) {});
    bed.cluster.world().RunFor(milliseconds(100));
    bed.client.node = leader;
    bed.Insert(Bed::People(0, 3));
    bed.client.node = bed.asked;
    return bed.Missed(0, 3);
  });
}

// The lost shard had entries of quads that other shards still have.
TEST(KeyIndexMutants, SurvivesRecovery) {
  ExpectKilled("key-index-survives-recovery", [](Bed& bed) {
    bed.Insert(Bed::People(0, 40));
    bed.CreateAndAwait();
    const placement::ShardRow lost = bed.cluster.directory().shards[2];
    bed.cluster.process(lost.voters.front()).Crash();
    bed.cluster.world().RunFor(seconds(10));
    bed.Must("POST", StrCat("/shards/", lost.id, "/recover?empty=true"));
    int missed = 0;
    for (int pass = 0; pass < 10; ++pass) {
      const int left = std::stoi(bed.Select("(COUNT(*) AS ?n) { ?s :id ?k }"));
      missed += left - (40 - bed.Missed(0, 40));
      bed.cluster.world().RunFor(seconds(1));
    }
    bed.AwaitBuilds(1);
    return missed;
  });
}

// This needs the simulator's libraries, in which a small CLEAR can act like a large one.
TEST(KeyIndexMutants, LargeClearLeadsToNewBuildWithoutAGap) {
  Bed bed;
  bed.Insert(StrCat(Bed::People(0, 5), "GRAPH :g { ", Bed::People(5, 15), "}"));
  bed.CreateAndAwait();
  ResetSimPoints([](std::string_view point, int) { return point == "cleared-entries-stay"; });
  bed.Update("DROP GRAPH :g");
  ResetSimPoints(nullptr);
  EXPECT_EQ(bed.Entries(), 15u);
  for (int look = 0; look < 100; ++look) {
    EXPECT_EQ(bed.Select("?s { ?s :id 'k1' }"), "urn:s1");
    EXPECT_EQ(bed.reads.size(), 2u);
    EXPECT_EQ(bed.SubjectsOf("k7"), "");
    bed.cluster.world().RunFor(milliseconds(50));
  }
  bed.AwaitBuilds(1);
  EXPECT_EQ(bed.Entries(), 5u);
}

TEST(KeyIndexMutants, LargeClearSucceedsAndWarnsIfNoNewBuildCanBeRequested) {
  Bed bed;
  bed.Insert(StrCat("GRAPH :g { ", Bed::People(0, 10), "}"));
  bed.CreateAndAwait();
  sim::SimNetwork& network = bed.cluster.world().network();
  const uint64_t tap = network.AddTap([&](NodeId from, NodeId to, Channel channel, auto payload) {
    if (!Bed::IsCall(channel, payload, RpcMethod::kRecords)) return;
    network.Cut(from, to);
    bed.cluster.world().After(Duration(0), [&network, from, to] { network.Heal(from, to); });
  });
  ResetSimPoints([](std::string_view point, int) { return point == "cleared-entries-stay"; });
  EXPECT_EQ(bed.Update("DROP GRAPH :g")["deleted"], 20);
  ResetSimPoints(nullptr);
  network.RemoveTap(tap);
  EXPECT_THAT(bed.cluster.process(bed.asked).log(),
              testing::Contains(testing::HasSubstr("`quadraft index verify NAME` removes them")));
  EXPECT_EQ(bed.Verify(), "0 compared, 0 missing, 10 stale");
  bed.AwaitBuilds(1);
  EXPECT_EQ(bed.Entries(), 0u);
}

TEST(KeyIndexMutants, VerifyFindsMissingEntriesAndRepairsThem) {
  Bed bed;
  bed.CreateAndAwait();
  SetActiveMutants({"object-index-lags"});
  bed.Insert(Bed::People(0, 1));
  SetActiveMutants({});
  EXPECT_EQ(bed.Verify(), "1 compared, 1 missing, 0 stale");
  EXPECT_EQ(bed.Missed(0, 1), 0);
  bed.AwaitBuilds(1);
  EXPECT_EQ(bed.Verify(), "1 compared, 0 missing, 0 stale");
}

}  // namespace
}  // namespace quadraft::node
