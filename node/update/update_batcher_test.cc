// Small updates that reach a busy node share commits, and each gets the answer that it would have
// got alone.
#include <gtest/gtest.h>

#include <functional>
#include <set>
#include <string>
#include <vector>

#include "node/testing/burst.h"
#include "node/testing/compliance_bed.h"
#include "node/testing/elastic_cluster.h"

namespace quadraft::node {
namespace {

constexpr size_t kBurstSize = 60;

std::vector<http::Request> BurstOf(const std::function<std::string(size_t)>& text,
                                   const http::Headers& login = {}) {
  std::vector<http::Request> requests;
  requests.reserve(kBurstSize);
  for (size_t i = 0; i < kBurstSize; ++i) requests.push_back(UpdateAs(login, text(i)));
  return requests;
}

// Returns text such as "+1 -0", or the status of an error.
std::string ChangesIn(const http::Response& response) {
  if (response.status != 200) return StrCat(response.status);
  const nlohmann::json body = nlohmann::json::parse(response.body);
  return StrCat("+", body["inserted"].dump(), " -", body["deleted"].dump());
}

size_t TimestampsIn(const std::vector<http::Response>& responses) {
  std::set<std::string_view> timestamps;
  for (const http::Response& response : responses)
    timestamps.insert(http::Find(response.headers, "quadraft-timestamp"));
  return timestamps.size();
}

class UpdateBatcherTest : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(cluster_.WaitForLeader());
    cluster_.world().RunFor(seconds(3));
  }
  std::vector<http::Response> Send(const std::function<std::string(size_t)>& text) {
    return SendBurst(cluster_, NodeId{1}, BurstOf(text));
  }
  bool HasBatched() {
    const http::Request metrics{.method = "GET", .path = "/metrics"};
    return cluster_.Call(NodeId{1}, metrics)->body.find("\nquadraft_updates_batched_total 0\n") ==
           std::string::npos;
  }
  static std::string NewQuad(size_t i) {
    return StrCat("INSERT DATA { <urn:s", i, "> <urn:p> 1 }");
  }

  SimCluster cluster_{/*seed=*/1};
};

TEST_F(UpdateBatcherTest, EachMemberGetsItsOwnCounts) {
  // The two subjects of an update mostly lie in different shards, if there are several.
  for (const bool two_subjects : {false, true}) {
    const auto quad = [two_subjects](size_t i, size_t n) {
      return StrCat("<urn:s", i, ":", two_subjects ? n : 9, "> <urn:p> ", n, " . ");
    };
    std::string before = "INSERT DATA { ";
    for (size_t i = 0; i < kBurstSize; ++i)
      StrAppend(&before, i % 2 == 0 ? quad(i, 0) : "", i % 3 == 0 ? quad(i, 1) : "");
    ASSERT_EQ(cluster_.Update(NodeId{1}, before + "}")->status, 200);
    const std::vector<http::Response> responses = Send([&](size_t i) {
      return StrCat("DELETE DATA { ", quad(i, 0), "} ; INSERT DATA { ", quad(i, 1), quad(i, 2),
                    "}");
    });
    for (size_t i = 0; i < kBurstSize; ++i)
      EXPECT_EQ(ChangesIn(responses[i]),
                StrCat(i % 3 == 0 ? "+1" : "+2", i % 2 == 0 ? " -1" : " -0"));
    EXPECT_LT(TimestampsIn(responses), kBurstSize / 2);
  }
  EXPECT_EQ(cluster_.Select(NodeId{2}, "SELECT (COUNT(*) AS ?n) { ?s <urn:p> ?o }"),
            StrCat(4 * kBurstSize, "\n"));
}

TEST_F(UpdateBatcherTest, OnlyOneOfTheUpdatesOfAQuadChangesIt) {
  const auto responses = Send([](size_t i) { return NewQuad(i % 10); });
  const auto changed = [](const http::Response& one) { return ChangesIn(one) == "+1 -0"; };
  const auto unchanged = [](const http::Response& one) { return ChangesIn(one) == "+0 -0"; };
  EXPECT_EQ(std::ranges::count_if(responses, changed), 10);
  EXPECT_EQ(std::ranges::count_if(responses, unchanged), kBurstSize - 10);
}

TEST_F(UpdateBatcherTest, ALoneClientIsNeverBatched) {
  for (size_t i = 0; i < 20; ++i) ASSERT_EQ(cluster_.Update(NodeId{1}, NewQuad(i))->status, 200);
  EXPECT_FALSE(HasBatched());
}

TEST_F(UpdateBatcherTest, TheSettingTurnsBatchesOffAndOn) {
  for (const bool on : {false, true}) {
    const http::Request set{
        .method = "PUT", .path = "/settings/batch-updates", .body = on ? "true" : "false"};
    ASSERT_EQ(cluster_.Call(NodeId{1}, set)->status, 200);
    cluster_.world().RunFor(seconds(1));
    Send(NewQuad);
    EXPECT_EQ(HasBatched(), on);
  }
}

TEST_F(UpdateBatcherTest, AllMembersHearThatNoLeaderWasFound) {
  cluster_.Isolate(NodeId{1});
  cluster_.world().RunFor(seconds(10));
  for (const http::Response& response : Send(NewQuad)) EXPECT_EQ(response.status, 503);
  cluster_.Reconnect(NodeId{1});
  cluster_.world().RunFor(seconds(10));
  EXPECT_EQ(cluster_.Select(NodeId{2}, "SELECT (COUNT(*) AS ?n) { ?s ?p ?o }"), "0\n");
}

TEST(UpdateBatcherRightsTest, ARefusedMemberHarmsNoOther) {
  ComplianceBed bed;
  const http::Headers alice = bed.AddUser("alice", "reader");
  bed.Grant("alice", "allow read,insert graph urn:a");
  const auto text = [](size_t i) {
    return StrCat("INSERT DATA { GRAPH <urn:", i % 10 == 9 ? "b" : "a", "> { <urn:u> <urn:p> ", i,
                  " } }");
  };
  const std::vector<http::Response> responses =
      SendBurst(bed.cluster, bed.node, BurstOf(text, alice));
  for (size_t i = 0; i < kBurstSize; ++i)
    EXPECT_EQ(ChangesIn(responses[i]), i % 10 == 9 ? "403" : "+1 -0") << responses[i].body;
}

TEST(UpdateBatcherRightsTest, TheAuditLogHasTheGraphsOfEachMember) {
  ComplianceBed bed;
  const auto text = [](size_t i) {
    return StrCat("INSERT DATA { GRAPH <urn:", i % 10 == 9 ? "d" : "c", "> { <urn:u> <urn:p> ", i,
                  " } }");
  };
  EXPECT_LT(TimestampsIn(SendBurst(bed.cluster, bed.node, BurstOf(text, bed.root))),
            kBurstSize / 2);
  bed.cluster.world().RunFor(seconds(2));
  EXPECT_EQ(ComplianceBed::UsesIn(bed.Report("urn:d")), "root changed 6\n");
}

// The lost shard shares no node with the two healthy ones.
TEST(UpdateBatcherLossTest, ALostShardFailsOnlyTheMembersThatNeedIt) {
  constexpr NodeId kAsked{10};
  ElasticCluster cluster(/*seed=*/1, {.nodes = 10, .shards = 3, .empty_node = kAsked});
  ASSERT_TRUE(cluster.WaitUntilSettled());
  cluster.world().RunFor(seconds(3));
  ASSERT_TRUE(cluster.WaitUntilSettled());
  const std::vector<NodeId> lost = cluster.directory().shards[0].voters;
  for (const NodeId node : {lost[0], lost[1]}) cluster.process(node).Crash();
  cluster.world().RunFor(seconds(2));
  const auto text = [&cluster](size_t i) {
    return StrCat("INSERT DATA { ", cluster.SubjectIn(i % 10 == 9 ? 0 : 1), " <urn:p> ", i, " . ",
                  cluster.SubjectIn(2), " <urn:p> ", i, " }");
  };
  const std::vector<http::Response> responses = SendBurst(cluster, kAsked, BurstOf(text));
  for (size_t i = 0; i < kBurstSize; ++i)
    EXPECT_EQ(ChangesIn(responses[i]), i % 10 == 9 ? "503" : "+2 -0") << responses[i].body;
}

}  // namespace
}  // namespace quadraft::node
