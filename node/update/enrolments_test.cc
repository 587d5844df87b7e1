// Enrolled sessions on whole nodes, together with the changes of a cluster that they must survive.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "node/testing/elastic_cluster.h"

namespace quadraft::node {
namespace {

constexpr NodeId kAskedNode{1};
constexpr size_t kShardsAtFirst = 4;

class EnrolmentsTest : public testing::Test {
 protected:
  explicit EnrolmentsTest(SessionOptions sessions = {})
      : cluster_(1, {.nodes = 4, .shards = kShardsAtFirst},
                 [sessions](NodeId, NodeOptions* options) { options->sessions = sessions; }) {}

  void SetUp() override {
    ASSERT_TRUE(cluster_.WaitUntilSettled());
    for (size_t i = 0; i < kShardsAtFirst; ++i) subjects_.push_back(cluster_.SubjectIn(i));
    session_ = Open();
  }

  std::string Open() {
    const auto opened =
        nlohmann::json::parse(cluster_.Ask(kAskedNode, "POST", "/sessions", "enrolled=true").body);
    EXPECT_EQ(opened.at("enrolled"), true);
    return opened.at("session");
  }
  int Close(const std::string& session) {
    return cluster_.Ask(kAskedNode, "DELETE", "/sessions/" + session).status;
  }

  // Returns the status and the outcome.
  std::string Send(const std::string& session, int sequence, const std::string& text) {
    http::Request request = SimCluster::UpdateRequest(text);
    request.headers.emplace_back("quadraft-session", session);
    request.headers.emplace_back("quadraft-sequence", StrCat(sequence));
    const http::Response response = cluster_.Call(kAskedNode, std::move(request)).value();
    return StrCat(response.status, " ", http::Find(response.headers, "quadraft-outcome"));
  }
  // Each application of this update adds another quad to each subject.
  static std::string Adding(const std::vector<std::string>& subjects) {
    std::string quads;
    for (const std::string& subject : subjects) StrAppend(&quads, subject, " <urn:p> ?id . ");
    return StrCat("INSERT { ", quads, "} WHERE { BIND(STRUUID() AS ?id) }");
  }
  // Sends one update to each of the first shards, and one transaction that begins in each.
  void ExpectAllUpdates(std::string_view outcome) {
    int sequence = 0;
    for (size_t i = 0; i < kShardsAtFirst; ++i) {
      const std::string& next = subjects_[(i + 1) % kShardsAtFirst];
      EXPECT_EQ(Send(session_, ++sequence, Adding({subjects_[i]})), outcome) << i;
      EXPECT_EQ(Send(session_, ++sequence, Adding({subjects_[i], next})), outcome) << i;
    }
    EXPECT_EQ(Count(), 3 * kShardsAtFirst);
  }
  size_t Count() {
    return std::stoul(cluster_.Select(kAskedNode, "SELECT (COUNT(*) AS ?n) { ?s <urn:p> ?o }"));
  }

  Shards& shards() { return cluster_.node(kAskedNode)->shards(); }
  // Returns the position of a shard that is not the session's home.
  size_t GuestPosition(const std::string& session) {
    const size_t home = shards().PositionOf(shards().HomeOf(*txn::ParseSessionId(session)).id);
    return (home + 1) % kShardsAtFirst;
  }
  // Returns the most guests that a replica of the shard has.
  size_t GuestsIn(size_t position) {
    cluster_.world().RunFor(seconds(1));
    size_t guests = 0;
    for (const NodeId id : cluster_.Running()) {
      const Shard& shard = cluster_.node(id)->shards()[position];
      if (shard.holds_data()) guests = std::max(guests, shard.state().sessions().guests());
    }
    return guests;
  }

  ElasticCluster cluster_;
  std::vector<std::string> subjects_;
  std::string session_;
};

TEST_F(EnrolmentsTest, UpdatesAreAppliedOnceThroughSplitsMergesAndRestarts) {
  ExpectAllUpdates("200 done");
  ExpectAllUpdates("200 repeated");
  for (const placement::ShardRow& row : cluster_.directory().shards) {
    ASSERT_EQ(cluster_.Split(kAskedNode, row.id).status, 200);
    ASSERT_TRUE(cluster_.WaitUntilSettled());
  }
  ExpectAllUpdates("200 repeated");
  while (cluster_.directory().shards.size() > 1) {
    const std::vector<placement::ShardRow> rows = cluster_.directory().shards;
    ASSERT_EQ(cluster_.Merge(kAskedNode, rows[0].id, rows[1].id).status, 200);
    ASSERT_TRUE(cluster_.WaitUntilSettled());
    ExpectAllUpdates("200 repeated");
  }
  const std::vector<NodeId> nodes = cluster_.Running();
  for (const NodeId id : nodes) cluster_.process(id).Crash();
  for (const NodeId id : nodes) cluster_.process(id).Start();
  ASSERT_TRUE(cluster_.WaitUntilSettled());
  ExpectAllUpdates("200 repeated");
}

TEST_F(EnrolmentsTest, UpdatesAreAppliedOnceThroughAChangeOfThePartitioner) {
  ExpectAllUpdates("200 done");
  const http::Request change{
      .method = "POST", .path = "/partitioner/change", .query = "shards=5", .body = "predicate:2"};
  ASSERT_EQ(cluster_.Call(kAskedNode, change).value().status, 200);
  cluster_.world().RunFor(seconds(30));
  ASSERT_EQ(cluster_.directory().shards.size(), 5);
  ExpectAllUpdates("200 repeated");
}

TEST_F(EnrolmentsTest, ACloseReachesEveryShardThatHasServedTheSession) {
  ExpectAllUpdates("200 done");
  EXPECT_EQ(GuestsIn(GuestPosition(session_)), 1);
  const NodeId home = cluster_.shard_leader((GuestPosition(session_) + 3) % kShardsAtFirst);
  EXPECT_THAT(cluster_.Ask(home, "GET", "/metrics").body,
              testing::HasSubstr("\nquadraft_session_enrolments_total 3\n"));
  EXPECT_EQ(Close(session_), 204);
  for (size_t i = 0; i < kShardsAtFirst; ++i) EXPECT_EQ(GuestsIn(i), 0) << i;
  ExpectAllUpdates("410 none");
  EXPECT_EQ(Close(session_), 410);
}

TEST_F(EnrolmentsTest, ASequenceIsRefusedForAnotherUpdateOfTheSameShard) {
  const std::string& subject = subjects_[GuestPosition(session_)];
  EXPECT_EQ(Send(session_, 1, Adding({subject})), "200 done");
  EXPECT_EQ(Send(session_, 1, Adding({subject, subject})), "422 none");
}

TEST_F(EnrolmentsTest, AGuestKeepsARefusal) {
  const std::string& subject = subjects_[GuestPosition(session_)];
  const auto shapes = [](std::string_view operation) {
    return StrCat("PREFIX sh: <http://www.w3.org/ns/shacl#> ", operation,
                  " DATA { GRAPH <http://rdf4j.org/schema/rdf4j#SHACLShapeGraph> { <urn:shape> "
                  "sh:targetSubjectsOf <urn:p> ; sh:path <urn:p> ; sh:maxCount 1 } }");
  };
  ASSERT_EQ(Send(session_, 1, shapes("INSERT")), "200 done");
  ASSERT_EQ(Send(session_, 2, Adding({subject})), "200 done");
  EXPECT_EQ(Send(session_, 3, Adding({subject})), "409 done");
  ASSERT_EQ(Send(session_, 4, shapes("DELETE")), "200 done");
  EXPECT_EQ(Send(session_, 3, Adding({subject})), "409 repeated");
  EXPECT_EQ(Count(), 1);
}

TEST_F(EnrolmentsTest, AWrongKeyDoesNothingAndLeavesTheSessionAlone) {
  const std::string update = Adding({subjects_[GuestPosition(session_)]});
  ASSERT_EQ(Send(session_, 1, update), "200 done");
  txn::SessionId wrong = *txn::ParseSessionId(session_);
  wrong.key += kShardBucketCount;
  EXPECT_EQ(Send(txn::FormatSessionId(wrong), 2, update), "410 none");
  EXPECT_EQ(Close(txn::FormatSessionId(wrong)), 410);
  EXPECT_EQ(Send(session_, 1, update), "200 repeated");
}

TEST_F(EnrolmentsTest, ARecoveryEndsTheSessionInEveryShard) {
  ExpectAllUpdates("200 done");
  const std::string later = Open();
  const Timestamp recovery = txn::RegisteredAt(txn::ParseSessionId(later)->index);
  cluster_.node(cluster_.leader().value())
      ->replicas()
      .Propose(kSystemGroup,
               txn::EncodeRecordChanges({{std::string(kRecoveryRecord), StrCat(recovery)}}),
               [](const auto&) {});
  cluster_.world().RunFor(seconds(2));
  ExpectAllUpdates("410 none");
  EXPECT_EQ(Send(later, 1, Adding({subjects_[GuestPosition(later)]})), "200 done");
}

class ShortEnrolmentsTest : public EnrolmentsTest {
 protected:
  static constexpr Duration kTimeout = seconds(40);
  ShortEnrolmentsTest() : EnrolmentsTest({.timeout = kTimeout}) {}
};

TEST_F(ShortEnrolmentsTest, UpdatesInAnotherShardKeepTheSessionOpen) {
  const std::string update = Adding({subjects_[GuestPosition(session_)]});
  // Every other update comes just before the enrolment has to be renewed.
  for (int sequence = 1; sequence <= 8; ++sequence) {
    ASSERT_EQ(Send(session_, sequence, update), "200 done") << sequence;
    cluster_.world().RunFor(sequence % 2 == 1 ? kTimeout / 4 - seconds(1) : kTimeout - seconds(1));
  }
  cluster_.world().RunFor(kTimeout);
  EXPECT_EQ(Send(session_, 9, update), "410 none");
  EXPECT_EQ(GuestsIn(GuestPosition(session_)), 0);
}

TEST_F(ShortEnrolmentsTest, NewGuestsDriveOutThoseThatHaveExpired) {
  const auto add_guests = [this](int count) {
    for (int added = 0; added < count;) {
      const std::string session = Open();
      if (GuestPosition(session) == 1) continue;
      ASSERT_EQ(Send(session, 1, Adding({subjects_[0]})), "200 done");
      ++added;
    }
  };
  add_guests(12);
  ASSERT_EQ(GuestsIn(0), 12);
  cluster_.world().RunFor(2 * kTimeout);
  add_guests(8);
  EXPECT_EQ(GuestsIn(0), 8);
}

TEST(EnrolmentsOfOneShardTest, AClassicClusterOpensAnOrdinarySession) {
  ElasticCluster cluster(1, {.nodes = 3, .shards = 1, .replicas = 0});
  ASSERT_TRUE(cluster.WaitForLeader());
  const auto opened =
      nlohmann::json::parse(cluster.Ask(kAskedNode, "POST", "/sessions", "enrolled=true").body);
  EXPECT_EQ(opened.at("enrolled"), false);
  txn::SessionId id = *txn::ParseSessionId(opened.at("session").get<std::string>());
  id.index = LogIndex(id.index.value() | txn::kEnrolledSessionBit);
  EXPECT_EQ(cluster.Ask(kAskedNode, "DELETE", "/sessions/" + txn::FormatSessionId(id)).status, 410);
}

}  // namespace
}  // namespace quadraft::node
