// Directed tests for the planted bugs of erasures, exports and expiring graphs. Each runs one
// schedule without its bug and with it, and a schedule returns what a user would see.
#include <gtest/gtest.h>

#include <functional>
#include <string>

#include "core/base/mutant.h"
#include "core/privacy/anonymizer.h"
#include "node/testing/elastic_cluster.h"
#include "node/testing/erased_restores.h"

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
    ElasticCluster cluster(1, {.nodes = 3, .shards = 1});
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
