// Directed tests for the planted bugs of ledgers. Each runs one schedule without its bug and with
// it, and a schedule returns what an auditor would see.
#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <string>
#include <vector>

#include "core/base/mutant.h"
#include "node/testing/elastic_cluster.h"
#include "node/testing/ledger_bed.h"

namespace quadraft::node {
namespace {

void ExpectLedgerBug(const std::string& bug, const std::function<std::string()>& run,
                     std::string_view right, std::string_view wrong) {
  EXPECT_EQ(run(), right);
  SetActiveMutants({bug});
  EXPECT_EQ(run(), wrong);
  SetActiveMutants({});
}

std::function<std::string()> WithLedger(std::string (*schedule)(ElasticCluster&, LedgerBed&),
                                        ElasticCluster::Shape shape = {.nodes = 3, .shards = 1}) {
  return [schedule, shape] {
    ElasticCluster cluster(1, shape);
    LedgerBed bed(&cluster);
    if (!cluster.WaitUntilSettled() || bed.Create() != 201 || bed.Leaves() != "state:0")
      return std::string("no ledger");
    cluster.world().RunFor(seconds(2));
    return schedule(cluster, bed);
  };
}

TEST(LedgerMutantTest, ACrashJustAfterALeaf) {
  const auto schedule = [](ElasticCluster& cluster, LedgerBed& bed) {
    bed.Book(":a :p 1");
    bed.CrashAfterNextCommit();
    cluster.world().RunFor(seconds(10));
    return bed.Leaves();
  };
  ExpectLedgerBug("leaf-apart-from-cursor", WithLedger(schedule), "state:0 change:1",
                  "state:0 change:1 change:1");
}

// The two children of a node are presented as the data of one leaf.
TEST(LedgerMutantTest, ANodeThatPassesForALeaf) {
  const auto run = []() -> std::string {
    const std::vector<ledger::Digest> leaves = {ledger::LeafHash("a"), ledger::LeafHash("b")};
    const ledger::Digest forged =
        ledger::LeafHash(StrCat(ledger::BytesOf(leaves[0]), ledger::BytesOf(leaves[1])));
    return ledger::RootByInclusion(forged, 0, 1, {}) == ledger::RootOf(leaves) ? "forged"
                                                                               : "refused";
  };
  ExpectLedgerBug("leaf-hashed-as-node", run, "refused", "forged");
}

TEST(LedgerMutantTest, ACheckpointWhileTheCommitFails) {
  const auto schedule = [](ElasticCluster& cluster, LedgerBed& bed) -> std::string {
    bed.Book(":a :p 1");
    bed.Checkpoint();
    bed.NearlyFillDisks();
    bed.Unbook(":a :p 1");
    bed.node = cluster.leader().value();
    const ledger::Checkpoint early = bed.Checkpoint();
    cluster.FreeAllDisks();
    cluster.world().RunFor(seconds(10));
    EXPECT_GE(bed.Checkpoint().tree.size, 3u);
    return bed.Extends(early).ok() ? "extended" : "forked";
  };
  ExpectLedgerBug("signed-before-commit", WithLedger(schedule), "extended", "forked");
}

TEST(LedgerMutantTest, AUserWhoMayReadAnotherGraph) {
  const auto schedule = [](ElasticCluster&, LedgerBed& bed) {
    bed.Book(":a :p 1");
    bed.Ask("PUT", "/users/root", R"({"role": "admin", "password": "correct horse"})");
    const std::string token =
        bed.Field(bed.Ask("PUT", "/tokens/t", R"({"role": "none"})"), "token");
    bed.Ask("POST", "/tokens/t/grants", "allow read graph urn:books:other");
    EXPECT_EQ(bed.Ask("PUT", "/settings/auth", "required").status, 200);
    bed.headers = {{"authorization", "Bearer " + token}};
    EXPECT_EQ(bed.Ask("GET", "/ledgers/books/leaves").status, 403);
    EXPECT_EQ(bed.Ask("GET", "/ledgers").body.find("urn:books"), std::string::npos);
    return bed.Prove("<urn:a> <urn:p> 1");
  };
  ExpectLedgerBug("proof-without-right", WithLedger(schedule), "403", "added");
}

TEST(LedgerMutantTest, AGuessAfterAnErasure) {
  const auto schedule = [](ElasticCluster&, LedgerBed& bed) {
    bed.Book(":alice :p 1");
    bed.Erase("subject=urn:alice");
    EXPECT_EQ(bed.Compact(), "done");
    return bed.Prove("<urn:alice> <urn:p> 1");
  };
  ExpectLedgerBug("erasure-keeps-salt", WithLedger(schedule), "404", "deleted");
}

// A replica misses two leaves, and is then the only survivor of the shard.
TEST(LedgerMutantTest, ARecoveryThatLosesSignedLeaves) {
  const auto schedule = [](ElasticCluster& cluster, LedgerBed& bed) -> std::string {
    bed.Ask("POST", "/balance/pause?kind=size&kind=load&kind=merge");
    cluster.world().RunFor(seconds(3));
    if (!cluster.WaitUntilSettled()) return "no cluster";
    const raft::Configuration system =
        cluster.node(NodeId{1})->replicas().raft(kSystemGroup).configuration();
    std::vector<NodeId> voters = cluster.directory().shards.front().voters;
    std::ranges::stable_sort(voters, {}, [&](NodeId node) { return system.IsVoter(node); });
    while (std::ranges::count(voters, bed.node) > 0) bed.node = bed.node.Next();
    bed.Book(":kept :p 1");
    const ledger::Checkpoint survived = bed.Checkpoint();
    cluster.world().RunFor(seconds(1));
    cluster.process(voters[2]).Crash();
    cluster.world().RunFor(seconds(1));
    bed.Book(":lost :p 1");
    const ledger::Checkpoint lost = bed.Checkpoint();
    EXPECT_EQ(lost.tree.size, 3u);
    for (const NodeId node : {voters[0], voters[1]}) cluster.process(node).Crash();
    cluster.process(voters[2]).Start();
    cluster.world().RunFor(seconds(8));
    EXPECT_EQ(bed.Ask("POST", "/shards/1/recover").status, 200);
    cluster.world().RunFor(seconds(20));
    bed.Book(":new :p 1");
    if (bed.Checkpoint().origin == lost.origin)
      return bed.Extends(lost).ok() ? "extended" : "forked";
    const auto first =
        ledger::Proof::Parse(bed.Ask("GET", "/ledgers/books/proof?leaf=0").body).value();
    EXPECT_EQ((ledger::Checkpoint{first.leaf.origin, first.leaf.tree}), survived);
    EXPECT_EQ(bed.Prove("<urn:kept> <urn:p> 1", "origin=" + lost.origin), "added");
    return bed.Leaves();
  };
  ExpectLedgerBug("restore-forks-ledger", WithLedger(schedule, {.nodes = 7, .shards = 1}),
                  "continues state:1 change:1", "forked");
}

// Whoever has a ledger's key signs a second tree of the same size.
TEST(LedgerMutantTest, ALedgerThatRewritesItsPast) {
  const auto schedule = [](ElasticCluster&, LedgerBed& bed) {
    const ledger::PrivateKey key("other", crypto::Key());
    const std::string introduction =
        StrCat(R"({"origin": "other/1", "key": ")", key.public_key().Text(), "\"}");
    const auto cosign = [&](uint64_t old_size, std::string_view leaf) {
      const ledger::Checkpoint checkpoint{"other/1", {1, ledger::LeafHash(leaf)}};
      const ledger::Extension extension{old_size, {}, {checkpoint, {key.Sign(checkpoint)}}};
      return StrCat(bed.Ask("POST", "/cosigner/checkpoints", extension.Text()).status, " ");
    };
    std::string statuses = cosign(0, "true");
    bed.Ask("POST", "/cosigner/origins", introduction);
    statuses += cosign(0, "true");
    statuses += cosign(1, "rewritten");
    // A second introduction does not make the peer forget.
    bed.Ask("POST", "/cosigner/origins", introduction);
    return statuses + cosign(0, "rewritten");
  };
  ExpectLedgerBug("peer-cosigns-fork", WithLedger(schedule), "404 200 422 409 ",
                  "404 200 200 200 ");
}

}  // namespace
}  // namespace quadraft::node
