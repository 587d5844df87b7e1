// Which layout the nodes of a cluster have before, during and after an upgrade.
#include "node/cluster/member_layouts.h"

#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "node/testing/sim_cluster.h"
#include "sim/world/disk.h"

namespace quadraft::node {
namespace {

class MemberLayoutsTest : public testing::Test {
 protected:
  static constexpr NodeId kFirst{1}, kSecond{2}, kThird{3}, kJoiner{4};
  static constexpr char kCount[] = "SELECT (COUNT(*) AS ?n) { ?s ?p ?o }";

  void Found(int nodes) {
    cluster_ = std::make_unique<SimCluster>(
        1, nodes, sim::WorldOptions(), 1, [this](NodeId id, NodeOptions* options) {
          options->shards = id == kJoiner ? 0 : 1;
          options->formats_before_upgrade = replica::kWireVersionReleased;
          options->replica.wire_version = id == kJoiner ? replica::kWireVersion : speaks_;
          options->replica.founding_witness = witness_;
          options->witness = id == witness_;
          options->state.index.recent_rows_max = recent_rows_max_;
          options->conversion = {.enabled = converts_, .items_per_step = 16};
        });
    ASSERT_TRUE(cluster_->WaitForLeader());
    for (int i = 0; i < 10; ++i) {
      std::string text = "INSERT DATA {";
      for (int j = 0; j < 50; ++j)
        StrAppend(&text, " <urn:s", i, "/", j, "> <urn:p> \"", i * j, " and some text\" .");
      ASSERT_EQ(cluster_->Update(kFirst, text + " }")->status, 200);
    }
  }
  // Founds a cluster of older programs, and replaces them by this one.
  void FoundAndRoll(int nodes = 3) {
    speaks_ = replica::kWireVersionReleased;
    Found(nodes);
    speaks_ = replica::kWireVersion;
    for (int i = 1; i <= nodes; ++i) Restart(NodeId{static_cast<uint64_t>(i)});
  }
  void BeginRestart(NodeId node) {
    cluster_->process(node).Crash(sim::CrashKind::kKill);
    cluster_->process(node).Start();
  }
  void AwaitData(NodeId node) {
    const auto has_data = [&] {
      return cluster_->node(node) != nullptr && cluster_->node(node)->shards().quad_count() == 500;
    };
    ASSERT_TRUE(cluster_->world().RunUntilTrue(has_data, seconds(60)));
    cluster_->world().RunFor(seconds(2));
    EXPECT_EQ(cluster_->Select(node, kCount).substr(0, 3), "500");
  }
  void Restart(NodeId node) {
    BeginRestart(node);
    AwaitData(node);
  }
  http::Response Call(NodeId node, const std::string& method, const std::string& path) {
    return cluster_->Call(node, {.method = method, .path = path}).value_or(http::Response());
  }
  nlohmann::json Members(const std::string& method = "GET") {
    const http::Response response = Call(kFirst, method, "/upgrade");
    EXPECT_EQ(response.status, 200) << response.body;
    return nlohmann::json::parse(response.body)["members"];
  }
  // Returns a letter for each member: d for dense, b for bucketed, r if it needs a restart, and ?.
  std::string Layouts(const std::string& method = "GET") {
    std::string letters;
    for (const nlohmann::json& member : Members(method))
      letters += member.value("needs_restart", false) ? 'r' : member.value("layout", "?").front();
    return letters;
  }
  void AddJoiner() {
    for (int i = 0; i < 20 && cluster_->node(kJoiner) == nullptr; ++i) {
      const http::Request add{.method = "POST", .path = "/members", .query = "add=4"};
      cluster_->Call(cluster_->leader().value_or(kFirst), add).IgnoreError();
      cluster_->world().RunFor(milliseconds(300));
    }
    AwaitData(kJoiner);
  }
  // Damages a block of terms, which a start does not read.
  void DamageTerms(NodeId node) {
    store::KvBatch batch;
    batch.Put(store::TermBlockKey(1), "damaged");
    ASSERT_TRUE(cluster_->node(node)->storage().kv().Write(&batch, /*sync=*/true).ok());
  }

  uint32_t speaks_ = replica::kWireVersion;
  bool converts_ = true;
  size_t recent_rows_max_ = 64;
  NodeId witness_;
  std::unique_ptr<SimCluster> cluster_;
};

TEST_F(MemberLayoutsTest, NewClusterAndItsNewMembersAreDense) {
  Found(3);
  AddJoiner();
  EXPECT_EQ(Layouts(), "dddd");
  EXPECT_NE(Call(kFirst, "GET", "/metrics").body.find("quadraft_store_layout{layout=\"dense\"} 1"),
            std::string::npos);
}

TEST_F(MemberLayoutsTest, NothingIsDenseBeforeTheFinalization) {
  FoundAndRoll();
  AddJoiner();
  EXPECT_EQ(Layouts(), "bbbb");
  // The state is lost, and fetched again.
  cluster_->process(kThird).Crash(sim::CrashKind::kKill);
  ASSERT_TRUE(cluster_->process(kThird).disk().FlipBit("state/CURRENT", 0, 1).ok());
  cluster_->process(kThird).Start();
  AwaitData(kThird);
  EXPECT_TRUE(cluster_->process(kThird).disk().Exists("state-damaged/CURRENT"));
  EXPECT_EQ(Layouts(), "bbbb");
}

TEST_F(MemberLayoutsTest, FinalizationIsRefusedWhileAMemberIsDown) {
  FoundAndRoll();
  const NodeId down = cluster_->leader() == kThird ? kSecond : kThird;
  cluster_->process(down).Crash(sim::CrashKind::kKill);
  const http::Response refusal = Call(kFirst, "POST", "/upgrade");
  EXPECT_EQ(refusal.status, 412);
  EXPECT_NE(refusal.body.find(StrCat("node ", down, " does not answer")), std::string::npos)
      << refusal.body;
  cluster_->process(down).Start();
  AwaitData(down);
  EXPECT_EQ(Layouts(), "bbb");
  EXPECT_EQ(Layouts("POST"), "rrr");
  // Repeating the finalization changes nothing, so it does not need every member.
  cluster_->process(down).Crash(sim::CrashKind::kKill);
  EXPECT_EQ(Call(kFirst, "POST", "/upgrade").status, 200);
}

TEST_F(MemberLayoutsTest, AskingAWitnessDoesNotEndTheRollback) {
  witness_ = kThird;
  speaks_ = replica::kWireVersionReleased;
  Found(3);
  speaks_ = replica::kWireVersion;
  BeginRestart(kThird);
  for (const NodeId node : {kFirst, kSecond}) Restart(node);
  ASSERT_EQ(Call(kThird, "GET", "/upgrade").status, 200);
  for (const NodeId node : {kFirst, kSecond, kThird})
    EXPECT_FALSE(cluster_->process(node).disk().Exists(kDenseFile)) << node;
}

TEST_F(MemberLayoutsTest, NodesConvertOneAtATimeAfterTheFinalization) {
  FoundAndRoll();
  EXPECT_EQ(Layouts("POST"), "rrr");
  BeginRestart(kSecond);
  cluster_->world().RunFor(milliseconds(5));
  EXPECT_EQ(Call(kSecond, "GET", "/livez").status, 200);
  for (const char* const path : {"/readyz", "/status"}) {
    const http::Response response = Call(kSecond, "GET", path);
    EXPECT_EQ(response.status, 503);
    EXPECT_NE(response.body.find("converts its store"), std::string::npos) << response.body;
  }
  AwaitData(kSecond);
  EXPECT_EQ(Layouts(), "rdr");
  cluster_->process(kThird).Crash(sim::CrashKind::kPower);
  EXPECT_EQ(Layouts(), "rd?");
  cluster_->process(kThird).Start();
  AwaitData(kThird);
  Restart(kFirst);
  AddJoiner();
  EXPECT_EQ(Layouts(), "dddd");
  EXPECT_EQ(cluster_->fatal_errors(), 0);
}

TEST_F(MemberLayoutsTest, SettingSwitchesTheConversionOff) {
  FoundAndRoll();
  EXPECT_EQ(Layouts("POST"), "rrr");
  converts_ = false;
  Restart(kSecond);
  EXPECT_EQ(Layouts(), "rbr");
  EXPECT_EQ(Members()[1]["obstacle"], "the setting convert-storage is false");
}

TEST_F(MemberLayoutsTest, SettingAlsoHoldsForAStoreWhoseQuadsAreAllInTheLog) {
  recent_rows_max_ = 1'000'000;
  FoundAndRoll();
  EXPECT_EQ(Layouts("POST"), "rrr");
  converts_ = false;
  Restart(kSecond);
  EXPECT_EQ(Layouts(), "rbr");
}

TEST_F(MemberLayoutsTest, NodeWithoutRoomServesAndSaysHowMuchItNeeds) {
  FoundAndRoll();
  EXPECT_EQ(Layouts("POST"), "rrr");
  sim::SimDisk& disk = cluster_->process(kSecond).disk();
  const uint64_t ample = disk.capacity_bytes();
  disk.set_capacity_bytes(disk.used_bytes() + kReserveBytesMax);
  Restart(kSecond);
  EXPECT_EQ(Layouts(), "rrr");
  EXPECT_NE(Members()[1].value("obstacle", "").find("MB more"), std::string::npos) << Members();
  disk.set_capacity_bytes(ample);
  Restart(kSecond);
  EXPECT_EQ(Layouts(), "rdr");
}

TEST_F(MemberLayoutsTest, DamageFoundByTheConversionIsRepairedByTheOthers) {
  FoundAndRoll();
  EXPECT_EQ(Layouts("POST"), "rrr");
  DamageTerms(kSecond);
  BeginRestart(kSecond);
  ASSERT_TRUE(
      cluster_->world().RunUntilTrue([&] { return cluster_->fatal_errors() > 0; }, seconds(10)));
  Restart(kSecond);
  EXPECT_EQ(Layouts(), "rdr");
  EXPECT_TRUE(cluster_->node(kSecond)->state().CheckConsistency().ok());
}

TEST_F(MemberLayoutsTest, SingleNodeWithDamageServesInTheOldLayout) {
  FoundAndRoll(1);
  EXPECT_EQ(Layouts("POST"), "r");
  DamageTerms(kFirst);
  Restart(kFirst);
  EXPECT_EQ(cluster_->fatal_errors(), 0);
  EXPECT_NE(Members()[0].value("obstacle", "").find("found damage"), std::string::npos);
}

}  // namespace
}  // namespace quadraft::node
