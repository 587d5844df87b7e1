// The rules of RDF4J's and Fuseki's paths where they meet forwarding, sessions, rights and
// upgrades.
#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <string>

#include "absl/strings/escaping.h"
#include "net/http/percent.h"
#include "node/http/prefixes.h"
#include "node/testing/sim_cluster.h"
#include "node/testing/variants.h"

namespace quadraft::node {
namespace {

constexpr std::string_view kStatementsPath = "/repositories/ds/statements";
constexpr std::string_view kUpdateMediaType = "application/sparql-update";
constexpr std::string_view kOrphans =
    "DELETE { GRAPH <e:notes> { ?s <e:note> ?n } } WHERE { GRAPH <e:notes> { ?s <e:note> ?n } "
    "FILTER NOT EXISTS { ?s a <e:Person> } }";
constexpr std::string_view kPeopleAndNotes =
    "INSERT DATA { GRAPH <e:people> { <e:a> a <e:Person> } "
    "GRAPH <e:notes> { <e:a> <e:note> 'used' . <e:gone> <e:note> 'orphan' } }";

class ForeignClusterTest : public testing::Test {
 protected:
  void Begin(SimCluster::Configure configure = {}) {
    cluster_ = std::make_unique<SimCluster>(1, 3, sim::WorldOptions{}, 0, std::move(configure));
    ASSERT_TRUE(cluster_->WaitForLeader());
    cluster_->world().RunFor(seconds(2));  // The first formats are agreed on.
    node_ = cluster_->follower();
  }

  // Requires logins, and leaves the test logged in as the admin.
  void BeginWithLogins() {
    Begin([](NodeId, NodeOptions* options) {
      options->auth_required = true;
      options->logins.first_admin_token = "qr_first-admin_0123";
    });
    headers_ = {{"authorization", "Bearer qr_first-admin_0123"}};
    AddUser("root", "admin");
    LogIn("root");
  }
  void AddUser(std::string_view name, std::string_view role) {
    const std::string body = StrCat(R"({"password":"correct horse","role":")", role, "\"}");
    ASSERT_EQ(Call("PUT", StrCat("/users/", name), "application/json", body).status, 201);
  }
  void Grant(std::string_view name, std::string_view grant) {
    const auto answer = Call("POST", StrCat("/users/", name, "/grants"), "text/plain", grant);
    ASSERT_LT(answer.status, 300) << answer.body;
  }
  void LogIn(std::string_view name) {
    headers_ = {{"authorization", "Basic " + absl::Base64Escape(StrCat(name, ":correct horse"))}};
  }

  http::Response Call(std::string method, std::string_view target, std::string_view type = "",
                      std::string_view body = "") {
    const size_t mark = std::min(target.find('?'), target.size());
    http::Request request;
    request.method = std::move(method);
    request.path = target.substr(0, mark);
    request.query = target.substr(std::min(mark + 1, target.size()));
    request.headers = headers_;
    request.headers.emplace_back("accept", "text/csv, application/n-quads");
    if (!type.empty()) request.headers.emplace_back("content-type", type);
    request.body = body;
    return cluster_->Call(node_, std::move(request)).value_or(http::Response{.status = -1});
  }

  // Returns "+inserted -deleted", or the status and the body of an error.
  std::string Update(std::string_view target, std::string_view text) {
    const http::Response answer = Call("POST", target, kUpdateMediaType, text);
    if (answer.status != 200) return StrCat(answer.status, " ", answer.body);
    const auto number = [&](std::string_view key) {
      return std::stoi(answer.body.substr(answer.body.find(key) + key.size()));
    };
    return StrCat("+", number("\"inserted\": "), " -", number("\"deleted\": "));
  }
  int SetPrefix(std::string_view prefix, std::string_view iri) {
    return Call("PUT", StrCat("/repositories/ds/namespaces/", prefix), "text/plain", iri).status;
  }
  std::string Prefixes() { return Call("GET", "/repositories/ds/namespaces").body; }

  std::unique_ptr<SimCluster> cluster_;
  NodeId node_;
  http::Headers headers_;
};

TEST_F(ForeignClusterTest, Rdf4jUpdatesSeeAllGraphsOnEveryNode) {
  Begin();
  for (const uint64_t id : {1, 2, 3}) {
    node_ = NodeId(id);
    ASSERT_EQ(Update("/update", kPeopleAndNotes), "+3 -0");
    EXPECT_EQ(Update("/update?dry-run=true", kOrphans), "+0 -2") << "the standard's default graph";
    EXPECT_EQ(Update(StrCat(kStatementsPath, "?dry-run=true"), kOrphans), "+0 -1");
    EXPECT_EQ(Update(kStatementsPath, kOrphans), "+0 -1");
    // With several shards, these two go to the leader of their subject's shard.
    EXPECT_EQ(Update(kStatementsPath, "DELETE DATA { <e:a> a <e:Person> }"), "+0 -1");
    EXPECT_EQ(Update(StrCat(kStatementsPath, "?$s=%3Ce:a%3E"), "DELETE WHERE { ?s ?p ?o }"),
              "+0 -1");
    ASSERT_EQ(Update("/update", kPeopleAndNotes), "+3 -0");
    EXPECT_EQ(Update(StrCat(kStatementsPath, "?$s=%3Ce:gone%3E"), "DELETE WHERE { ?s ?p ?o }"),
              "+0 -1");
    EXPECT_EQ(Update(kStatementsPath, "DELETE WHERE { ?s ?p ?o }"), "+0 -2");
  }
}

TEST_F(ForeignClusterTest, SessionsTellBindingsApart) {
  Begin();
  ASSERT_EQ(Update("/update", kPeopleAndNotes), "+3 -0");
  const std::string made = Call("POST", "/sessions").body;
  const size_t begin = made.find("\"session\": \"") + 12;
  headers_ = {{"quadraft-session", made.substr(begin, made.find('"', begin) - begin)},
              {"quadraft-sequence", "1"}};
  const std::string_view text = "DELETE WHERE { ?s ?p ?o }";
  EXPECT_EQ(Update(StrCat(kStatementsPath, "?$s=%3Ce:a%3E"), text), "+0 -2");
  EXPECT_EQ(Update(StrCat(kStatementsPath, "?$s=%3Ce:a%3E"), text), "+0 -2") << "a repetition";
  EXPECT_EQ(Update(StrCat(kStatementsPath, "?$s=%3Ce:gone%3E"), text).front(), '4');
  EXPECT_EQ(Call("GET", "/repositories/ds/size").body, "1");
}

TEST_F(ForeignClusterTest, DeleteFromEveryGraphRespectsRights) {
  BeginWithLogins();
  ASSERT_EQ(Update("/update", kPeopleAndNotes), "+3 -0");
  AddUser("blind", "writer");
  Grant("blind", "deny read graph e:people");
  AddUser("limited", "writer");
  Grant("limited", "deny delete graph e:people");
  LogIn("limited");
  EXPECT_EQ(Update(kStatementsPath, "DELETE WHERE { <e:a> ?p ?o }").substr(0, 3), "403");
  EXPECT_EQ(Update(kStatementsPath, "DELETE WHERE { ?s ?p ?o }").substr(0, 3), "403");
  LogIn("blind");
  EXPECT_EQ(Call("GET", "/ds?graph=union").body.find("Person"), std::string::npos);
  EXPECT_EQ(Call("POST", kStatementsPath, kUpdateMediaType, "DELETE WHERE { ?s ?p ?o }").status,
            200);
  LogIn("root");
  EXPECT_EQ(Call("GET", "/repositories/ds/contexts").body, "contextID\r\ne:people\r\n");
}

TEST_F_IN(kOneShardVariant, ForeignClusterTest, OlderLeaderRefusesOnlyUpdatesThatNeedTheDialect) {
  Begin([](NodeId, NodeOptions* options) {
    options->shards = 1;
    options->sessions.known = false;  // It then knows only the first RPC method for updates.
  });
  ASSERT_EQ(Update(kStatementsPath, kPeopleAndNotes), "+3 -0");
  const std::string refused = Update(kStatementsPath, kOrphans);
  EXPECT_EQ(refused.substr(0, 3), "501");
  EXPECT_NE(refused.find("upgrade it first"), std::string::npos) << refused;
  EXPECT_EQ(Update(kStatementsPath, "DELETE WHERE { GRAPH <e:notes> { ?s ?p ?o } }"), "+0 -2");
}

TEST_F(ForeignClusterTest, UnionInUpdatesChoosesAndDryRunsWarn) {
  Begin();
  ASSERT_EQ(Update("/update", kPeopleAndNotes), "+3 -0");
  const auto warns = [this](std::string_view path, std::string_view text) {
    return Call("POST", StrCat(path, "?dry-run=true"), kUpdateMediaType, text)
               .body.find("\"warning\": ") != std::string::npos;
  };
  EXPECT_FALSE(warns("/update", kOrphans));
  ASSERT_EQ(Call("PUT", "/settings/union-default-graph", "text/plain", "true").status, 200);
  EXPECT_TRUE(warns("/update", kOrphans));
  EXPECT_FALSE(warns(kStatementsPath, kOrphans));
  EXPECT_FALSE(warns("/update", "DELETE WHERE { GRAPH ?g { ?s ?p ?o } }"));
  EXPECT_FALSE(warns("/update", kPeopleAndNotes));
  EXPECT_EQ(Update("/update?dry-run=true", kOrphans), "+0 -2");
  ASSERT_EQ(Call("PUT", "/settings/union-in-updates", "text/plain", "true").status, 200);
  EXPECT_FALSE(warns("/update", kOrphans));
  EXPECT_EQ(Update("/update", kOrphans), "+0 -1");
  EXPECT_EQ(Update("/update", "DELETE WHERE { ?s ?p ?o }"), "+0 -0") << "only the default graph";
}

TEST_F(ForeignClusterTest, PrefixesAreReplicatedAndChecked) {
  Begin();
  EXPECT_EQ(SetPrefix("ex", "http://example/\n"), 204);
  EXPECT_EQ(SetPrefix("", "e:empty"), 204);
  EXPECT_EQ(SetPrefix("%C3%A9_1.x", "e:accent"), 204);
  for (const char* prefix : {"1x", "a:", "a.", "a%20b", "%FF", "%zz"}) {
    EXPECT_EQ(SetPrefix(prefix, "e:x"), 400) << prefix;
  }
  for (const std::string& iri : {std::string(), std::string("e:a b"), std::string("e:\xff"),
                                 "e:" + std::string(kNamespaceBytesMax, 'x')}) {
    EXPECT_EQ(SetPrefix("ex", iri), 400) << iri;
  }
  for (const uint64_t id : {1, 2, 3}) {
    node_ = NodeId(id);
    EXPECT_EQ(Prefixes(),
              "prefix,namespace\r\n,e:empty\r\nex,http://example/\r\n\u00e9_1.x,e:accent\r\n");
  }
  const auto dry_run = cluster_->Call(
      node_, {.method = "DELETE", .path = "/repositories/ds/namespaces", .query = "dry-run=true"});
  ASSERT_TRUE(dry_run.ok());
  EXPECT_EQ(dry_run->status, 400);
  EXPECT_EQ(Call("GET", "/repositories/ds/namespaces/ex").body, "http://example/");
  EXPECT_EQ(Call("DELETE", "/repositories/ds/namespaces/").status, 204);
  EXPECT_EQ(Call("GET", "/repositories/ds/namespaces/").status, 404);
  EXPECT_EQ(Call("GET", "/repositories/ds/namespaces/ex").status, 200);
  EXPECT_EQ(Call("DELETE", "/repositories/ds/namespaces").status, 204);
  EXPECT_EQ(Prefixes(), "prefix,namespace\r\n");
}

TEST_F(ForeignClusterTest, PrefixesNeedRightsOnAllGraphs) {
  BeginWithLogins();
  ASSERT_EQ(SetPrefix("ex", "e:one"), 204);
  AddUser("reader", "reader");
  AddUser("narrow", "reader");
  Grant("narrow", "allow insert,delete graph e:own");
  LogIn("reader");
  EXPECT_EQ(SetPrefix("new", "e:two"), 403);
  LogIn("narrow");
  EXPECT_EQ(SetPrefix("ex", "e:one"), 204) << "it changes nothing";
  EXPECT_EQ(SetPrefix("ex", "e:two"), 403);
  EXPECT_EQ(Call("DELETE", "/repositories/ds/namespaces").status, 403);
  EXPECT_EQ(Prefixes(), "prefix,namespace\r\nex,e:one\r\n");
}

TEST_F(ForeignClusterTest, JsonThatLosesTriplesChangesNothing) {
  Begin();
  ASSERT_EQ(Update("/update", kPeopleAndNotes), "+3 -0");
  for (const char* json :
       {R"({"id": "e:a", "name": "x"})", R"([{"@id": "e:a", "@type": "e:T", "name": "x"}])",
        "[1, 2]", R"([{"@id": "e:a", "e:p": 1}, {"@id": "e:a b", "e:p": 1}])"}) {
    for (const char* method : {"PUT", "POST"}) {
      const http::Response answer = Call(method, "/store?graph=e:notes", "application/json", json);
      EXPECT_EQ(answer.status, 400) << json;
      EXPECT_NE(answer.body.find("left out"), std::string::npos) << answer.body;
    }
  }
  EXPECT_EQ(Call("GET", "/repositories/ds/size").body, "3");
  for (const char* json : {R"({"@id": "e:a", "e:p": 1, "comment": "x"})", "{}", "[]",
                           R"({"@context": {"p": "e:p"}, "@graph": []})"}) {
    EXPECT_EQ(Call("PUT", "/store?graph=e:notes", "application/json", json).status, 204) << json;
  }
}

TEST_F(ForeignClusterTest, PostAnswers201WhenItCreatesTheGraph) {
  Begin();
  const auto post = [this](uint64_t node, std::string_view target, std::string_view body) {
    node_ = NodeId(node);
    return Call("POST", target, "text/turtle", body).status;
  };
  EXPECT_EQ(post(1, "/store?graph=e:g", ""), 204);
  EXPECT_EQ(post(1, "/store?graph=e:g", "<e:a> <e:p> 1 ."), 201);
  EXPECT_EQ(post(2, "/store?graph=e:g", "<e:b> <e:p> 2 ."), 204);
  EXPECT_EQ(Call("DELETE", "/store?graph=e:g").status, 204);
  EXPECT_EQ(post(3, "/ds/data?graph=e:g", "<e:a> <e:p> 1 ."), 201);
  EXPECT_EQ(post(1, "/store?default", "<e:a> <e:p> 1 ."), 204);
  EXPECT_EQ(post(1, StrCat(kStatementsPath, "?context=%3Ce:h%3E"), "<e:a> <e:p> 1 ."), 204);
}

TEST_F(ForeignClusterTest, SpecialGraphNamesInBodiesAndParameters) {
  Begin();
  const std::string nil = "<http://rdf4j.org/schema/rdf4j#nil>";
  const std::string context = StrCat(kStatementsPath, "?context=", http::PercentEncode(nil));
  const std::string_view quads = "application/n-quads";
  EXPECT_EQ(Call("POST", kStatementsPath, quads, "<e:a> <e:p> <e:1> " + nil + " .").status, 204);
  EXPECT_EQ(Call("POST", context, quads, "<e:a> <e:p> <e:2> .").status, 204);
  EXPECT_EQ(Call("POST", "/ds", quads, "<e:a> <e:p> <e:3> <urn:x-arq:DefaultGraph> .").status, 204);
  EXPECT_EQ(Call("POST", "/ds?graph=default", quads, "<e:a> <e:p> <e:4> .").status, 204);
  EXPECT_EQ(Call("GET", "/repositories/ds/size?context=null").body, "4");
  EXPECT_EQ(Call("GET", "/ds?graph=union").body, "");
  for (const char* method : {"PUT", "POST", "DELETE"}) {
    EXPECT_EQ(Call(method, "/ds?graph=union", quads, "").status, 400) << method;
  }
  EXPECT_EQ(Call("DELETE", context).status, 200);
  EXPECT_EQ(Call("GET", "/repositories/ds/size").body, "0");
}

TEST_F(ForeignClusterTest, PreserveNodeIdKeepsOnlyLabelledBlankNodes) {
  Begin();
  const std::string keeping = StrCat(kStatementsPath, "?preserveNodeId=true");
  for (int i = 0; i < 2; ++i) {
    EXPECT_EQ(Call("POST", keeping, "text/turtle", "_:b <e:p> 1 . [] <e:p> 2 .").status, 204);
  }
  EXPECT_EQ(Call("GET", "/repositories/ds/size").body, "3");
  EXPECT_EQ(Call("POST", kStatementsPath, "text/turtle", "_:b <e:p> 1 .").status, 204);
  EXPECT_EQ(Call("GET", "/repositories/ds/size").body, "4");
}

}  // namespace
}  // namespace quadraft::node
