// Encryption at rest on simulated clusters of real nodes.
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "core/keys/memory_key_provider.h"
#include "node/keys/folder_keeper.h"
#include "node/keys/sealed_env.h"
#include "node/testing/sim_cluster.h"
#include "node/testing/variants.h"

namespace quadraft::node {
namespace {

using KeyInMemory = std::shared_ptr<keys::MemoryKeyProvider>;

constexpr std::string_view kSecretLiteral = "a-secret-literal";

class KeysTest : public testing::Test {
 protected:
  static KeyInMemory NewKey(std::string_view name) {
    return std::make_shared<keys::MemoryKeyProvider>(name);
  }
  static bool Has(const std::string& text, std::string_view part) {
    return text.find(part) != std::string::npos;
  }

  void Found(int nodes = 3, int joiners = 0) {
    cluster_.emplace(1, nodes, sim::WorldOptions(), joiners,
                     [this](NodeId id, NodeOptions* options) { Configure(id, options); });
    ASSERT_TRUE(cluster_->WaitForLeader());
  }
  void Configure(NodeId id, NodeOptions* options) {
    options->witness = id == witness_;
    if (elastic_) options->shards = options->placement.replicas = 1;
    options->formats_before_upgrade = formats_;
    options->audit.of = AuditTrailOptions::Of::kChanges;
    if (keyless_.contains(id)) return;
    options->master_keys = std::make_shared<const MasterKeys>(keys_);
    if (!own_setting_.empty()) options->settings["encryption"] = {{own_setting_}, "--encryption"};
  }

  // Returns the status and the body.
  std::string Ask(std::string method, std::string path, std::string body = {},
                  std::string query = {}, NodeId node = NodeId{1}) {
    const auto answer = cluster_->Call(node, {.method = std::move(method),
                                              .path = std::move(path),
                                              .query = std::move(query),
                                              .body = std::move(body)});
    return answer.ok() ? StrCat(answer->status, " ", answer->body) : ToString(answer.status());
  }
  std::string Set(std::string value) {
    return Ask("PUT", "/settings/encryption", std::move(value));
  }
  std::string AwaitDone() {
    std::string page;
    for (int tries = 0; tries < 200 && !Has(page = Ask("GET", "/keys"), "\"done\": true"); ++tries)
      cluster_->world().RunFor(milliseconds(250));
    EXPECT_TRUE(Has(page, "\"done\": true")) << page;
    return page;
  }
  void Insert() {
    const auto done = cluster_->Update(
        NodeId{1}, StrCat("INSERT DATA { <urn:s", ++quads_, "> <urn:p> '", kSecretLiteral, "' }"));
    ASSERT_TRUE(done.ok() && done->status == 200);
  }
  void ExpectAllQuads(NodeId node = NodeId{1}) {
    EXPECT_EQ(std::stoi(cluster_->Select(node, "SELECT (COUNT(*) AS ?n) { ?s ?p ?o }")), quads_);
  }
  void Restart(NodeId id) {
    cluster_->process(id).Crash();
    cluster_->process(id).Start();
    cluster_->world().RunFor(seconds(2));
  }
  void RestartAll() {
    for (const NodeId id : cluster_->all_nodes()) cluster_->process(id).Crash();
    for (const NodeId id : cluster_->all_nodes()) cluster_->process(id).Start();
    cluster_->world().RunFor(seconds(2));
  }
  bool ShowsData(NodeId id) {
    const sim::SimDisk& disk = cluster_->process(id).disk();
    for (const sim::SimDisk::FileInfo& file : disk.DurableFiles()) {
      const std::string bytes = disk.Peek(file.path);
      if (Has(bytes, kSecretLiteral) || Has(bytes, "\"method\"")) return true;
    }
    return false;
  }
  // Makes it a failure if the node ever appends the literal.
  void ForbidPlainData(NodeId id) {
    cluster_->process(id).disk().OnAppend(
        [](std::string_view path, uint64_t, std::string_view bytes) {
          EXPECT_EQ(bytes.find(kSecretLiteral), std::string_view::npos) << path;
        });
  }
  seal::SealedFolder& FolderOf(NodeId id) { return cluster_->node(id)->sealed_env()->folder(); }
  seal::KeyId KeyOf(NodeId id) { return FolderOf(id).disk().current_key(); }
  bool Logged(NodeId id, std::string_view text) {
    for (const std::string& line : cluster_->process(id).log()) {
      if (Has(line, text)) return true;
    }
    return false;
  }

  const KeyInMemory first_ = NewKey("first");
  MasterKeys keys_{.master = first_, .old_master = nullptr};
  std::set<NodeId> keyless_;
  std::string own_setting_;
  NodeId witness_;
  bool elastic_ = false;
  uint32_t formats_ = replica::kWireVersion;
  int quads_ = 0;
  std::optional<SimCluster> cluster_;
};

TEST_F(KeysTest, AClusterIsEncryptedRotatedAndDecryptedWhileItServes) {
  Found();
  Insert();
  ASSERT_TRUE(ShowsData(NodeId{2}));
  EXPECT_FALSE(Has(Ask("GET", "/status"), "encryption"));
  EXPECT_TRUE(Has(Ask("POST", "/keys/rotate"), "412 "));
  ASSERT_TRUE(Has(Set("on"), "200 "));
  Insert();
  AwaitDone();
  std::map<NodeId, seal::KeyId> before;
  for (const NodeId id : cluster_->all_nodes()) {
    EXPECT_FALSE(ShowsData(id)) << id;
    before[id] = KeyOf(id);
  }
  EXPECT_NE(before[NodeId{1}], before[NodeId{2}]);
  EXPECT_TRUE(Has(Ask("GET", "/status"), "\"encryption_state\": \"encrypted\""));
  EXPECT_TRUE(Has(Ask("GET", "/metrics"), "\nquadraft_encrypted 1\n"));
  EXPECT_TRUE(Has(Ask("DELETE", "/settings/encryption"), "412 "));

  cluster_->process(NodeId{3}).Crash();
  ASSERT_TRUE(cluster_->WaitForLeader());
  const std::string begun = Ask("POST", "/keys/rotate");
  EXPECT_TRUE(Has(begun, "\"done\": false") && Has(begun, "\"unknown\"")) << begun;
  Insert();
  cluster_->process(NodeId{3}).Start();
  AwaitDone();
  for (const NodeId id : cluster_->all_nodes()) {
    EXPECT_NE(KeyOf(id), before[id]);
    EXPECT_EQ(FolderOf(id).keyring()->data_keys.size(), 1U);
  }

  ASSERT_TRUE(Has(Set("off"), "200 "));
  AwaitDone();
  keyless_.insert(cluster_->all_nodes().begin(), cluster_->all_nodes().end());
  RestartAll();
  ExpectAllQuads();
  EXPECT_EQ(cluster_->fatal_errors(), 0) << "the replay passes the old value";
}

TEST_F(KeysTest, TurningOnNeedsAWorkingKeyOnEveryMember) {
  keyless_ = {NodeId{3}};
  Found();
  EXPECT_TRUE(Has(Set("on"), "node 3 cannot encrypt its folder, because it has no master key"));
  cluster_->process(NodeId{3}).Crash();
  ASSERT_TRUE(cluster_->WaitForLeader());
  EXPECT_TRUE(Has(Set("on"), "node 3 has a master key, and it does not answer"));
  keyless_.clear();
  Restart(NodeId{3});
  first_->set_silent(true);
  EXPECT_TRUE(Has(Set("on"), "its master key does not work"));
  EXPECT_EQ(KeyOf(NodeId{1}), seal::kNoKey);
}

TEST_F_IN(kOneShardVariant, KeysTest, AnExistingFolderWaitsForTheUpgrade) {
  formats_ = replica::kWireVersionReleased;
  // A new cluster finalizes by itself, unless a member speaks an older version.
  bool older = true;
  cluster_.emplace(1, 3, sim::WorldOptions(), 0, [&](NodeId id, NodeOptions* options) {
    Configure(id, options);
    if (older) options->replica.wire_version = replica::kWireVersionReleased;
  });
  ASSERT_TRUE(cluster_->WaitForLeader());
  Insert();
  older = false;
  own_setting_ = "on";
  RestartAll();
  ExpectAllQuads();
  EXPECT_TRUE(Has(Set("on"), "upgrade finalize"));
  EXPECT_EQ(KeyOf(NodeId{1}), seal::kNoKey);
  ASSERT_TRUE(Has(Ask("POST", "/upgrade"), "200 "));
  AwaitDone();
  EXPECT_FALSE(ShowsData(NodeId{2}));
}

TEST_F(KeysTest, TheFlagOfOneNodeBecomesTheSettingOfTheCluster) {
  keyless_ = {NodeId{3}};
  Found();
  Insert();
  own_setting_ = "on";
  Restart(NodeId{1});
  own_setting_.clear();
  cluster_->world().RunFor(seconds(5));
  const std::string page = Ask("GET", "/keys", "", "", NodeId{2});
  EXPECT_TRUE(Has(page, "holds for this node only: node 3 cannot encrypt")) << page;
  EXPECT_TRUE(Has(page, "\"done\": false")) << page;

  keyless_.clear();
  Restart(NodeId{3});
  AwaitDone();
  for (const NodeId id : cluster_->all_nodes()) EXPECT_FALSE(ShowsData(id)) << id;
  RestartAll();
  EXPECT_TRUE(Has(AwaitDone(), "\"encryption\": \"on\""));
}

TEST_F(KeysTest, NamesTheSilentMemberThatKeepsTheFlagFromBecomingTheSetting) {
  Found();
  Insert();
  cluster_->world().RunFor(seconds(5));
  cluster_->process(NodeId{3}).Crash();
  own_setting_ = "on";
  Restart(NodeId{1});
  cluster_->world().RunFor(seconds(20));
  const std::string page = Ask("GET", "/keys", "", "", NodeId{2});
  EXPECT_TRUE(Has(page, "this node only: an encrypted cluster must know that node 3 ")) << page;
}

TEST_F(KeysTest, WrongKeysOnAllNodesChangeNothing) {
  own_setting_ = "on";
  Found();
  Insert();
  uint64_t writes = 0;
  for (const NodeId id : cluster_->all_nodes()) {
    cluster_->process(id).Crash();
    cluster_->process(id).disk().OnAppend([&](auto, auto, auto) { ++writes; });
  }
  const sim::SimDisk::Image image = cluster_->process(NodeId{2}).disk().TakeImage();
  keys_.master = NewKey("wrong");
  keyless_ = {NodeId{3}};
  RestartAll();
  for (const NodeId id : cluster_->all_nodes()) EXPECT_EQ(cluster_->node(id), nullptr);
  EXPECT_EQ(writes, 0U);
  EXPECT_TRUE(cluster_->process(NodeId{2}).disk().TakeImage() == image);

  keys_ = {.master = NewKey("second"), .old_master = first_};
  keyless_.clear();
  // Without the flag, and without a value in the cluster, the folders stay encrypted.
  own_setting_.clear();
  RestartAll();
  ExpectAllQuads();
  EXPECT_TRUE(Has(AwaitDone(), StrCat("\"destroyable\": [\"", first_->Name(), "\"]")));
  EXPECT_FALSE(ShowsData(NodeId{2}));
  cluster_->process(NodeId{3}).Crash();
  EXPECT_TRUE(Has(Ask("GET", "/keys"), "\"destroyable\": []"));
  cluster_.reset();
}

TEST_F(KeysTest, ANodeThatLostItsStateDoesNotDecrypt) {
  Found();
  ASSERT_TRUE(Has(Set("off"), "200 "));
  ASSERT_TRUE(Has(Set("on"), "200 "));
  Insert();
  AwaitDone();
  const NodeId victim{2};
  const seal::KeyId key = KeyOf(victim);
  ForbidPlainData(victim);
  cluster_->process(victim).Crash();
  ASSERT_TRUE(cluster_->process(victim).disk().FlipBit("state/CURRENT", 1050, 0).ok());
  Restart(victim);
  AwaitDone();
  EXPECT_TRUE(Logged(victim, "The state is fetched from the other nodes"));
  EXPECT_EQ(KeyOf(victim), key);
  ExpectAllQuads(victim);
}

TEST_F(KeysTest, AFollowerNamesTheSilentNodeThatCannotBeAdded) {
  elastic_ = true;
  Found();
  cluster_->world().RunFor(seconds(5));
  ASSERT_TRUE(Has(Set("on"), "200 "));
  AwaitDone();
  const NodeId follower(cluster_->leader()->value() % 3 + 1);
  const std::string answer = Ask("POST", "/members", "", "add=4@h4:7000", follower);
  EXPECT_TRUE(Has(answer, "node 4 has a master key, and it does not answer")) << answer;
}

TEST_F(KeysTest, ALaterMemberNeedsAKeyAndNeverWritesPlainData) {
  const NodeId joiner{4};
  keyless_ = {joiner};
  Found(3, 1);
  ASSERT_TRUE(Has(Set("on"), "200 "));
  Insert();
  const auto add = [&] {
    return Ask("POST", "/members", "", "add=4@h4:7000", *cluster_->leader());
  };
  EXPECT_TRUE(Has(add(), "node 4 cannot encrypt its folder"));
  keyless_.clear();
  cluster_->process(joiner).Crash();
  cluster_->process(joiner).disk().Wipe();
  ForbidPlainData(joiner);
  Restart(joiner);
  ASSERT_TRUE(Has(add(), "200 "));
  EXPECT_TRUE(Has(AwaitDone(), "{\"node\": 4, \"state\": \"encrypted\""));
  ExpectAllQuads(joiner);
}

TEST_F(KeysTest, AMemberWithoutAKeyStopsOnceItLearnsOfTheSetting) {
  Found();
  const NodeId late = cluster_->leader() == NodeId{3} ? NodeId{2} : NodeId{3};
  // The node passes the check, and then cannot write its keyring.
  cluster_->process(late).disk().set_capacity_bytes(0);
  ASSERT_TRUE(Has(Set("on"), "200 "));
  cluster_->process(late).Crash();
  cluster_->FreeAllDisks();
  keyless_ = {late};
  Restart(late);
  cluster_->world().RunFor(seconds(5));
  EXPECT_EQ(cluster_->fatal_errors(), 1);
  EXPECT_TRUE(Logged(late, "its cluster is encrypted, and it has no master key"));
}

TEST_F_IN(kClassicVariants, KeysTest, AWitnessFollowsTheCluster) {
  witness_ = NodeId{3};
  own_setting_ = "off";
  Found(2, 1);
  ASSERT_TRUE(Has(Ask("POST", "/members", "", "witness=3@h3:7000", *cluster_->leader()), "200 "));
  Insert();
  cluster_->world().RunFor(seconds(1));
  ASSERT_TRUE(ShowsData(witness_));
  ASSERT_TRUE(Has(Set("on"), "200 "));
  AwaitDone();
  EXPECT_FALSE(ShowsData(witness_));
  const seal::KeyId key = KeyOf(witness_);
  cluster_->Isolate(witness_);
  ASSERT_TRUE(Has(Ask("POST", "/keys/rotate"), "200 "));
  cluster_->world().RunFor(seconds(10));
  cluster_->Reconnect(witness_);
  AwaitDone();
  EXPECT_NE(KeyOf(witness_), key);
  ASSERT_TRUE(Has(Set("off"), "200 "));
  AwaitDone();
  EXPECT_TRUE(ShowsData(witness_));
}

TEST_F_IN(kOneShardVariant, KeysTest, AStartWaitsForASilentProvider) {
  own_setting_ = "on";
  Found(1);
  Insert();
  first_->set_silent(true);
  Restart(NodeId{1});
  EXPECT_EQ(Ask("GET", "/livez"), "200 ok\n");
  EXPECT_TRUE(Has(Ask("GET", "/readyz"), "503 [-]storage failed: the node waits for the provider"));
  first_->set_silent(false);
  cluster_->world().RunFor(seconds(3));
  ExpectAllQuads();
}

TEST_F_IN(kOneShardVariant, KeysTest, AKeyIsRotatedByItsAgeAndAStallIsReported) {
  own_setting_ = "on";
  Found(1);
  Insert();
  const NodeId id{1};
  const seal::KeyId key = KeyOf(id);
  cluster_->process(id).SetWallOffset(std::chrono::days(89));
  Restart(id);
  const uint64_t calls = first_->calls();
  cluster_->world().RunFor(seconds(30));
  EXPECT_EQ(KeyOf(id), key);
  EXPECT_EQ(first_->calls(), calls) << "an idle node leaves the provider alone";

  first_->set_silent(true);
  cluster_->process(id).SetWallOffset(std::chrono::days(91));
  EXPECT_TRUE(Has(Ask("GET", "/keys"), "\"done\": false"));
  EXPECT_TRUE(Has(Ask("GET", "/metrics"), "\nquadraft_key_rotation_stalled 0\n"));
  cluster_->world().RunFor(FolderKeeper::kStalledAfter);
  EXPECT_TRUE(Has(Ask("GET", "/metrics"), "\nquadraft_key_rotation_stalled 1\n"));
  EXPECT_TRUE(Has(Ask("GET", "/keys"), "\"stalled\": true, \"problem\": "));
  Insert();
  first_->set_silent(false);
  AwaitDone();
  EXPECT_NE(KeyOf(id), key);
  EXPECT_TRUE(Has(Ask("GET", "/metrics"), "\nquadraft_key_rotation_stalled 0\n"));
}

TEST_F_IN(kOneShardVariant, KeysTest, AQuerySpillsOnlyCiphertext) {
  own_setting_ = "on";
  cluster_.emplace(1, 1, sim::WorldOptions(), 0, [this](NodeId id, NodeOptions* options) {
    Configure(id, options);
    options->query_memory_bytes_max = 300'000;
  });
  ASSERT_TRUE(cluster_->WaitForLeader());
  while (quads_ < 12'000) {
    std::string text = "INSERT DATA {";
    for (int i = 0; i < 1000; ++i, ++quads_)
      StrAppend(&text, " <urn:", quads_ % 101, "> <urn:p> 'text ", quads_ % 127, "' .");
    ASSERT_EQ(cluster_->Update(NodeId{1}, text + " }")->status, 200);
  }
  uint64_t spilled = 0;
  cluster_->process(NodeId{1}).disk().OnAppend(
      [&](std::string_view path, uint64_t offset, std::string_view bytes) {
        if (!path.starts_with("spill/")) return;
        spilled += bytes.size();
        EXPECT_TRUE(offset > 0 || seal::ParseHeader(bytes));
      });
  const std::string rows =
      cluster_->Select(NodeId{1}, "SELECT ?s ?o { ?s <urn:p> ?o } ORDER BY DESC(?o)");
  EXPECT_EQ(std::ranges::count(rows, '\n'), quads_) << rows.substr(0, 200);
  EXPECT_GT(spilled, 0U);
  cluster_.reset();
}

}  // namespace
}  // namespace quadraft::node
