// Bounded and local reads of several shards, and the entity tag of the whole dataset.
#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_split.h"
#include "node/testing/sim_cluster.h"

namespace quadraft::node {
namespace {

class CrossShardSnapshotsTest : public testing::Test {
 protected:
  static constexpr int kAccounts = 10;
  static constexpr NodeId kWriter{1}, kOther{2}, kReader{3};
  static constexpr char kTotal[] = "SELECT (SUM(?o) AS ?sum) (COUNT(*) AS ?n) { ?s <urn:v> ?o }";
  static constexpr char kWhole[] = "1000,10\n";

  void SetUp() override {
    cluster_.world().RunFor(seconds(60));  // The leaders spread over the other two nodes.
    std::string text = "INSERT DATA {";
    for (int i = 0; i < kAccounts; ++i) StrAppend(&text, " <urn:a", i, "> <urn:v> 100 .");
    ASSERT_EQ(cluster_.Update(kWriter, text + " }")->status, 200);
    cluster_.world().RunFor(seconds(1));
  }
  void TearDown() override { StopWriters(); }

  static std::string Transfer(int number) {
    const std::string from = StrCat("<urn:a", number % kAccounts, "> <urn:v> ");
    const std::string to = StrCat("<urn:a", (number + 1 + number % 7) % kAccounts, "> <urn:v> ");
    return StrCat("DELETE { ", from, "?a . ", to, "?b } INSERT { ", from, "?x . ", to,
                  "?y } WHERE { ", from, "?a . ", to, "?b BIND(?a - ", number, " AS ?x) BIND(?b + ",
                  number, " AS ?y) }");
  }
  // Sends one update after the other until StopWriters.
  void KeepWriting(NodeId node, const std::function<std::string(int)>& text) {
    if (stop_) return;
    ++open_;
    cluster_.Send(node, SimCluster::UpdateRequest(text(++sent_)),
                  [this, node, text](const StatusOr<http::Response>& response) {
                    --open_;
                    done_ += response.ok() && response->status == 200;
                    KeepWriting(node, text);
                  });
  }
  void StopWriters() {
    stop_ = true;
    EXPECT_TRUE(cluster_.world().RunUntilTrue([this] { return open_ == 0; }, seconds(60)));
  }
  void Disconnect(NodeId a, NodeId b) {
    cluster_.world().network().Cut(a, b);
    cluster_.world().network().Cut(b, a);
  }
  // Returns the sum over what each shard of the reader has applied.
  int SumOfLatestBalances() {
    int sum = 0;
    for (int i = 0; i < kAccounts; ++i) {
      sum += std::stoi(cluster_.Select(kReader, StrCat("SELECT ?o { <urn:a", i, "> <urn:v> ?o }"),
                                       "consistency=local"));
    }
    return sum;
  }
  http::Response GetDataset(NodeId node, const std::string& parameters = "") {
    return cluster_
        .Call(node, {.method = "GET",
                     .path = "/store",
                     .query = "all" + parameters,
                     .headers = {{"accept", "application/n-quads"}}})
        .value_or(http::Response{.status = 0});
  }

  // The reader leads no shard, so the others go on when it is cut off.
  static void Configure(NodeId node, NodeOptions* options) {
    options->shards = 7;
    // The tests cut a single link to make some of the reader's shards lag.
    options->detours = false;
    if (node == kReader) options->replica.raft.priority = 0;
  }

  SimCluster cluster_{11, 3, {}, 0, Configure};
  bool stop_ = false;
  int open_ = 0, sent_ = 0, done_ = 0;
};

TEST_F(CrossShardSnapshotsTest, BoundedAndLocalReadsNeverShowHalfATransfer) {
  for (const NodeId node : {kWriter, kOther, kReader}) KeepWriting(node, Transfer);
  for (uint64_t i = 0; i < 600; ++i) {
    const char* const parameters = i % 4 == 0 ? "max-staleness=50" : "consistency=local";
    ASSERT_EQ(cluster_.Select(NodeId{1 + i % 3}, kTotal, parameters), kWhole) << parameters;
  }
  EXPECT_GT(done_, 20);
}

TEST_F(CrossShardSnapshotsTest, LocalReadLeavesOutTransfersThatALaggingShardLacks) {
  Disconnect(kReader, kOther);  // The reader hears nothing of the shards that this node leads.
  for (int i = 1; i <= 20; ++i) {
    ASSERT_EQ(cluster_.Update(kWriter, Transfer(i))->status, 200);
  }
  cluster_.world().RunFor(milliseconds(50));
  Disconnect(kReader, kWriter);
  ASSERT_NE(SumOfLatestBalances(), 1000) << "the test needs shards that are at different points";
  EXPECT_EQ(cluster_.Select(kReader, kTotal, "consistency=local"), kWhole);
}

TEST_F(CrossShardSnapshotsTest, LocalReadWithoutAQuorumShowsAllThatIsApplied) {
  ASSERT_EQ(cluster_.Select(kReader, kTotal), kWhole);
  ASSERT_EQ(
      cluster_.Update(kWriter, "INSERT DATA { <urn:b> <urn:v> 1 . <urn:c> <urn:v> 2 }")->status,
      200);
  cluster_.world().RunFor(seconds(1));
  cluster_.process(kWriter).Crash();
  cluster_.process(kOther).Crash();
  EXPECT_EQ(cluster_.Select(kReader, kTotal, "consistency=local"), "1003,12\n");
}

TEST_F(CrossShardSnapshotsTest, BoundedReadAnswersAloneWithinItsBoundOnly) {
  ASSERT_EQ(cluster_.Select(kReader, kTotal, "max-staleness=2000"), kWhole);
  Disconnect(kReader, kWriter);
  Disconnect(kReader, kOther);
  const Duration asked = cluster_.world().now();
  EXPECT_EQ(cluster_.Select(kReader, kTotal, "max-staleness=2000"), kWhole);
  EXPECT_LT(cluster_.world().now() - asked, milliseconds(20));
  cluster_.world().RunFor(seconds(2));
  const std::string late = cluster_.Select(kReader, kTotal, "max-staleness=2000");
  EXPECT_NE(late.find("more than 2000 ms behind"), std::string::npos) << late;
}

TEST_F(CrossShardSnapshotsTest, BoundedReadSeesWhatWasCommittedBeforeItsBound) {
  for (int i = 1; i <= 5; ++i) {
    ASSERT_EQ(cluster_.Update(kWriter, StrCat("INSERT DATA { <urn:n", i, "> <urn:v> 0 }"))->status,
              200);
    cluster_.world().RunFor(milliseconds(100));
    EXPECT_EQ(cluster_.Select(kReader, kTotal, "max-staleness=100"), StrCat("1000,", 10 + i, "\n"));
  }
}

TEST_F(CrossShardSnapshotsTest, UpdatesThatChangeNothingKeepTheEntityTag) {
  const std::string tag(http::Find(GetDataset(kReader).headers, "etag"));
  ASSERT_FALSE(tag.empty());
  for (const NodeId node : {kWriter, kOther, kReader}) {
    KeepWriting(node, [](int i) {
      return StrCat("INSERT DATA { <urn:a", i % kAccounts, "> <urn:v> 100 }");
    });
  }
  for (uint64_t i = 0; i < 30; ++i) {
    const NodeId node{1 + i % 3};
    EXPECT_EQ(http::Find(GetDataset(node).headers, "etag"), tag);
    http::Request update = SimCluster::UpdateRequest("DELETE DATA { <urn:none> <urn:v> 0 }");
    update.headers.emplace_back("if-match", tag);
    EXPECT_EQ(cluster_.Call(node, update)->status, 200);
  }
  EXPECT_GT(done_, 30);
}

TEST_F(CrossShardSnapshotsTest, EntityTagDependsOnTheContentOnly) {
  // Three quads come and go, so the same content returns.
  for (const NodeId node : {kWriter, kOther, kReader}) {
    KeepWriting(node, [](int i) {
      return StrCat(i % 2 == 0 ? "INSERT" : "DELETE", " DATA { <urn:a", i % 3, "> <urn:w> 1 }");
    });
  }
  std::map<std::set<std::string>, std::set<std::string>> tags_of_content;
  std::set<std::string> tags;
  constexpr const char* kParameters[] = {"", "&max-staleness=30", "&consistency=local", ""};
  for (uint64_t i = 0; i < 120; ++i) {
    const http::Response response = GetDataset(NodeId{1 + i % 3}, kParameters[i % 4]);
    ASSERT_EQ(response.status, 200) << response.body;
    const std::set<std::string> quads = absl::StrSplit(response.body, '\n');
    tags_of_content[quads].emplace(http::Find(response.headers, "etag"));
    tags.emplace(http::Find(response.headers, "etag"));
  }
  EXPECT_GT(tags_of_content.size(), 3u);
  EXPECT_EQ(tags.size(), tags_of_content.size());
  for (const auto& [content, its_tags] : tags_of_content) EXPECT_EQ(its_tags.size(), 1u);
}

}  // namespace
}  // namespace quadraft::node
