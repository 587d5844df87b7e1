// Elections, splits and moves are no conflicts.
#include <gtest/gtest.h>

#include <functional>
#include <string>
#include <vector>

#include "node/testing/elastic_cluster.h"
#include "node/testing/transaction_client.h"

namespace quadraft::node {
namespace {

// Node 5 holds no shard and is never stopped, so all its reads are remote.
TEST(LongTransactionsTest, DisjointOnesCommitThroughElectionsSplitsAndMoves) {
  constexpr NodeId kHome{5};
  constexpr int kAccounts = 8;
  ElasticCluster cluster(/*seed=*/1, {.nodes = 5, .shards = 3, .empty_node = kHome});
  ASSERT_TRUE(AwaitTransactions(cluster) && cluster.WaitUntilSettled());
  const auto balance = [](int account) { return StrCat("<urn:account:", account, "> <urn:has> "); };
  for (int i = 0; i < kAccounts; ++i)
    ASSERT_EQ(cluster.Update(kHome, StrCat("INSERT DATA { ", balance(i), "0 }"))->status, 200);

  const std::function<void()> elect = [&] {
    for (const NodeId leader : {cluster.shard_leader(0), cluster.leader().value()}) {
      if (leader == kHome) continue;
      cluster.process(leader).Crash();
      cluster.world().RunFor(seconds(2));
      cluster.process(leader).Start();
    }
  };
  const std::function<void()> split = [&] {
    EXPECT_EQ(cluster.Split(kHome, cluster.directory().shards[0].id).status, 200);
  };
  const std::function<void()> move = [&] {
    const placement::ShardRow row = cluster.directory().shards.back();
    NodeId to{1};
    while (std::ranges::find(row.voters, to) != row.voters.end()) to = to.Next();
    EXPECT_EQ(cluster
                  .Ask(kHome, "POST", StrCat("/shards/", row.id, "/move"),
                       StrCat("from=", *row.voters.begin(), "&to=", to))
                  .status,
              200);
  };

  int round = 0;
  for (const std::function<void()>& disturb : {elect, split, move}) {
    std::vector<TransactionClient> transactions;
    for (int i = 0; i < kAccounts; ++i) {
      transactions.emplace_back(cluster, kHome);
      ASSERT_EQ(transactions.back().Select(StrCat("SELECT ?o { ", balance(i), "?o }")),
                StrCat(round));
      transactions.back().Update(StrCat("DELETE DATA { ", balance(i), round, " } ; INSERT DATA { ",
                                        balance(i), round + 1, " }"));
    }
    // Half of the transactions commit after a disturbance, and the others during a second one.
    for (int half = 0; half < 2; ++half) {
      int answered = 0;
      for (int second = 0; half == 0 && second < 10; ++second) {
        if (second == 1) disturb();
        cluster.Update(kHome, StrCat("INSERT DATA { [] <urn:has> ", second, " }")).IgnoreError();
        cluster.world().RunFor(seconds(1));
      }
      ASSERT_TRUE(cluster.WaitUntilSettled());
      const http::Response session = cluster.Ask(kHome, "POST", "/sessions");
      for (int i = half; i < kAccounts; i += 2) {
        http::Request commit = transactions[i].CommitRequest();
        commit.headers = {{"quadraft-session", StringMemberOf(session.body, "session")},
                          {"quadraft-sequence", StrCat(i + 1)}};
        if (half == 0) commit.headers.clear();
        cluster.Send(kHome, commit, [&answered](const StatusOr<http::Response>& answer) {
          EXPECT_EQ(answer.value().status, 200) << answer->body;
          ++answered;
        });
      }
      if (half == 1) {
        cluster.world().RunFor(milliseconds(2));
        disturb();
      }
      ASSERT_TRUE(
          cluster.world().RunUntilTrue([&] { return answered == kAccounts / 2; }, seconds(30)));
    }
    ASSERT_TRUE(cluster.WaitUntilSettled());
    ++round;
  }
}

}  // namespace
}  // namespace quadraft::node
