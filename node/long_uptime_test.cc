// A cluster runs for 400 days, in which all that has a lifetime is renewed or ends as announced.
//
// Heartbeats make real days too long to simulate. All nodes are therefore suspended for most of
// each day, while their monotonic and wall clocks go on. The timers that came due fire afterwards.
// The simulator has no TLS, so the test itself tells the nodes when their certificate expires.
#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <nlohmann/json.hpp>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/alerts/standard_rules.h"
#include "core/audit/chain.h"
#include "core/keys/memory_key_provider.h"
#include "node/alerts/config.h"
#include "node/keys/sealed_env.h"
#include "node/testing/compliance_bed.h"
#include "node/testing/past_client.h"

namespace quadraft::node {
namespace {

class LongUptimeTest : public testing::Test {
 protected:
  static constexpr int kDays = 400;
  static constexpr int64_t kDaySeconds = 86'400;
  // Certificates, tokens, data keys, the history and the audit log all last this long.
  static constexpr int kLifetimeDays = 90;
  static constexpr int kFeedHoldDays = 20, kBackupDays = 30, kGrantDays = 100, kGraphDays = 200;
  // This suffices for elections, and for the alerting rules to be evaluated.
  static constexpr Duration kAwake = seconds(25);

  struct Token {
    http::Headers login;
    int last_day = 0;
  };
  // Two ways to name the state after a day's update.
  struct Write {
    std::string timestamp, time;
  };

  LongUptimeTest() : bed_([this](NodeId, NodeOptions* options) { Configure(options); }) {}

  void Configure(NodeOptions* options) {
    const auto alerts = std::make_shared<alerts::Config>();
    QR_CHECK(alerts->AddRules(alerts::StandardRules("")).ok());
    options->alerts = alerts;
    options->remembers_metrics = true;
    // Only their age keeps old versions.
    options->state.retention = options->state.retention_of_few = 1;
    options->master_keys = std::make_shared<const MasterKeys>(MasterKeys{.master = master_});
    options->settings["encryption"] = {{"on"}, "--encryption"};
    options->certificate_ends = [this] {
      return std::map<std::string, int64_t>{{"clients", certificate_end_s_}};
    };
  }

  int64_t NowSeconds() {
    return bed_.cluster.process(bed_.node).env()->WallNow().unix_us / 1'000'000;
  }

  // The nodes wake twice, because the audit log deletes files only an hour into a day.
  void PassDay() {
    for (int half = 0; half < 2; ++half) {
      for (const NodeId id : bed_.cluster.all_nodes()) bed_.cluster.process(id).Pause();
      bed_.cluster.world().RunFor(std::chrono::hours(12) - kAwake);
      for (const NodeId id : bed_.cluster.all_nodes()) bed_.cluster.process(id).Resume();
      bed_.cluster.world().RunFor(kAwake);
    }
    ++day_;
  }

  void RenewCertificate() { certificate_end_s_ = NowSeconds() + kLifetimeDays * kDaySeconds; }
  void CreateToken() {
    const nlohmann::json made =
        bed_.Must("PUT", StrCat("/tokens/loader", day_),
                  StrCat(R"({"role": "writer", "days": )", kLifetimeDays, "}"));
    tokens_.push_back({{{"authorization", StrCat("Bearer ", made["token"].get<std::string>())}},
                       day_ + kLifetimeDays - 1});
  }

  // Acts as an operator who renews a certificate or a token only when an alert asks for it.
  void HeedAlerts() {
    const nlohmann::json page = bed_.Must("GET", "/alerts");
    for (const nlohmann::json& alert : page["alerts"]) {
      if (alert["state"] != "firing") continue;
      const std::string name = alert["name"];
      first_alerts_.try_emplace(name, day_);
      if (name == "QuadraftCertificateEndsSoon") RenewCertificate();
      if (name == "QuadraftTokensExpireSoon" && tokens_.back().last_day < day_ + 7) CreateToken();
    }
    EXPECT_GT(certificate_end_s_, NowSeconds() + 14 * kDaySeconds);
    EXPECT_GE(tokens_.back().last_day, day_ + 4);
  }

  void WriteDay() {
    http::Headers headers = tokens_.back().login;
    headers.emplace_back("content-type", "application/sparql-update");
    const http::Response response = bed_.Ask(
        std::move(headers), "POST", "/sparql",
        StrCat("DELETE WHERE { <urn:now> <urn:day> ?day }; INSERT DATA { <urn:now> <urn:day> ",
               day_, " }"));
    ASSERT_EQ(response.status, 200) << response.body;
    bed_.cluster.world().RunFor(seconds(3));  // The cluster notes the time of the update.
    writes_[day_] = {StrCat(PastClient::TimestampOf(response)), bed_.In(0)};
    bed_.Must("POST", "/backup/done");
  }

  // Returns what the cluster held at an earlier moment, or the status of the refusal.
  std::string DayAt(const std::string& moment) {
    return bed_.Select(bed_.root, "SELECT ?day { <urn:now> <urn:day> ?day }", "at=" + moment);
  }

  // A backup of several shards holds old versions, and nothing but time releases them.
  void TakeBackup() {
    const char* const path = TestShards() > 1 ? "/backup/ranges" : "/backup";
    EXPECT_EQ(bed_.Ask(bed_.root, "GET", path).status, 200);
  }

  void CheckHistory() {
    if (const int kept = day_ - kLifetimeDays + 1; kept >= 0) {
      EXPECT_EQ(DayAt(writes_.at(kept).time), StrCat(kept));
      EXPECT_EQ(DayAt(writes_.at(kept).timestamp), StrCat(kept));
    }
    // Older versions go with the next compaction, unless a hold has outlived its lease.
    const int gone = day_ - kLifetimeDays - 10;
    if (gone < 0 || day_ % kBackupDays != 1) return;
    bed_.Must("POST", "/compact");
    bed_.cluster.world().RunFor(kAwake);
    EXPECT_EQ(DayAt(writes_.at(gone).time), "410");
    EXPECT_EQ(DayAt(writes_.at(gone).timestamp), "410");
  }

  void CheckFiles() {
    for (const NodeId id : bed_.cluster.all_nodes()) {
      const seal::Keyring& keyring = *bed_.cluster.node(id)->sealed_env()->folder().keyring();
      for (const seal::DataKey& key : keyring.data_keys) {
        EXPECT_LE(NowSeconds() - static_cast<int64_t>(key.created_s),
                  (kLifetimeDays + 1) * kDaySeconds);
      }
      const auto files = bed_.cluster.process(id).disk().List(audit::kFolder);
      EXPECT_LE(files.value().size(), size_t{kLifetimeDays + 1}) << id;
    }
  }

  const std::shared_ptr<keys::MemoryKeyProvider> master_ =
      std::make_shared<keys::MemoryKeyProvider>("master");
  int64_t certificate_end_s_ = INT32_MAX;
  ComplianceBed bed_;
  int day_ = 0;
  std::vector<Token> tokens_;
  std::map<int, Write> writes_;
  // The day on which each alert first fired.
  std::map<std::string, int> first_alerts_;
};

TEST_F(LongUptimeTest, AllThatExpiresIsRenewedOrAnnounced) {
  bed_.Must("PUT", "/settings/history", StrCat(kLifetimeDays * kDaySeconds));
  bed_.Must("PUT", "/settings/feed-hold", StrCat(kFeedHoldDays * kDaySeconds));
  bed_.Must("PUT", "/feeds/abandoned");
  bed_.Must("PUT", StrCat("/expiry?graph=urn:b&after=", kGraphDays * kDaySeconds));
  const http::Headers alice = bed_.AddUser("alice", "none");
  bed_.Grant("alice",
             StrCat("allow read until ", bed_.In(kGrantDays * kDaySeconds), " graph urn:a"));
  const http::Headers browser = bed_.LogInBrowser("root");
  ASSERT_EQ(bed_.WhoAmI(browser).value("name", ""), "root");
  RenewCertificate();
  CreateToken();

  for (; day_ <= kDays && !HasFailure(); PassDay()) {
    SCOPED_TRACE(StrCat("day ", day_));
    HeedAlerts();
    WriteDay();
    if (day_ % kBackupDays == 0) TakeBackup();
    for (const Token& token : tokens_)
      EXPECT_EQ(bed_.Ask(token.login, "GET", "/whoami").status, day_ <= token.last_day ? 200 : 401);
    EXPECT_EQ(bed_.Ask(browser, "GET", "/whoami").status, day_ == 0 ? 200 : 401);
    EXPECT_EQ(bed_.Graphs(alice) == "urn:a", day_ < kGrantDays);
    EXPECT_EQ(bed_.Graphs(bed_.root), day_ < kGraphDays ? "urn:a urn:b" : "urn:a");
    if (bed_.Must("GET", "/feeds/abandoned")["state"] != "held")
      EXPECT_LT(first_alerts_.at("QuadraftFeedBehind") + 5, day_);
    CheckHistory();
    CheckFiles();
  }
  ASSERT_FALSE(HasFailure());

  EXPECT_EQ(bed_.Must("GET", "/feeds/abandoned")["state"], "expired");
  std::set<std::string> alerts;
  for (const auto& [name, day] : first_alerts_) alerts.insert(name);
  EXPECT_EQ(alerts, (std::set<std::string>{"QuadraftCertificateEndsSoon", "QuadraftFeedBehind",
                                           "QuadraftTokensExpireSoon"}));

  for (const NodeId id : bed_.cluster.all_nodes()) bed_.cluster.process(id).Crash();
  for (const NodeId id : bed_.cluster.all_nodes()) bed_.cluster.process(id).Start();
  bed_.cluster.world().RunFor(kAwake);
  EXPECT_EQ(DayAt("now"), StrCat(kDays));
  EXPECT_EQ(bed_.WhoAmI(bed_.LogInBrowser("root")).value("name", ""), "root");
  const nlohmann::json audited = bed_.Report("urn:a")["nodes"];
  EXPECT_EQ(audited.size(), bed_.cluster.all_nodes().size());
  for (const nlohmann::json& node : audited) EXPECT_EQ(node["verified"], true) << node;
}

}  // namespace
}  // namespace quadraft::node
