// Directed tests for the planted bugs of transactions over several requests. Each runs one schedule
// without its bug and with it.
#include <gtest/gtest.h>

#include <functional>
#include <string>
#include <utility>

#include "core/base/mutant.h"
#include "node/testing/transaction_client.h"

namespace quadraft::node {
namespace {

constexpr NodeId kHomeNode{1}, kOtherNode{2};
constexpr const char* kInsertOfA = "INSERT DATA { <urn:a> <urn:p> 1 }";
constexpr const char* kSelectOfA = "SELECT ?o { <urn:a> <urn:p> ?o } ORDER BY ?o";

using TransactionSchedule = std::function<std::string(SimCluster&)>;

std::string RunTransactionSchedule(const TransactionSchedule& schedule, bool logins) {
  SimCluster cluster(/*seed=*/1, 3, {}, 0, [logins](NodeId, NodeOptions* options) {
    options->auth_required = logins;
    options->logins.first_admin_token = logins ? kTestAdminToken : "";
    options->http.body_bytes_max = 64u << 10;
  });
  EXPECT_TRUE(AwaitTransactions(cluster));
  if (logins) {
    EXPECT_EQ(AddTestUser(cluster, "root", "admin"), 201);
    EXPECT_EQ(AddTestUser(cluster, "ann", "writer"), 201);
  }
  return schedule(cluster);
}

// The schedule must give `right` without the bug, and `wrong` with it.
void ExpectTransactionBug(std::string bug, std::string_view right, std::string_view wrong,
                          const TransactionSchedule& schedule, bool logins = false) {
  EXPECT_EQ(RunTransactionSchedule(schedule, logins), right);
  SetActiveMutants({std::move(bug)});
  EXPECT_EQ(RunTransactionSchedule(schedule, logins), wrong);
  SetActiveMutants({});
}

// Another update inserts where the transaction has found nothing.
std::string CommitAfterPhantom(SimCluster& cluster) {
  const TransactionClient transaction(cluster, kHomeNode);
  transaction.Select(kSelectOfA);
  cluster.Update(kOtherNode, kInsertOfA).IgnoreError();
  transaction.Update("INSERT DATA { <urn:b> <urn:p> 1 }");
  return StrCat(transaction.Commit().status);
}

TEST(InteractiveMutantTest, OnlyTheOwnerCommits) {
  const auto schedule = [](SimCluster& cluster) {
    const TransactionClient transaction(cluster, kHomeNode, "", LoginOf("ann"));
    return StrCat(transaction.Via(kOtherNode).With(LoginOf("root")).Commit().status);
  };
  ExpectTransactionBug("transaction-of-other-user", "403", "200", schedule, /*logins=*/true);
}

TEST(InteractiveMutantTest, ReadSeesOwnWrite) {
  ExpectTransactionBug("own-write-unseen", "1", "", [](SimCluster& cluster) {
    const TransactionClient transaction(cluster, kHomeNode);
    transaction.Update(kInsertOfA);
    return transaction.Select(kSelectOfA);
  });
}

TEST(InteractiveMutantTest, EmptyScanIsARead) {
  ExpectTransactionBug("empty-scan-not-recorded", "409", "200", CommitAfterPhantom);
}

TEST(InteractiveMutantTest, CommitComparesOldReads) {
  ExpectTransactionBug("old-reads-not-compared", "409", "200", CommitAfterPhantom);
}

TEST(InteractiveMutantTest, InsertOfAnExistingQuadIsKept) {
  ExpectTransactionBug("write-dropped-as-no-op", "1", "", [](SimCluster& cluster) {
    cluster.Update(kOtherNode, kInsertOfA).IgnoreError();
    const TransactionClient transaction(cluster, kHomeNode);
    transaction.Update("INSERT { <urn:a> <urn:p> 1 } WHERE {}");
    transaction.Select("SELECT * { <urn:b> ?p ?o }");
    cluster.Update(kOtherNode, "DELETE DATA { <urn:a> <urn:p> 1 }").IgnoreError();
    EXPECT_EQ(transaction.Commit().status, 200);
    return TransactionClient(cluster, kHomeNode).Select(kSelectOfA);
  });
}

constexpr const char* kIncrementOfA =
    "DELETE { <urn:a> <urn:p> ?o } INSERT { <urn:a> <urn:p> ?n } "
    "WHERE { <urn:a> <urn:p> ?o BIND(?o + 1 AS ?n) }";

TEST(InteractiveMutantTest, SeenUpdateIsFinal) {
  ExpectTransactionBug("seen-update-evaluated-again", "2", "3", [](SimCluster& cluster) {
    cluster.Update(kOtherNode, kInsertOfA).IgnoreError();
    const TransactionClient transaction(cluster, kHomeNode);
    transaction.Update(kIncrementOfA);
    EXPECT_EQ(transaction.Select(kSelectOfA), "2");
    EXPECT_EQ(transaction.Commit().status, 200);
    return TransactionClient(cluster, kHomeNode).Select(kSelectOfA);
  });
}

// Two transactions in a write skew commit at the same moment, so neither comparison finds a change.
TEST(InteractiveMutantTest, CommitLocksOldReads) {
  ExpectTransactionBug("old-reads-not-locked", "1", "2", [](SimCluster& cluster) {
    const NodeId home = cluster.leader().value();
    const TransactionClient first(cluster, home), second(cluster, home);
    first.Select("SELECT * { <urn:b> ?p ?o }");
    second.Select(kSelectOfA);
    first.Update(kInsertOfA);
    second.Update("INSERT DATA { <urn:b> <urn:p> 1 }");
    int commits = 0;
    for (const TransactionClient* one : {&first, &second}) {
      cluster.Send(home, one->CommitRequest(),
                   [&commits](const auto& answer) { commits += answer.value().status == 200; });
    }
    cluster.world().RunFor(seconds(5));
    return StrCat(commits);
  });
}

TEST(InteractiveMutantTest, CommitNeedsThePresentRights) {
  const auto schedule = [](SimCluster& cluster) {
    const TransactionClient transaction(cluster, kHomeNode, "", LoginOf("ann"));
    transaction.Select(kSelectOfA);
    EXPECT_EQ(transaction.Update(kInsertOfA).status, 204);
    http::Request deny = RequestTo("POST", "/users/ann/grants", "deny insert default");
    deny.headers = LoginOf("root");
    EXPECT_EQ(cluster.Call(kOtherNode, deny).value().status, 200);
    return StrCat(transaction.Commit().status);
  };
  ExpectTransactionBug("commit-after-revocation", "403", "200", schedule, /*logins=*/true);
}

TEST(InteractiveMutantTest, BrokenUploadDooms) {
  ExpectTransactionBug("half-upload-committed", "409", "200", [](SimCluster& cluster) {
    const TransactionClient transaction(cluster, kHomeNode);
    transaction.Update(kInsertOfA);
    const std::string too_large = StrCat("<urn:b> <urn:p> '", std::string(100'000, 'x'), "' .");
    transaction.Via(kOtherNode).Send(RequestTo("POST", "/store?default", too_large, "text/turtle"));
    cluster.world().RunFor(milliseconds(100));
    return StrCat(transaction.Commit().status);
  });
}

// The transaction has committed, and the client has lost that answer.
TEST(InteractiveMutantTest, LostHomeMeansUnknown) {
  ExpectTransactionBug("lost-home-means-aborted", "unknown", "none", [](SimCluster& cluster) {
    const TransactionClient transaction(cluster, kHomeNode);
    transaction.Update(kInsertOfA);
    EXPECT_EQ(transaction.Commit().status, 200);
    cluster.process(kHomeNode).Crash();
    return std::string(
        http::Find(transaction.Via(kOtherNode).Commit().headers, "quadraft-outcome"));
  });
}

TEST(InteractiveMutantTest, ResentUpdateIsNotDoneTwice) {
  ExpectTransactionBug("resent-update-done-twice", "1", "3", [](SimCluster& cluster) {
    cluster.Update(kOtherNode, kInsertOfA).IgnoreError();
    const std::string base = "/repositories/ds/transactions";
    const std::string begun = cluster.Call(kHomeNode, RequestTo("POST", base)).value().body;
    const std::string url = StrCat(base, "/", StringMemberOf(begun, "transaction"), "?action=");
    for (const NodeId node : {kHomeNode, kOtherNode}) {
      cluster
          .Call(node, RequestTo("PUT", url + "UPDATE", kIncrementOfA, "application/sparql-update"))
          .IgnoreError();
    }
    cluster.Call(kHomeNode, RequestTo("PUT", url + "COMMIT")).IgnoreError();
    return TransactionClient(cluster, kHomeNode).Select(kSelectOfA);
  });
}

}  // namespace
}  // namespace quadraft::node
