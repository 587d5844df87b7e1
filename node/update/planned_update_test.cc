// Updates and transactions read remote shards with the plans of queries, and lock what those read.
#include <gtest/gtest.h>

#include <string>

#include "node/testing/elastic_cluster.h"
#include "node/testing/transaction_client.h"

namespace quadraft::node {
namespace {

class PlannedUpdateTest : public testing::Test {
 protected:
  static constexpr NodeId kWithoutShards{4};
  static constexpr char kJoin[] = "?s <urn:next> ?t . ?t <urn:v> ?v";

  void SetUp() override {
    ASSERT_TRUE(AwaitTransactions(cluster_) && cluster_.WaitUntilSettled());
    std::string quads;
    for (int i = 0; i < 100; ++i)
      StrAppend(&quads, "<urn:s", i, "> <urn:v> ", i, " ; <urn:next> <urn:s", i + 1, "> . ");
    Insert(quads);
  }

  void Insert(std::string_view quads) {
    ASSERT_EQ(cluster_.Update(kWithoutShards, StrCat("INSERT DATA { ", quads, " }"))->status, 200);
  }

  uint64_t Metric(std::string_view metric) {
    const std::string page = cluster_.Ask(kWithoutShards, "GET", "/metrics").body;
    const std::string name = StrCat("\nquadraft_", metric, " ");
    return std::stoull(page.substr(page.find(name) + name.size()));
  }

  // Returns the status of a transaction that reads `where`, while another client inserts `quads`.
  int CommitAfter(std::string_view where, std::string_view quads) {
    const TransactionClient transaction(cluster_, kWithoutShards);
    transaction.Select(StrCat("SELECT (COUNT(*) AS ?n) { ", where, " }"));
    Insert(quads);
    transaction.Update("INSERT DATA { [] <urn:log> 1 }");
    return transaction.Commit().status;
  }

  ElasticCluster cluster_{1, {.nodes = 4, .shards = 3, .empty_node = kWithoutShards}};
};

TEST_F(PlannedUpdateTest, TheShardsEvaluateTheWherePart) {
  const auto answer = cluster_.Update(
      kWithoutShards,
      StrCat("INSERT { <urn:all> <urn:sum> ?n } WHERE { SELECT (SUM(?v) AS ?n) { ", kJoin, " } }"));
  ASSERT_EQ(answer->status, 200) << answer->body;
  EXPECT_GT(Metric("fragment_rows_total"), 0);
  EXPECT_EQ(Metric("gathered_quads_total"), 0);
  EXPECT_EQ(cluster_.Select(kWithoutShards, "SELECT ?n { <urn:all> <urn:sum> ?n }"), "4950\n");
}

TEST_F(PlannedUpdateTest, ATransactionGathersOnlyWhatItsOwnWritesConcern) {
  const std::string sum = StrCat("SELECT (SUM(?v) AS ?n) { ", kJoin, " }");
  const TransactionClient transaction(cluster_, kWithoutShards);
  transaction.Update("INSERT DATA { <urn:s0> <urn:other> 1 }");
  EXPECT_EQ(transaction.Select(sum), "4950");
  EXPECT_EQ(Metric("gathered_quads_total"), 0);
  transaction.Update("INSERT DATA { <urn:s100> <urn:v> 50 }");
  EXPECT_EQ(transaction.Select(sum), "5000");
}

TEST_F(PlannedUpdateTest, AWriteConflictsOnlyWithTheStepsThatCouldHaveSeenIt) {
  constexpr std::string_view kHops = "<urn:s7> <urn:next> ?t . ?t <urn:v> ?v";
  EXPECT_EQ(CommitAfter(kHops, "<urn:s9> <urn:v> 0"), 200);
  EXPECT_EQ(CommitAfter(kHops, "<urn:s8> <urn:v> 0"), 409);
  EXPECT_EQ(CommitAfter(kJoin, "<urn:s9> <urn:other> 0"), 200);
  EXPECT_EQ(CommitAfter(kJoin, "<urn:new> <urn:next> <urn:s1>"), 409);
  EXPECT_EQ(CommitAfter("<urn:s98> <urn:next>+ ?t", "<urn:s100> <urn:next> <urn:end>"), 409);
}

}  // namespace
}  // namespace quadraft::node
