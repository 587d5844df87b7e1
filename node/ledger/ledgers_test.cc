// Tests ledgers on simulated clusters of every kind.
#include "node/ledger/ledgers.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "node/testing/ledger_bed.h"
#include "node/testing/variants.h"
#include "store/testing/file_search.h"

namespace quadraft::node {
namespace {

class LedgersTest : public testing::Test {
 protected:
  void SetUp() override { ASSERT_TRUE(cluster_.WaitForLeader()); }

  size_t FilesWith(std::string_view text) {
    size_t files = 0;
    for (const NodeId id : cluster_.all_nodes())
      files += store::SearchFiles(cluster_.process(id).disk(), text).value().size();
    return files;
  }
  std::string SaltOf(std::string_view triple) {
    bed_.Prove(triple);
    return ledger::Base64Of(bed_.proof.quad.value().salt);
  }
  uint64_t InternalQuads() {
    uint64_t quads = 0;
    for (const Shards::Part& part : cluster_.node(cluster_.holders()[0])->shards().all())
      quads += part.shard->state().internal_content().quads;
    return quads;
  }
  // Creates the dataset `shop`, and returns a client that works in it.
  LedgerBed NewShop() {
    EXPECT_EQ(bed_.Ask("POST", "/$/datasets?dbName=shop").status, 200);
    LedgerBed shop(&cluster_);
    shop.headers = {{"quadraft-dataset", "shop"}};
    return shop;
  }

  SimCluster cluster_{1};
  LedgerBed bed_{&cluster_};
};

TEST_F(LedgersTest, ProvesWhatExistedCameAndWent) {
  bed_.Book(":old :p 1");
  ASSERT_EQ(bed_.Create(), 201);
  const ledger::Checkpoint first = bed_.Checkpoint();
  const std::string added = bed_.Book(":a :p 1 . :b :p 'x'@en . :c :p <<( :a :p 1 )>>");
  bed_.Insert(":a :p 1 . GRAPH :other { :a :p 1 }");
  const std::string deleted = bed_.Unbook(":a :p 1 . :never :p 1");
  EXPECT_EQ(bed_.Leaves(), "state:1 change:3 change:1");
  EXPECT_EQ(bed_.Prove("<urn:old> <urn:p> 1"), "existed");
  EXPECT_EQ(bed_.Prove("<urn:a> <urn:p> 1"), "deleted");
  EXPECT_EQ(StrCat(bed_.proof.leaf.at), deleted);
  EXPECT_EQ(bed_.Prove("<urn:a> <urn:p> 1", "at=" + added), "added");
  EXPECT_EQ(StrCat(bed_.proof.leaf.at), added);
  EXPECT_EQ(bed_.proof.Text().find("urn:b>"), std::string::npos);
  EXPECT_EQ(bed_.Prove("<urn:b> <urn:p> \"x\"@EN", "at=" + bed_.proof.leaf.time), "added");
  EXPECT_EQ(bed_.Prove("<urn:c> <urn:p> <<( <urn:a> <urn:p> 1 )>>"), "added");
  EXPECT_EQ(bed_.Prove("<urn:a> <urn:p> 1", "at=1"), "404");
  EXPECT_EQ(bed_.Prove("<urn:never> <urn:p> 1"), "404");
  EXPECT_EQ(bed_.Extends(first), OkStatus());
  EXPECT_EQ(bed_.Update("DROP ALL").status, 200);
  EXPECT_EQ(bed_.Leaves(), "state:1 change:3 change:1 change:3");
  EXPECT_EQ(bed_.Prove("<urn:old> <urn:p> 1"), "deleted");
}

TEST_F(LedgersTest, RefusesMalformedRequests) {
  for (const char* scope :
       {"", "{}", R"({"graph_prefixes": [""]})", R"({"graph_prefixes": "urn:a"})",
        R"({"all_graphs": true, "default_graph": true})", R"({"graphs": []})"})
    EXPECT_EQ(bed_.Ask("PUT", "/ledgers/books", scope).status, 400) << scope;
  EXPECT_EQ(bed_.Ask("PUT", "/ledgers/a+b", R"({"all_graphs": true})").status, 400);
  EXPECT_EQ(bed_.Ask("GET", "/ledgers/books/checkpoint").status, 404);
  ASSERT_EQ(bed_.Create(), 201);
  for (const char* page :
       {"extension", "extension?old=-1", "proof", "checkpoint?old=1", "leaves?from="})
    EXPECT_EQ(bed_.Ask("GET", StrCat("/ledgers/books/", page)).status, 400) << page;
  EXPECT_EQ(bed_.Ask("GET", "/ledgers/books/extension?old=2").status, 412);
  EXPECT_EQ(bed_.Ask("GET", "/ledgers/books/checkpoint?cosigner=any").status, 412);
  EXPECT_EQ(bed_.Ask("GET", "/ledgers/books/checkpoint?origin=other").status, 404);
  EXPECT_EQ(bed_.Ask("GET", "/ledgers/books/proof?leaf=1").status, 404);
  EXPECT_EQ(bed_.Ask("GET", "/ledgers/books/leaves?from=18446744073709551615").body, "");
  EXPECT_EQ(bed_.Prove("<urn:a>"), "400");
}

TEST_F(LedgersTest, ProvesEveryLeafOfATreeOfSeveralBlocks) {
  ASSERT_EQ(bed_.Create(), 201);
  std::vector<ledger::Checkpoint> checkpoints;
  for (int i = 0; i < 140; ++i) {
    bed_.Book(StrCat(":n", i, " :p 1"));
    if (i % 31 == 0) checkpoints.push_back(bed_.Checkpoint());
  }
  for (int i = 0; i < 140; i += 3)
    ASSERT_EQ(bed_.Prove(StrCat("<urn:n", i, "> <urn:p> 1")), "added");
  EXPECT_EQ(bed_.proof.note.checkpoint.tree.size, 141u);
  for (const ledger::Checkpoint& older : checkpoints) EXPECT_EQ(bed_.Extends(older), OkStatus());
}

TEST_F(LedgersTest, ALargeLeafGoesOnAfterACrash) {
  ASSERT_EQ(bed_.Create(), 201);
  ASSERT_EQ(bed_.Leaves(), "state:0");
  cluster_.world().RunFor(seconds(2));
  bed_.Book(LedgerBed::Numbered(4200));
  bed_.CrashAfterNextCommit();
  cluster_.world().RunFor(seconds(10));
  EXPECT_EQ(bed_.Leaves(), "state:0 change:4200");
  for (int i = 0; i < 4200; i += 599)
    EXPECT_EQ(bed_.Prove(StrCat("<urn:n", i, "> <urn:p> 1")), "added");
}

TEST_F(LedgersTest, AnErasureLeavesNeitherTextNorSaltAndKeepsAllRoots) {
  bed_.Book(":alice-secret :born 1990");
  ASSERT_EQ(bed_.Create(), 201);
  bed_.Book(":alice-secret :name 'secret name' . :bob :name 'Bob' . :back :p 1");
  bed_.Unbook(":back :p 1");
  bed_.Book(":back :p 1");
  const std::string salt = SaltOf("<urn:alice-secret> <urn:name> \"secret name\"");
  const ledger::Checkpoint before = bed_.Checkpoint();
  ASSERT_GT(FilesWith(salt), 0u);
  ASSERT_EQ(bed_.Erase("subject=urn:alice-secret").status, 200);
  ASSERT_EQ(bed_.Compact(), "done");
  EXPECT_EQ(FilesWith("secret"), 0u);
  EXPECT_EQ(FilesWith(salt), 0u);
  EXPECT_EQ(bed_.Prove("<urn:alice-secret> <urn:born> 1990"), "404");
  EXPECT_EQ(bed_.Prove("<urn:bob> <urn:name> \"Bob\""), "added");
  EXPECT_EQ(bed_.Prove("<urn:back> <urn:p> 1"), "added");
  EXPECT_EQ(bed_.Extends(before), OkStatus());
  // The erasure has ended the history, and the ledger has lost nothing by that.
  bed_.Book(":c :p 1");
  EXPECT_EQ(bed_.Leaves(), "state:1 change:3 change:1 change:1 change:2 change:1");
}

TEST_F(LedgersTest, AFullDiskStallsTheLedgerButNotAForcedErasure) {
  ASSERT_EQ(bed_.Create(), 201);
  const std::string added = bed_.Book(":alice-secret :p 1 . :bob :p 1");
  const ledger::Checkpoint before = bed_.Checkpoint();
  bed_.NearlyFillDisks();
  ASSERT_EQ(bed_.Erase("subject=urn:alice-secret").status, 200);
  EXPECT_EQ(bed_.Checkpoint(), before);
  EXPECT_EQ(bed_.Prove("<urn:bob> <urn:p> 1"), "503");
  bed_.node = cluster_.leader().value();
  EXPECT_NE(bed_.Ask("GET", "/metrics").body.find("quadraft_ledgers_stalled 1"), std::string::npos);
  EXPECT_NE(bed_.Compact("blocked-timeout=1").find("the ledger 'books'"), std::string::npos);
  EXPECT_EQ(bed_.Compact("force=true"), "done");
  EXPECT_EQ(FilesWith("secret"), 0u);
  // The full disks may have ended the history, so the newest entry can be that of a state.
  EXPECT_EQ(bed_.Prove("<urn:bob> <urn:p> 1", "at=" + added), "added");
  EXPECT_EQ(bed_.Extends(before), OkStatus());
}

TEST_F(LedgersTest, LostHistoryBecomesAGapAndAState) {
  ASSERT_EQ(bed_.Create(), 201);
  bed_.Book(":alice-secret :p 1 . :bob :p 1");
  const ledger::Checkpoint before = bed_.Checkpoint();
  bed_.Ask("PUT", "/settings/history", "0");
  bed_.Ask("PUT", "/settings/feed-hold", "1");
  bed_.NearlyFillDisks();
  bed_.Unbook(":alice-secret :p 1");
  cluster_.world().RunFor(seconds(200));
  bed_.Ask("POST", "/compact");
  cluster_.world().RunFor(seconds(20));
  cluster_.FreeAllDisks();
  cluster_.world().RunFor(seconds(30));
  ASSERT_EQ(bed_.Leaves(), "state:0 change:2 gap state:1");
  EXPECT_EQ(bed_.Extends(before), OkStatus());
  EXPECT_EQ(bed_.Prove("<urn:bob> <urn:p> 1"), "existed");
  // No leaf says that this quad went, and an erasure still finds its entry.
  EXPECT_EQ(bed_.Prove("<urn:alice-secret> <urn:p> 1"), "added");
  ASSERT_EQ(bed_.Compact(), "done");
  EXPECT_EQ(FilesWith("secret"), 0u);
}

TEST_F(LedgersTest, HistoryThatTheDriverHasReadDelaysNoCheckpointOnceItIsGone) {
  ASSERT_EQ(bed_.Create(), 201);
  const std::string first = bed_.Book(":bob :p 1");
  const ledger::Checkpoint before = bed_.Checkpoint();
  ASSERT_EQ(bed_.Insert(LedgerBed::Numbered(100)), 200);
  cluster_.world().RunFor(seconds(3));
  bed_.NearlyFillDisks();
  ASSERT_EQ(bed_.Update("DELETE WHERE { ?s ?p ?o }").status, 200);
  cluster_.world().RunFor(seconds(3));
  bed_.Ask("POST", "/compact");
  cluster_.world().RunFor(seconds(20));
  cluster_.FreeAllDisks();
  cluster_.world().RunFor(seconds(5));
  ASSERT_EQ(bed_.Ask("GET", "/sparql?query=ASK%7B?s?p?o%7D&at=" + first).status, 410);
  const Duration asked = cluster_.world().now();
  EXPECT_EQ(bed_.Extends(before), OkStatus());
  EXPECT_LT(cluster_.world().now() - asked, seconds(3));
}

TEST_F(LedgersTest, ADropLeavesOnlyTheHeadAndFreesTheName) {
  ASSERT_EQ(bed_.Create(), 201);
  bed_.Book(LedgerBed::Numbered(100));
  const ledger::Checkpoint before = bed_.Checkpoint();
  ASSERT_EQ(bed_.Ask("DELETE", "/ledgers/books").status, 204);
  cluster_.world().RunFor(seconds(2));
  EXPECT_EQ(InternalQuads(), 1u);
  ASSERT_EQ(bed_.Create(), 201);
  EXPECT_EQ(bed_.Leaves(), "state:100");
  EXPECT_NE(bed_.Checkpoint().origin, before.origin);
}

TEST_F(LedgersTest, EachDatasetHasItsOwnLedgersAndGraphNames) {
  LedgerBed shop = NewShop();
  shop.Book(":old :p 1");
  ASSERT_EQ(bed_.Create(), 201);
  EXPECT_EQ(shop.Ask("GET", "/ledgers").body, "{\"ledgers\": []}\n");
  const http::Response made = bed_.Ask("PUT", "/shop/ledgers/books", R"({"all_graphs": true})");
  ASSERT_EQ(made.status, 201);
  shop.key = ledger::PublicKey::Parse(LedgerBed::Field(made, "key"));
  bed_.Book(":a :p 1");
  ASSERT_EQ(shop.Insert(":c :p 1 . GRAPH :books { :b :p 1 }"), 200);
  EXPECT_EQ(bed_.Leaves(), "state:0 change:1");
  EXPECT_EQ(shop.Leaves(), "state:1 change:2");
  EXPECT_EQ(shop.Prove("<urn:old> <urn:p> 1"), "existed");
  EXPECT_EQ(shop.Prove("<urn:b> <urn:p> 1"), "added");
  EXPECT_EQ(shop.proof.Text().find(rdf::kDatasetGraphPrefix), std::string::npos);
  EXPECT_FALSE(shop.proof.Verify(*bed_.key).ok());
  EXPECT_EQ(shop.Ask("POST", "/ledgers/books/proof", "<urn:c> <urn:p> 1 .").status, 200);
  EXPECT_EQ(shop.Prove("<urn:a> <urn:p> 1"), "404");
  EXPECT_EQ(bed_.Prove("<urn:b> <urn:p> 1"), "404");
  EXPECT_EQ(shop.Ask("DELETE", "/ledgers/books").status, 204);
  EXPECT_EQ(bed_.Prove("<urn:a> <urn:p> 1"), "added");
}

TEST_F(LedgersTest, AnErasureInOneDatasetRemovesOnlyItsSalts) {
  LedgerBed shop = NewShop();
  for (LedgerBed* const one : {&bed_, &shop}) {
    ASSERT_EQ(one->Create(), 201);
    one->Book(":alice :p 1 . :bob :p 1");
  }
  ASSERT_EQ(shop.Prove("<urn:alice> <urn:p> 1"), "added");
  const std::string salt = ledger::Base64Of(shop.proof.quad.value().salt);
  ASSERT_GT(FilesWith(salt), 0u);
  ASSERT_EQ(shop.Erase("subject=urn:alice").status, 200);
  ASSERT_EQ(bed_.Compact(), "done");
  EXPECT_EQ(FilesWith(salt), 0u);
  EXPECT_EQ(shop.Leaves(), "state:0 change:2 change:1");
  EXPECT_EQ(shop.Prove("<urn:bob> <urn:p> 1"), "added");
  EXPECT_EQ(bed_.Prove("<urn:alice> <urn:p> 1"), "added");
}

TEST_F(LedgersTest, ADroppedDatasetTakesItsLedgersAlong) {
  LedgerBed shop = NewShop();
  ASSERT_EQ(shop.Create(), 201);
  shop.Book(LedgerBed::Numbered(100));
  ASSERT_EQ(shop.Leaves(), "state:0 change:100");
  ASSERT_EQ(bed_.Ask("DELETE", "/$/datasets/shop").status, 200);
  EXPECT_EQ(NewShop().Ask("GET", "/ledgers/books").status, 404);
  cluster_.world().RunFor(seconds(10));
  EXPECT_EQ(InternalQuads(), 0u);
  EXPECT_EQ(cluster_.node(NodeId{1})->state().records().SummaryOf(kLedgerRecords).count, 0u);
  ASSERT_EQ(shop.Create(), 201);
  EXPECT_EQ(shop.Leaves(), "state:0");
}

TEST_F(LedgersTest, ARestartDoesNotProlongTheHoldOfAStalledLedger) {
  ASSERT_EQ(bed_.Create(), 201);
  ASSERT_EQ(bed_.Ask("PUT", "/settings/feed-hold", "40").status, 200);
  const NodeId leader = cluster_.leader().value(), other{leader == NodeId{1} ? 2u : 1u};
  const auto holds_after = [&](Duration time) {
    // With several shards the leadership moves, and any leader would renew the hold.
    for (const NodeId id : cluster_.all_nodes()) {
      QR_CHECK(cluster_.world().RunUntilTrue([&] { return cluster_.node(id) != nullptr; }, time));
      cluster_.node(id)->services().Get<FeatureContext>().jobs.FailSteps(Unavailable("stalled"));
    }
    cluster_.world().RunFor(time);
    return cluster_.node(other)->services().Get<Ledgers>().HeldFrom().has_value();
  };
  EXPECT_TRUE(holds_after(seconds(30)));
  EXPECT_FALSE(holds_after(seconds(15)));
  cluster_.process(other).Crash();
  cluster_.process(other).Start();
  // The ledger gets only a quarter of `feed-hold` in which to renew.
  EXPECT_TRUE(holds_after(seconds(5)));
  EXPECT_FALSE(holds_after(seconds(10)));
}

TEST_F(LedgersTest, AnUnreadableRecordIsReportedUntilItIsDropped) {
  ASSERT_EQ(bed_.Create(), 201);
  bed_.Book(":a :p 1");
  const std::string salt = SaltOf("<urn:a> <urn:p> 1");
  bed_.node = cluster_.leader().value();
  cluster_.node(bed_.node)->shards().system().Propose(
      txn::EncodeRecordChanges({{"ledger/books", "damaged"}}),
      [](const StatusOr<replica::ProposalResult>&) {});
  cluster_.world().RunFor(seconds(10));
  for (const char* page : {"/ledgers", "/ledgers/books", "/status"})
    EXPECT_NE(bed_.Ask("GET", page).body.find("ledger/books cannot be read"), std::string::npos);
  EXPECT_NE(bed_.Compact(), "done");
  EXPECT_EQ(bed_.Ask("DELETE", "/ledgers/books").status, 202);
  EXPECT_EQ(bed_.Compact(), "done");
  EXPECT_EQ(FilesWith(salt), 0u);
}

TEST_F(LedgersTest, AnIdleLedgerWritesNoQuadAndNoPageHasItsKey) {
  ASSERT_EQ(bed_.Create(), 201);
  ASSERT_EQ(bed_.Leaves(), "state:0");
  cluster_.world().RunFor(seconds(3));
  const txn::RecordTable& records = cluster_.node(NodeId{2})->state().records();
  const Hash128 marks = records.SummaryOf("history/").digest;
  cluster_.world().RunFor(seconds(130));
  EXPECT_EQ(records.SummaryOf("history/").digest, marks);
  const std::string seed(
      LedgerRecord::Decode("books", *records.Find("ledger/books"))->seed.bytes());
  for (const char* page :
       {"/ledgers", "/ledgers/books", "/cosigner", "/status", "/settings", "/log"}) {
    const std::string body = bed_.Ask("GET", page).body;
    for (const std::string& form : {seed, HexEncode(seed), ledger::Base64Of(seed)})
      EXPECT_EQ(body.find(form), std::string::npos) << page;
  }
}

TEST_IN(kOneShardVariant, LedgersUpgradeTest, RecordsKeepTheirReleasedFormUntilTheFinalization) {
  for (const bool finalized : {false, true}) {
    SimCluster cluster(/*seed=*/1, 1, {}, 0, [finalized](NodeId, NodeOptions* options) {
      if (!finalized) options->replica.wire_version = kFormatsWithApplications;
    });
    ASSERT_TRUE(cluster.WaitForLeader());
    cluster.world().RunFor(seconds(1));
    LedgerBed bed(&cluster);
    ASSERT_EQ(bed.Create(), 201);
    cluster.world().RunFor(seconds(2));
    Node& node = *cluster.node(bed.node);
    const LedgerRecord stored =
        LedgerRecord::Decode("books", *node.state().records().Find("ledger/books")).value();
    EXPECT_GT(stored.renewals, 0u);
    EXPECT_EQ(stored.renewed != WallTime(), finalized);
    // A hold without a stored time also outlasts the interval that follows the node's start.
    node.services().Get<FeatureContext>().jobs.FailSteps(Unavailable("stalled"));
    cluster.world().RunFor(CursorHolds::kRenewIntervalMax);
    EXPECT_TRUE(node.services().Get<Ledgers>().HeldFrom().has_value());
    node.services().Get<FeatureContext>().jobs.FailSteps(OkStatus());
    ASSERT_EQ(bed.Ask("POST", "/$/datasets?dbName=shop").status, 200);
    EXPECT_EQ(bed.Ask("PUT", "/shop/ledgers/books", R"({"all_graphs": true})").status,
              finalized ? 201 : 412);
  }
}

}  // namespace
}  // namespace quadraft::node
