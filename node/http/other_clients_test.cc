// The habits of Jena's and GraphDB's clients: patches, CREATE, logins and configurations.
#include <gtest/gtest.h>

#include <string>
#include <string_view>

#include "node/testing/compliance_bed.h"
#include "node/testing/feature_pairs.h"
#include "node/testing/privacy_bed.h"
#include "node/testing/transaction_client.h"

namespace quadraft::node {
namespace {

class OtherClientsTest : public testing::Test {
 protected:
  void SetUp() override { ASSERT_TRUE(AwaitTransactions(cluster_)); }
  http::Response SendAs(std::string_view type, std::string method, std::string_view path,
                        std::string body) {
    return bed_.Ask(std::move(method), path, std::move(body),
                    {{"content-type", StrCat("application/", type)}});
  }

  SimCluster cluster_{1};
  PrivacyBed bed_{&cluster_};
};

TEST_F(OtherClientsTest, FusekisPathsTakePatches) {
  ASSERT_TRUE(Says(bed_.Ask("POST", "/$/datasets?dbName=b"), 200));
  const auto patch = [&](const char* method, std::string_view path, std::string_view row) {
    return SendAs("rdf-patch", method, path, StrCat("TB .\n", row, " .\nZ .\nTC .\n"));
  };
  for (const char* path : {"/ds", "/ds/patch", "/b", "/b/patch"}) {
    EXPECT_TRUE(Says(patch("POST", path, "A <urn:a> <urn:p> 1 <urn:x-arq:DefaultGraph>"), 200,
                     "\"inserted\": 1"));
    EXPECT_TRUE(Says(patch("PATCH", path, "D <urn:a> <urn:p> 1"), 200, "\"deleted\": 1"));
  }
  EXPECT_TRUE(Says(patch("POST", "/ds", "A <urn:a> <urn:p> 1 <urn:x-arq:UnionGraph>"), 400));
  // The name is an ordinary one at our own path.
  ASSERT_TRUE(
      Says(patch("PATCH", "/store", "A <urn:a> <urn:p> <urn:b> <urn:x-arq:DefaultGraph>"), 200));
  EXPECT_EQ(bed_.Quads(), QuadLines{"<urn:a> <urn:p> <urn:b> <urn:x-arq:DefaultGraph> ."});
}

TEST_F(OtherClientsTest, BlankNodesOfPatchesAreBracketedOnRequest) {
  const http::Response done = SendAs("rdf-patch", "PATCH", "/store", "A <_:a1> <urn:p> _:b1 .");
  for (const char* path : {"/changes?initial=true", "/diff?from=0"}) {
    EXPECT_TRUE(Says(bed_.Ask("GET", path), 200, "\nA _:a1 <urn:p> _:b1 .\n")) << done.body;
    EXPECT_TRUE(Says(bed_.Ask("GET", StrCat(path, "&blank-nodes=bracketed")), 200,
                     "\nA <_:a1> <urn:p> <_:b1> .\n"));
    EXPECT_TRUE(Says(bed_.Ask("GET", StrCat(path, "&blank-nodes=x")), 400, "expected plain"));
  }
}

TEST_F(OtherClientsTest, CreateOfAnExistingGraphPassesAtFusekisPaths) {
  ASSERT_EQ(bed_.Insert("GRAPH :g { :a :p 1 }"), 200);
  for (const NodeId node : {NodeId{1}, NodeId{2}}) {
    bed_.node = node;
    EXPECT_TRUE(Says(SendAs("sparql-update", "POST", "/ds/update", "CREATE GRAPH <urn:g>"), 200));
    EXPECT_TRUE(Says(SendAs("sparql-update", "POST", "/update", "CREATE GRAPH <urn:g>"), 409));
  }
}

TEST_F(OtherClientsTest, FormatOverridesAcceptIfItFits) {
  const auto type = [&](std::string_view query, const char* accept) {
    const http::Response answer =
        bed_.Ask("GET", StrCat("/sparql?query=", query), "", {{"accept", accept}});
    return sparql::MediaTypeOf(http::Find(answer.headers, "content-type"));
  };
  EXPECT_EQ(type("ASK{}&format=csv", "*/*"), "text/csv");
  EXPECT_EQ(type("ASK{}&output=JSON", "text/html"), "application/sparql-results+json");
  EXPECT_EQ(type("ASK{}&format=application/sparql-results+xml", "text/csv"),
            "application/sparql-results+xml");
  EXPECT_EQ(type("ASK{}&format=json", "application/json"), "application/json");
  EXPECT_EQ(type("ASK{}&format=ttl", "text/csv"), "text/csv");
  EXPECT_EQ(type("ASK{}&format=auto", "text/csv"), "text/csv");
  EXPECT_EQ(type("CONSTRUCT{}{}&format=json", "*/*"), "application/ld+json");
}

TEST_F(OtherClientsTest, ConfigurationCreatesTheDatasetAgain) {
  ASSERT_TRUE(Says(bed_.Ask("POST", "/$/datasets?dbName=b&entailment=rdfs"), 200));
  ASSERT_TRUE(Says(SendAs("sparql-update", "POST", "/b/update", InsertionOf(":a :p 1, 2")), 200));
  EXPECT_TRUE(Says(bed_.Ask("GET", "/rest/repositories/b/size"), 200, "\"total\": 2,"));
  EXPECT_TRUE(Says(bed_.Ask("GET", "/rest/repositories/ds/size"), 200, "\"total\": 0,"));
  const http::Response configuration = bed_.Ask("GET", "/repositories/b/config");
  ASSERT_TRUE(Says(bed_.Ask("DELETE", "/rest/repositories/b"), 200));
  for (const char* path : {"/rest/repositories/b/size", "/repositories/b/config"})
    EXPECT_TRUE(Says(bed_.Ask("GET", path), 404, "no dataset 'b'"));
  EXPECT_TRUE(Says(SendAs("trig", "POST", "/rest/repositories", configuration.body), 201));
  EXPECT_TRUE(Says(bed_.Ask("GET", "/$/datasets/b"), 200, "\"rdfs\""));
}

TEST_F(OtherClientsTest, CreatingAnExistingRepositoryKeepsItsRuleSet) {
  constexpr std::string_view kPath = "/rest/repositories/b";
  const std::string with_rules = R"({"id": "b", "params": {"ruleset": {"value": "rdfs"}}})";
  EXPECT_TRUE(Says(SendAs("json", "PUT", kPath, R"({"id": "b"})"), 201));
  EXPECT_TRUE(Says(SendAs("json", "PUT", kPath, R"({"id": "b"})"), 409));
  EXPECT_TRUE(Says(SendAs("json", "POST", "/rest/repositories", with_rules), 409));
  EXPECT_TRUE(Says(SendAs("json", "PUT", kPath, with_rules), 409));
  EXPECT_FALSE(Says(bed_.Ask("GET", kPath), 200, "\"rdfs\""));
}

TEST_F(OtherClientsTest, MissingPathsOfFusekiNameTheirSubstitutes) {
  EXPECT_TRUE(Says(bed_.Ask("POST", "/$/backup/ds"), 404, "quadraft backup create"));
  EXPECT_TRUE(Says(bed_.Ask("GET", "/$/stats"), 404, "GET /metrics counts"));
}

class GraphDbLoginTest : public testing::Test {
 protected:
  http::Response LogIn(std::string_view user, std::string_view password) {
    return bed_.Ask({{"x-graphdb-password", std::string(password)}}, "POST",
                    StrCat("/rest/login/", user));
  }
  static http::Headers ProofIn(const http::Response& login) {
    return {{"authorization", std::string(http::Find(login.headers, "authorization"))}};
  }

  ComplianceBed bed_;
};

TEST_F(GraphDbLoginTest, SessionWorksOnEveryNodeUntilItIsEnded) {
  EXPECT_TRUE(Says(LogIn("root", "wrong"), 401));
  EXPECT_TRUE(Says(LogIn("root", ""), 400, "X-GraphDB-Password"));
  const http::Response login = LogIn("root", ComplianceBed::kPassword);
  EXPECT_TRUE(Says(login, 200, "ROLE_ADMIN"));
  EXPECT_EQ(http::Find(login.headers, "set-cookie"), "");
  const http::Headers proof = ProofIn(login);
  bed_.node = NodeId{2};
  EXPECT_EQ(bed_.Update(proof, InsertionOf(":a :p 1")), 200);
  EXPECT_TRUE(Says(bed_.Ask(proof, "GET", "/rest/security/authenticated-user"), 200, "\"root\""));
  http::Headers altered = proof;
  altered.front().second.insert(8, "AAAA");
  EXPECT_EQ(bed_.Graphs(altered), "401");
  EXPECT_TRUE(Says(bed_.Ask(proof, "POST", "/logout"), 204));
  EXPECT_TRUE(Says(bed_.Ask(proof, "GET", "/whoami"), 401, "log in again"));
}

TEST_F(GraphDbLoginTest, NewPasswordEndsTheSession) {
  bed_.Must("PUT", "/users/alice", R"({"role": "reader", "password": "the first password"})");
  const http::Response login = bed_.Ask(
      {}, "POST", "/rest/login", R"({"username": "alice", "password": "the first password"})");
  EXPECT_TRUE(Says(login, 200, R"(["ROLE_USER"])"));
  EXPECT_EQ(bed_.Graphs(ProofIn(login)), "urn:a urn:b");
  EXPECT_EQ(bed_.Update(ProofIn(login), "CLEAR ALL"), 403);
  bed_.Must("PUT", "/users/alice", R"({"password": "the second password"})");
  EXPECT_EQ(bed_.Graphs(ProofIn(login)), "401");
}

TEST_F(GraphDbLoginTest, LoginWithATokenEndsWithThatToken) {
  const std::string token = bed_.Must("PUT", "/tokens/ci", R"({"role": "reader"})")["token"];
  const http::Headers proof = ProofIn(LogIn("any", token));
  EXPECT_EQ(bed_.Graphs(proof), "urn:a urn:b");
  http::Headers patching = proof;
  patching.emplace_back("content-type", "application/rdf-patch");
  for (const char* method : {"POST", "PATCH"})
    EXPECT_TRUE(Says(bed_.Ask(patching, method, "/ds", "A <urn:a> <urn:p> 1 ."), 403, "'write'"));
  bed_.Must("DELETE", "/tokens/ci");
  EXPECT_EQ(bed_.Graphs(proof), "401");
}

}  // namespace
}  // namespace quadraft::node
