// The list of browser logins, and their ends.
#include "node/compliance/logouts.h"

#include <gtest/gtest.h>

#include "node/auth/browser_login.h"
#include "node/backup/portable_records.h"
#include "node/testing/compliance_bed.h"

namespace quadraft::node {
namespace {

std::string LoginPathOf(ComplianceBed& bed, const http::Headers& browser) {
  return StrCat("/logins/", bed.WhoAmI(browser).value("session", "none"));
}

TEST(LogoutsTest, OneLoginEndsOnAllNodesAndTheOthersStay) {
  ComplianceBed bed;
  const http::Headers first = bed.LogInBrowser("root"), second = bed.LogInBrowser("root");
  const http::Headers alice = bed.AddUser("alice", "operator");
  const nlohmann::json logins = bed.Must("GET", "/logins?user=root")["logins"];
  ASSERT_EQ(logins.size(), 3u);  // The first one has made the admin's token.
  EXPECT_EQ(logins[0]["agent"], "Lynx");
  EXPECT_FALSE(IsPortableRecord(StrCat(auth::kLoginRecords, logins[0].value("id", ""))));
  const std::string path = LoginPathOf(bed, first);
  EXPECT_EQ(bed.Ask(alice, "GET", "/logins").body, "{\"logins\": []}\n");
  EXPECT_EQ(bed.Ask(alice, "DELETE", path).status, 404);

  EXPECT_EQ(bed.Must("DELETE", path)["unconfirmed"], nlohmann::json::array());
  // No node can catch up after this, so each must have known of the end already.
  for (const NodeId node : bed.cluster.all_nodes()) bed.cluster.Isolate(node);
  for (const NodeId node : bed.cluster.all_nodes()) {
    bed.node = node;
    EXPECT_NE(bed.Ask(first, "GET", "/whoami").status, 200);
    EXPECT_EQ(bed.Ask(second, "GET", "/whoami").status, 200);
  }
}

TEST(LogoutsTest, ANodeThatIsCutOffIsNamedAndRefusesTheLoginWhenItReturns) {
  ComplianceBed bed;
  const http::Headers browser = bed.LogInBrowser("root");
  const std::string path = LoginPathOf(bed, browser);
  const NodeId away = bed.cluster.follower_with_shards();
  bed.node = *bed.cluster.leader();
  bed.cluster.world().RunFor(seconds(1));
  bed.cluster.Isolate(away);
  EXPECT_EQ(bed.Must("DELETE", path)["unconfirmed"], nlohmann::json::array({away.value()}));
  EXPECT_EQ(bed.Ask(bed.root, "DELETE", path).status, 404);
  bed.cluster.Reconnect(away);
  bed.node = away;
  const int status = bed.Update(browser, "DROP ALL");
  EXPECT_TRUE(status == 401 || status == 403) << status;
  EXPECT_EQ(bed.Graphs(bed.root), "urn:a urn:b");
}

TEST(LogoutsTest, LoggingOutAndANewPasswordEndCopiesOfTheCookie) {
  ComplianceBed bed;
  const http::Headers browser = bed.LogInBrowser("root"), other = bed.LogInBrowser("root");
  bed.node = NodeId{2};
  EXPECT_EQ(bed.Ask(browser, "POST", "/logout").status, 204);
  EXPECT_EQ(bed.Graphs(browser), "401");
  const std::string change =
      StrCat(R"({"old": ")", ComplianceBed::kPassword, R"(", "password": "another one"})");
  EXPECT_EQ(bed.Ask(other, "PUT", "/whoami", change).status, 204);
  // Only the login that the change has begun is left.
  EXPECT_EQ(bed.Must("GET", "/logins")["logins"].size(), 1u);
  EXPECT_EQ(bed.Graphs(other), "401");
}

TEST(LogoutsTest, RecordsAreBoundedAndExpire) {
  ComplianceBed bed;
  const auto stored = [&] {
    return bed.cluster.node(bed.node)->state().records().SummaryOf(auth::kLoginRecords).count;
  };
  const http::Headers oldest = bed.LogInBrowser("root");
  bed.cluster.world().RunFor(seconds(1));
  for (size_t i = 0; i < LoginRecords::kPerUserMax; ++i) bed.LogInBrowser("root");
  EXPECT_EQ(stored(), LoginRecords::kPerUserMax);
  EXPECT_EQ(bed.Graphs(oldest), "401");
  for (const NodeId node : bed.cluster.all_nodes())
    bed.cluster.process(node).SetWallOffset(BrowserLogin::kSessionAge + seconds(5));
  EXPECT_EQ(bed.Must("GET", "/logins")["logins"].size(), 0u);
  bed.LogInBrowser("root");
  EXPECT_EQ(stored(), 1u);
}

TEST(LogoutsTest, WithoutAQuorumALoginIsShortAndHasNoRecord) {
  ComplianceBed bed;
  bed.cluster.Isolate(bed.node);
  const http::Headers browser = bed.LogInBrowser("root");
  EXPECT_EQ(bed.WhoAmI(browser).value("name", ""), "root");
  EXPECT_FALSE(bed.WhoAmI(browser).contains("session"));
  bed.cluster.process(bed.node).SetWallOffset(BrowserLogin::kUnrecordedSessionAge);
  EXPECT_NE(bed.Ask(browser, "GET", "/whoami").status, 200);
}

}  // namespace
}  // namespace quadraft::node
