// Directed tests for the planted bugs of erasures, exports and expiring graphs. Each runs one
// schedule without its bug and with it, and a schedule returns what a user would see.
#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/mutant.h"
#include "core/privacy/anonymizer.h"
#include "node/testing/elastic_cluster.h"
#include "node/testing/erased_restores.h"
#include "node/testing/merge_bed.h"
#include "node/testing/saga_bed.h"

namespace quadraft::node {
namespace {

void ExpectPrivacyBug(const std::string& bug, const std::function<std::string()>& run,
                      std::string_view right, std::string_view wrong) {
  EXPECT_EQ(run(), right);
  SetActiveMutants({bug});
  EXPECT_EQ(run(), wrong);
  SetActiveMutants({});
}

std::function<std::string()> OnNewCluster(std::string (*schedule)(SimCluster&, PrivacyBed&)) {
  return [schedule] {
    ElasticCluster cluster(1, {.nodes = 3, .shards = 1}, SagaBed::AllowShop);
    PrivacyBed bed(&cluster);
    return cluster.WaitUntilSettled() ? schedule(cluster, bed) : "no cluster";
  };
}

std::string RestoredQuadCount(PrivacyBed& bed, const ErasedChain& chain) {
  sim::ScratchEnv folder(1);
  const auto restored = RestoreErasedFolder(folder, chain, UINT64_MAX, {.newest = bed.List()});
  return restored.ok() ? StrCat(restored->Lines().size()) : ToString(restored.status());
}

TEST(EraseMutantTest, AnIriThatIsOnlyAnObject) {
  const auto schedule = [](SimCluster&, PrivacyBed& bed) {
    bed.Insert(":bob :knows :alice");
    bed.Erase("subject=urn:alice");
    return StrCat(bed.Quads().size());
  };
  ExpectPrivacyBug("erase-misses-object", OnNewCluster(schedule), "0", "1");
}

TEST(EraseMutantTest, ASiteThatWasOfflineDuringTheErasure) {
  const auto schedule = [](SimCluster& cluster, PrivacyBed&) {
    MergeBed hub(&cluster), ship = AddLoneSite(cluster, NodeId{51});
    hub.Create();
    ship.Join(hub);
    ship.Add(":alice :age 41");
    hub.Erase("subject=urn:alice");
    EXPECT_EQ(ship.Sync(), "ok");
    return hub.Shown();
  };
  ExpectPrivacyBug("edge-brings-erased-back", OnNewCluster(schedule), "", "alice,age,41 ");
}

TEST(EraseMutantTest, ABackupFromBeforeTheErasure) {
  const auto schedule = [](SimCluster&, PrivacyBed& bed) {
    ErasedChain chain;
    bed.Insert(":alice :p 1 . :bob :p 1");
    EXPECT_EQ(ExtendChain(bed, &chain), OkStatus());
    bed.Erase("subject=urn:alice");
    return RestoredQuadCount(bed, chain);
  };
  ExpectPrivacyBug("restore-uses-old-list", OnNewCluster(schedule), "1", "2");
}

TEST(EraseMutantTest, APersonWhoComesBack) {
  const auto schedule = [](SimCluster&, PrivacyBed& bed) {
    ErasedChain chain;
    bed.Erase("subject=urn:alice");
    bed.Insert(":alice :p 1");
    EXPECT_EQ(ExtendChain(bed, &chain), OkStatus());
    return RestoredQuadCount(bed, chain);
  };
  ExpectPrivacyBug("later-quads-erased", OnNewCluster(schedule), "1", "0");
}

// The place first lacks the entry, then has it beside an old backup, and then has only a new
// backup.
TEST(EraseMutantTest, APlaceThatCatchesUp) {
  const auto schedule = [](SimCluster&, PrivacyBed& bed) {
    constexpr uint64_t kNewIndex = uint64_t{1} << 50;
    bed.Erase("subject=urn:alice");
    EXPECT_EQ(bed.Compact(), "done");
    const Hash128 entry = bed.List().at(0).id;
    bed.ReportPlace("/backups", Hash128(), kNewIndex);
    std::string unfinished = bed.Unfinished();
    bed.ReportPlace("/backups", entry, 1);
    unfinished += bed.Unfinished();
    bed.ReportPlace("/backups", entry, kNewIndex);
    return unfinished + bed.Unfinished();
  };
  ExpectPrivacyBug("erasure-done-before-place", OnNewCluster(schedule), "110", "000");
}

// The leader's clock is a year ahead. Then a second one is, which makes a majority.
TEST(EraseMutantTest, ALeaderWithAFastClock) {
  const auto schedule = [](SimCluster& cluster, PrivacyBed& bed) {
    bed.Insert("GRAPH :g { :a :p 1 }");
    bed.Ask("PUT", "/expiry?graph=urn:g&after=3600");
    std::string quads;
    for (const NodeId fast : {*cluster.leader(), cluster.follower()}) {
      cluster.process(fast).SetWallOffset(seconds(365 * 86'400));
      // Any change of the rules makes the leader look at once.
      bed.Ask("PUT", "/expiry?graph=urn:other&after=3600");
      cluster.world().RunFor(seconds(2));
      StrAppend(&quads, bed.Quads().size());
    }
    return quads;
  };
  ExpectPrivacyBug("one-clock-expires-graph", OnNewCluster(schedule), "10", "00");
}

// The trigger is still busy with earlier inserts when the erasure comes.
TEST(EraseMutantTest, ATriggerThatIsBehind) {
  const auto schedule = [](SimCluster& cluster, PrivacyBed& bed) {
    SagaBed sagas(&cluster);
    const std::string copy =
        R"({"name": "a", "do": {"update": "INSERT { $subject <urn:copy> $object } WHERE {}"}})";
    sagas.Define("copy", {copy});
    EXPECT_EQ(
        bed.Ask("PUT", "/triggers/t", R"({"saga": "copy", "predicate": "<urn:name>"})").status,
        201);
    std::string people;
    for (int i = 0; i < 300; ++i) StrAppend(&people, ":other", i, " :name 1 . ");
    bed.Insert(people);
    bed.Insert(":alice :name 'Alice'");
    EXPECT_EQ(bed.Erase("subject=urn:alice").status, 200);
    cluster.world().RunFor(seconds(10));
    return StrCat(bed.Quads().size());
  };
  ExpectPrivacyBug("trigger-revives-erased", OnNewCluster(schedule), "600", "601");
}

TEST(EraseMutantTest, ASagaThatGoesOnAfterAForcedErasure) {
  const auto schedule = [](SimCluster& cluster, PrivacyBed& bed) {
    SagaBed sagas(&cluster);
    sagas.Define("order", {SagaBed::CallStep("a"), SagaBed::MarkStep("b", R"("after": ["a"])")});
    sagas.answers["/a"] = SagaBed::kHold;
    sagas.Start("order/1", R"({"x": "<urn:alice>"})");
    EXPECT_TRUE(sagas.AwaitCalls(1));
    EXPECT_EQ(bed.Erase("subject=urn:alice", "force=true").status, 200);
    sagas.Release(200);
    cluster.world().RunFor(seconds(3));
    return StrCat(bed.Quads().size());
  };
  ExpectPrivacyBug("forced-erasure-spares-saga", OnNewCluster(schedule), "0", "1");
}

// Returns the voters of the first shard. Those that the other groups need least come first.
std::vector<NodeId> VotersByNeed(ElasticCluster& cluster) {
  const placement::Directory directory = cluster.directory();
  const raft::Configuration system =
      cluster.node(NodeId{1})->replicas().raft(kSystemGroup).configuration();
  std::vector<NodeId> voters = directory.shards.front().voters;
  std::ranges::stable_sort(voters, {}, [&](NodeId node) {
    return std::pair(system.IsVoter(node), directory.shards.back().HasVoter(node));
  });
  return voters;
}

// A replica misses the erasure, and is then the only survivor of the person's shard. The schedule
// returns the number of quads after the recovery, and after a new insert and a compaction.
TEST(EraseMutantTest, ARecoveryFromAReplicaThatMissedTheErasure) {
  const auto run = []() -> std::string {
    ElasticCluster cluster(1, {.nodes = 7, .shards = 2, .replicas = 3});
    PrivacyBed bed(&cluster);
    if (!cluster.WaitUntilSettled()) return "no cluster";
    bed.Ask("POST", "/balance/pause?kind=size&kind=load&kind=merge");
    cluster.world().RunFor(seconds(3));
    if (!cluster.WaitUntilSettled()) return "no cluster";
    const std::vector<NodeId> voters = VotersByNeed(cluster);
    while (std::ranges::count(voters, bed.node) > 0) bed.node = bed.node.Next();
    const std::string person = cluster.SubjectIn(0);
    bed.Insert(StrCat(person, " :p 1 . ", cluster.SubjectIn(1), " :p 1"));
    cluster.world().RunFor(seconds(1));
    cluster.process(voters[2]).Crash();
    // At least one of these entries lies in the other shard.
    for (int i = 0; i < 4; ++i)
      EXPECT_EQ(bed.Erase(StrCat("subject=", person.substr(1, person.size() - 2))).status, 200);
    for (const NodeId lost : {voters[0], voters[1]}) cluster.process(lost).Crash();
    cluster.process(voters[2]).Start();
    cluster.world().RunFor(seconds(8));
    EXPECT_EQ(bed.Ask("POST", "/shards/1/recover").status, 200);
    cluster.world().RunFor(seconds(10));
    const size_t recovered = bed.Quads().size();
    EXPECT_EQ(bed.Insert(StrCat(person, " :p 2")), 200);
    cluster.world().RunFor(seconds(20));
    EXPECT_EQ(bed.Compact(), "done");
    return StrCat(recovered, bed.Quads().size());
  };
  ExpectPrivacyBug("recovery-undoes-erasure", run, "12", "23");
}

TEST(EraseMutantTest, APredicateWithoutARule) {
  const auto run = []() -> std::string {
    privacy::Anonymizer anonymizer(*privacy::ParseExportRules("<urn:age> keep"), crypto::Key());
    const auto made = anonymizer.Add(
        {rdf::Term::Iri("urn:a"), rdf::Term::Iri("urn:name"), rdf::Term::Literal("Alice"), {}});
    return made->value_or(rdf::Quad()).object.value;
  };
  ExpectPrivacyBug("unruled-predicate-exported", run, "", "Alice");
}

}  // namespace
}  // namespace quadraft::node
