// Directed tests for the planted bugs of limited grants, logins and audit reports. Each runs one
// schedule without its bug and with it, and a schedule returns what a user would see.
#include <gtest/gtest.h>

#include <string>
#include <string_view>

#include "core/base/mutant.h"
#include "node/testing/compliance_bed.h"

namespace quadraft::node {
namespace {

void ExpectRightsBug(const std::string& bug, std::string (*schedule)(ComplianceBed&),
                     std::string_view right, std::string_view wrong) {
  const auto run = [schedule] {
    ComplianceBed bed;
    return schedule(bed);
  };
  EXPECT_EQ(run(), right);
  SetActiveMutants({bug});
  EXPECT_EQ(run(), wrong);
  SetActiveMutants({});
}

TEST(RightsMutantTest, AnotherPurposeAfterTheGrantedOne) {
  const auto schedule = [](ComplianceBed& bed) {
    const http::Headers alice = bed.AddUser("alice", "none");
    bed.Grant("alice", "allow read for billing graph urn:a");
    const std::string granted = bed.Graphs(For("billing", alice));
    return StrCat(granted, ", ", bed.Graphs(For("marketing", alice)));
  };
  ExpectRightsBug("purpose-ignored", schedule, "urn:a, 403", "urn:a, urn:a");
}

TEST(RightsMutantTest, TheClocksAreSetBackAfterTheEnd) {
  const auto schedule = [](ComplianceBed& bed) {
    const http::Headers alice = bed.AddUser("alice", "none");
    bed.Grant("alice", StrCat("allow read until ", bed.In(2), " graph urn:a"));
    bed.cluster.world().RunFor(seconds(3));
    const std::string after_end = bed.Graphs(alice);
    for (const NodeId node : bed.cluster.all_nodes())
      bed.cluster.process(node).SetWallOffset(-seconds(60));
    bed.node = NodeId{2};
    return StrCat(after_end, ", ", bed.Graphs(alice));
  };
  ExpectRightsBug("ended-grant-returns", schedule, "403, 403", "403, urn:a");
}

TEST(RightsMutantTest, ACookieAfterItsLoginHasEnded) {
  const auto schedule = [](ComplianceBed& bed) {
    const http::Headers browser = bed.LogInBrowser("root");
    bed.Must("DELETE", StrCat("/logins/", bed.WhoAmI(browser).value("session", "")));
    bed.node = NodeId{2};
    return bed.Graphs(browser);
  };
  ExpectRightsBug("ended-login-accepted", schedule, "401", "urn:a urn:b");
}

TEST(RightsMutantTest, AReportWhileANodeIsDown) {
  const auto schedule = [](ComplianceBed& bed) {
    bed.cluster.process(NodeId{3}).Crash();
    bed.cluster.world().RunFor(seconds(2));
    const nlohmann::json report = bed.Report("urn:a");
    return StrCat(report["complete"].dump(), " ", ComplianceBed::GapsIn(report));
  };
  ExpectRightsBug("report-hides-silent-node", schedule, "false 3: it did not answer\n", "true ");
}

}  // namespace
}  // namespace quadraft::node
