// The directed test for the planted bug of batches that needs logins.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "core/base/mutant.h"
#include "node/testing/burst.h"
#include "node/testing/compliance_bed.h"

namespace quadraft::node {
namespace {

// Alice may write only <urn:a>. Returns whether a write of hers has reached <urn:b>.
bool AWriteEscapesItsRights() {
  ComplianceBed bed;
  const http::Headers alice = bed.AddUser("alice", "reader");
  bed.Grant("alice", "allow read,insert graph urn:a");
  std::vector<http::Request> requests;
  for (int i = 0; i < 60; ++i) {
    const bool hers = i % 4 == 3;
    requests.push_back(
        UpdateAs(hers ? alice : bed.root, StrCat("INSERT DATA { GRAPH <urn:b> { <urn:u> <urn:",
                                                 hers ? "alice" : "root", "> ", i, " } }")));
  }
  SendBurst(bed.cluster, bed.node, std::move(requests));
  return bed.Select(bed.root, "SELECT (COUNT(*) AS ?n) { GRAPH ?g { ?s <urn:alice> ?o } }") != "0";
}

TEST(BatchMutantTest, UpdatesOfTwoUsersArriveTogether) {
  EXPECT_FALSE(AWriteEscapesItsRights());
  SetActiveMutants({"batch-mixes-users"});
  EXPECT_TRUE(AWriteEscapesItsRights());
  SetActiveMutants({});
}

}  // namespace
}  // namespace quadraft::node
