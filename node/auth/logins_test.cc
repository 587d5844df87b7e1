// Who may do what: every path, method, role and way of logging in.
#include "node/auth/logins.h"

#include <gtest/gtest.h>

#include <map>
#include <nlohmann/json.hpp>
#include <set>

#include "absl/strings/escaping.h"
#include "core/auth/roles.h"
#include "core/auth/secrets.h"
#include "node/auth/witness_logins.h"
#include "node/http/paths.h"
#include "node/testing/sim_cluster.h"
#include "node/testing/variants.h"
#include "node/testing/web_receiver.h"

namespace quadraft::node {
namespace {

constexpr std::string_view kFirstToken = "qr_first-admin_0123";
constexpr std::string_view kPassword = "correct horse";

std::string Basic(std::string_view name, std::string_view password) {
  return StrCat("Basic ", absl::Base64Escape(StrCat(name, ":", password)));
}

class LoginsTest : public testing::Test {
 protected:
  explicit LoginsTest(int witness = 0, NodeId open = {})
      : cluster_(1, 3, {}, 0, [witness, open](NodeId id, NodeOptions* options) {
          options->auth_required = id != open;
          options->logins.first_admin_token = kFirstToken;
          options->slow_query = Duration(0);
          options->remote.service_allow = {"http://receiver/sparql"};
          if (witness == 0) return;
          options->replica.founding_witness = NodeId(static_cast<uint64_t>(witness));
          options->witness = id == options->replica.founding_witness;
        }) {
    EXPECT_TRUE(cluster_.WaitForLeader());
    cluster_.world().RunFor(seconds(2));  // The first formats are agreed on.
  }

  http::Response Call(std::string method, std::string path, std::string_view authorization,
                      std::string body = {}, NodeId node = NodeId{1}) {
    const size_t mark = std::min(path.find('?'), path.size());
    http::Request request{.method = std::move(method),
                          .path = path.substr(0, mark),
                          .query = path.substr(std::min(mark + 1, path.size())),
                          .body = std::move(body)};
    if (!authorization.empty()) request.headers = {{"authorization", std::string(authorization)}};
    return cluster_.Call(node, std::move(request)).value_or(http::Response{.status = -1});
  }
  http::Response Update(std::string_view text, std::string_view authorization,
                        NodeId node = NodeId{1}) {
    http::Request request = SimCluster::UpdateRequest(std::string(text));
    request.headers.emplace_back("authorization", authorization);
    return cluster_.Call(node, std::move(request)).value_or(http::Response{.status = -1});
  }
  std::string Select(std::string_view text, std::string_view authorization,
                     NodeId node = NodeId{1}) {
    http::Request request = SimCluster::QueryRequest(std::string(text), "", "text/csv");
    request.headers.emplace_back("authorization", authorization);
    return cluster_.Call(node, std::move(request)).value_or(http::Response{.status = -1}).body;
  }
  // By the first admin's token for the first one, who makes the others.
  void AddUser(std::string_view name, std::string_view role) {
    const std::string by = has_admin_ ? Basic("root", kPassword) : StrCat("Bearer ", kFirstToken);
    const auto made = Call("PUT", StrCat("/users/", name), by,
                           StrCat(R"({"role":")", role, R"(","password":")", kPassword, "\"}"));
    EXPECT_EQ(made.status, 201) << made.body;
    has_admin_ = true;
  }
  std::string Token(std::string_view name, std::string_view body) {
    const auto made =
        Call("PUT", StrCat("/tokens/", name), Basic("root", kPassword), std::string(body));
    EXPECT_EQ(made.status, 201) << made.body;
    const size_t from = made.body.find(auth::kTokenPrefix);
    return made.body.substr(from, made.body.find('"', from) - from);
  }

  SimCluster cluster_;
  bool has_admin_ = false;
};

// What the role has, said once more: not the code that is tested.
bool Expected(std::string_view role, auth::Right right) {
  static const std::map<std::string_view, std::set<auth::Right>> kHas = {
      {"none", {auth::kSee}},
      {"reader", {auth::kSee, auth::kReadData, auth::kReadOrWrite}},
      {"writer", {auth::kSee, auth::kReadData, auth::kWriteData, auth::kReadOrWrite}},
      {"operator", {auth::kSee, auth::kOperate}},
      {"admin",
       {auth::kSee, auth::kReadData, auth::kWriteData, auth::kReadOrWrite, auth::kOperate,
        auth::kAdmin}}};
  return right == auth::kOpen || kHas.at(role).contains(right);
}

TEST_F(LoginsTest, EveryPathMethodRoleAndWayOfLoggingIn) {
  AddUser("root", "admin");
  struct Login {
    std::string role, authorization;
  };
  std::vector<Login> logins;
  for (const auth::Role& role : auth::Roles()) {
    const std::string name = StrCat("a-", role.name),
                      role_json = StrCat(R"({"role":")", role.name, "\"}");
    AddUser(name, role.name);
    logins.push_back({std::string(role.name), Basic(name, kPassword)});
    const std::string token = Token(name, role_json);
    logins.push_back({std::string(role.name), StrCat("Bearer ", token)});
    logins.push_back({std::string(role.name), Basic("whoever", token)});
    const std::string limited =
        Token(StrCat("of-", name), StrCat(R"({"user":"root","role":")", role.name, "\"}"));
    logins.push_back({std::string(role.name), StrCat("bearer ", limited)});
  }
  size_t open = 0, refused = 0;
  for (const Path& path : Paths()) {
    std::string at(path.pattern);
    if (at.ends_with("...")) at.replace(at.size() - 3, 3, "x");
    if (at.starts_with("/repositories/ID") || at == "/rest/repositories/ID/size")
      at.replace(at.find("ID"), 2, "ds");
    if (at.ends_with("/namespace/NAME/sparql")) at.replace(at.find("NAME"), 4, "ds");
    for (const std::string method : {"GET", "POST", "PUT", "DELETE"}) {
      if (!Takes(path, method)) continue;
      // These would change what the rest of the test relies on, or never end.
      if (at == "/backup/log" || (at == "/drain" && method == "POST")) continue;
      const auth::Right right = RightFor(path, method);
      const std::string what = StrCat(method, " ", at);
      const http::Response nobody = Call(method, at, "");
      EXPECT_EQ(nobody.status == 401, right != auth::kOpen) << what << ": " << nobody.status;
      open += right == auth::kOpen;
      EXPECT_EQ(Call(method, at, "Bearer qr_a-admin_00").status == 401, right != auth::kOpen)
          << what;
      for (const Login& login : logins) {
        if (Expected(login.role, right)) {
          // Nobody may do it by accident: the handlers refuse what these empty requests ask for.
          // A grant must be well-formed before the handler can judge it.
          const bool grants = at.ends_with("/grants"), revokes = grants && method == "DELETE";
          const http::Response answer =
              Call(method, revokes ? at + "?grant=allow+read+dataset" : at, login.authorization,
                   grants && !revokes ? "allow read dataset" : "");
          bool allowed = !path.further.AppliesTo(method);
          for (const auth::Right one :
               {auth::kReadData, auth::kWriteData, auth::kOperate, auth::kAdmin})
            allowed = allowed || ((path.further.one_of & one) != 0 && Expected(login.role, one));
          EXPECT_NE(answer.status, 401) << what << " as " << login.role;
          EXPECT_EQ(answer.status != 403, allowed)
              << what << " as " << login.role << ": " << answer.body;
          continue;
        }
        const http::Response answer = Call(method, at, login.authorization);
        EXPECT_EQ(answer.status, 403) << what << " as " << login.role << ": " << answer.body;
        EXPECT_NE(answer.body.find(StrCat("'", auth::NameOf(right), "'")), std::string::npos)
            << answer.body;
        ++refused;
      }
    }
  }
  EXPECT_EQ(open, 15u) << "the probes, the ping, the greeting, the console, and logging in and out";
  EXPECT_GT(refused, 300u);
}

TEST_F(LoginsTest, TheFirstAdminIsMadeOnceAndStays) {
  EXPECT_EQ(Call("GET", "/status", StrCat("Bearer ", kFirstToken)).status, 200);
  EXPECT_EQ(Select("SELECT * { ?s ?p ?o }", StrCat("Bearer ", kFirstToken)).find("403"), 0u);
  EXPECT_EQ(
      Call("PUT", "/users/root", StrCat("Bearer ", kFirstToken), R"({"role":"admin"})").status, 400)
      << "nobody could log in any more";
  AddUser("root", "admin");
  EXPECT_EQ(Call("GET", "/users", StrCat("Bearer ", kFirstToken)).status, 401);
  EXPECT_EQ(Call("GET", "/users", StrCat("Bearer ", kFirstToken), "", NodeId{2}).status, 401);
  const std::string root = Basic("root", kPassword);
  EXPECT_EQ(Call("DELETE", "/users/root", root).status, 412);
  EXPECT_EQ(Call("PUT", "/users/root", root, R"({"role":"reader"})").status, 412);
  AddUser("second", "admin");
  EXPECT_EQ(Call("DELETE", "/users/root", root).status, 204);
  EXPECT_EQ(Call("GET", "/users", root).status, 401);
  EXPECT_EQ(Call("GET", "/users", Basic("second", kPassword), "", NodeId{3}).status, 200);
}

TEST_F(LoginsTest, UpdatesCarryTheirPrincipalToTheLeader) {
  AddUser("root", "admin");
  AddUser("wendy", "writer");
  AddUser("rita", "reader");
  const NodeId follower = cluster_.follower();
  EXPECT_EQ(Update("INSERT DATA { <urn:a> <urn:b> 1 }", Basic("wendy", kPassword), follower).status,
            200);
  EXPECT_EQ(Update("INSERT DATA { <urn:a> <urn:b> 2 }", Basic("rita", kPassword), follower).status,
            403);
  EXPECT_EQ(Select("SELECT ?o { ?s ?p ?o }", Basic("rita", kPassword), follower), "o\r\n1\r\n");
  // Whoever loses the right has lost it everywhere once the change is answered.
  EXPECT_EQ(
      Call("PUT", "/users/rita", Basic("root", kPassword), R"({"role":"none"})", follower).status,
      200);
  for (const NodeId node : {NodeId{1}, NodeId{2}, NodeId{3}})
    EXPECT_EQ(Select("SELECT ?o { ?s ?p ?o }", Basic("rita", kPassword), node).find("403"), 0u);
}

TEST_F(LoginsTest, GrantsOnGraphs) {
  AddUser("root", "admin");
  AddUser("ann", "none");
  const std::string root = Basic("root", kPassword), ann = Basic("ann", kPassword);
  ASSERT_EQ(Update("INSERT DATA { GRAPH <urn:open> { <urn:s> <urn:p> 1 } GRAPH <urn:pay> { <urn:s> "
                   "<urn:p> 2 } }",
                   root)
                .status,
            200);
  EXPECT_EQ(Select("SELECT ?o { GRAPH ?g { ?s ?p ?o } }", ann).find("403"), 0u);
  ASSERT_EQ(Call("POST", "/users/ann/grants", root, "allow read dataset").status, 200);
  ASSERT_EQ(Call("POST", "/users/ann/grants", root, "deny read graph urn:pay").status, 200);
  EXPECT_EQ(Call("POST", "/users/ann/grants", root, "deny read graph <urn:pay>").status, 400)
      << "no graph has such a name";
  ASSERT_EQ(Call("POST", "/users/ann/grants", root, "allow manage graph urn:mine").status, 200);
  EXPECT_EQ(Select("SELECT ?o { GRAPH ?g { ?s ?p ?o } }", ann), "o\r\n1\r\n");
  EXPECT_EQ(Select("SELECT (COUNT(*) AS ?n) { GRAPH ?g { ?s ?p ?o } }", ann), "n\r\n1\r\n");
  EXPECT_EQ(Call("GET", "/store?graph=urn:pay", ann).status, 404);
  EXPECT_EQ(Update("INSERT { GRAPH <urn:mine> { ?s ?p ?o } } WHERE { GRAPH ?g { ?s ?p ?o } }", ann)
                .status,
            200);
  EXPECT_EQ(Select("SELECT ?o { GRAPH <urn:mine> { ?s ?p ?o } }", root), "o\r\n1\r\n");
  const http::Response refused =
      Update("INSERT DATA { GRAPH <urn:open> { <urn:s> <urn:p> 3 } }", ann);
  EXPECT_EQ(refused.status, 403);
  EXPECT_NE(refused.body.find("insert in <urn:open>"), std::string::npos) << refused.body;
  EXPECT_EQ(Update("CLEAR ALL", ann).status, 403);
  EXPECT_EQ(Update("CLEAR GRAPH <urn:mine>", ann).status, 200);
  const std::string text = "SELECT%20*%20{%20GRAPH%20%3Curn:pay%3E%20{%20?s%20?p%20?o%20}%20}";
  const std::string why = Call("GET", StrCat("/users/ann/check?text=", text), root).body;
  const std::string_view denied = "\"no\", \"because\": \"deny read graph urn:pay (user ann)\"";
  EXPECT_NE(why.find(denied), std::string::npos) << why;
  const std::string clear = Call("GET", "/users/ann/check?text=CLEAR%20ALL", root).body;
  EXPECT_NE(clear.find("in some graphs"), std::string::npos) << clear;
  EXPECT_EQ(Call("GET", "/users/ann/check?text=nonsense", root).status, 400);
  // Whoever manages a graph shares it, and no other.
  AddUser("bob", "none");
  EXPECT_EQ(Call("POST", "/users/bob/grants", ann, "allow read graph urn:mine").status, 200);
  EXPECT_EQ(Call("POST", "/users/bob/grants", ann, "allow read graph urn:open").status, 403);
  EXPECT_EQ(Call("DELETE", "/users/ann/grants?grant=deny%20read%20graph%20urn:pay", root).status,
            200);
  EXPECT_EQ(Call("GET", "/store?graph=urn:pay", ann).status, 200);
}

TEST_F(LoginsTest, WrongPasswordsHaveToWaitAndTokensEnd) {
  AddUser("root", "admin");
  const std::string root = Basic("root", kPassword);
  EXPECT_EQ(Call("GET", "/status", root).status, 200);
  int wrong = 0;
  while (Call("GET", "/status", Basic("root", StrCat("wrong ", wrong))).status == 401 && wrong < 20)
    ++wrong;
  EXPECT_EQ(wrong, Logins::kFreeFailures + 1);
  EXPECT_PRED_FORMAT2(testing::IsSubstring,
                      StrCat("quadraft_logins_refused_total ", wrong + 1, "\n"),
                      Call("GET", "/metrics", root).body);
  EXPECT_EQ(Call("GET", "/status", root).status, 200) << "who is known by now has not to wait";
  cluster_.world().RunFor(seconds(2));
  EXPECT_EQ(Call("GET", "/status", Basic("root", "wrong again")).status, 401);
  const std::string token = StrCat("Bearer ", Token("ci", R"({"role":"reader","days":1})"));
  EXPECT_EQ(Call("GET", "/status", token).status, 200);
  EXPECT_EQ(Call("PUT", "/tokens/ci", root, R"({"role":"admin"})").status, 409);
  EXPECT_EQ(Call("DELETE", "/tokens/ci", root).status, 204);
  EXPECT_EQ(Call("GET", "/status", token).status, 401);
}

class WitnessLoginsTest : public LoginsTest {
 protected:
  WitnessLoginsTest() : LoginsTest(/*witness=*/3) {}
};

TEST_F_IN(kClassicVariants, WitnessLoginsTest, AWitnessAsksWhoLeads) {
  AddUser("root", "admin");
  AddUser("rita", "reader");
  const NodeId witness{3};
  const std::string rita = Basic("rita", kPassword);
  EXPECT_EQ(Call("GET", "/metrics", rita, "", witness).status, 200);
  EXPECT_EQ(Call("GET", "/metrics", "", "", witness).status, 401);
  EXPECT_EQ(Call("GET", "/livez", "", "", witness).status, 200);
  EXPECT_EQ(Call("GET", "/queries", rita, "", witness).status, 403);
  EXPECT_EQ(Call("GET", "/queries", Basic("root", kPassword), "", witness).status, 200);
  EXPECT_EQ(Call("GET", "/queries/shapes", Basic("root", kPassword), "", witness).status, 503);
  EXPECT_EQ(Call("GET", "/store?default", rita, "", witness).status, 503);
  EXPECT_NE(Call("GET", "/cluster", rita, "", witness).body.find("\"digest\""), std::string::npos);
  ASSERT_EQ(Call("POST", "/users/rita/grants", Basic("root", kPassword), "deny read graph urn:pay")
                .status,
            200);
  const http::Response restricted = Call("GET", "/cluster", rita, "", witness);
  EXPECT_EQ(restricted.status, 200);
  EXPECT_EQ(restricted.body.find("\"digest\""), std::string::npos);
  // A while without a leader does not blind whoever watches it.
  cluster_.process(NodeId{1}).Crash(sim::CrashKind::kKill);
  cluster_.process(NodeId{2}).Crash(sim::CrashKind::kKill);
  EXPECT_EQ(Call("GET", "/metrics", rita, "", witness).status, 200);
  EXPECT_EQ(Call("GET", "/members", rita, "", witness).status, 200);
  cluster_.world().RunFor(WitnessLogins::kKnownFor);
  EXPECT_EQ(Call("GET", "/metrics", rita, "", witness).status, 503);
}

TEST_F_IN(kClassicVariants, WitnessLoginsTest, AWitnessRefusesToDescribeAccounts) {
  AddUser("root", "admin");
  const NodeId witness{3};
  const std::string root = Basic("root", kPassword);
  for (const std::string path :
       {"/whoami", "/users", "/groups", "/tokens", "/roles", "/users/root/check?text=ASK%7B%7D"}) {
    const http::Response refused = Call("GET", path, root, "", witness);
    EXPECT_EQ(refused.status, 503) << path;
    EXPECT_TRUE(refused.body.contains("Send the request to another node.")) << refused.body;
    EXPECT_EQ(Call("GET", path, root).status, 200) << path;
  }
  EXPECT_EQ(Call("GET", "/whoami", "", "", witness).status, 401);
}

TEST_IN(kClassicVariants, OpenWitnessTest, SaysThatNoLoginIsRequired) {
  SimCluster cluster(1, 3, {}, 0, [](NodeId id, NodeOptions* options) {
    options->replica.founding_witness = NodeId{3};
    options->witness = id == NodeId{3};
  });
  ASSERT_TRUE(cluster.WaitForLeader());
  const auto me = cluster.Call(NodeId{3}, {.method = "GET", .path = "/whoami"});
  ASSERT_TRUE(me.ok());
  EXPECT_EQ(me->status, 200);
  EXPECT_TRUE(me->body.contains(R"("name":"")")) << me->body;
}

TEST(LoginsLaterTest, NobodyIsLockedOut) {
  SimCluster cluster(1, 3);
  ASSERT_TRUE(cluster.WaitForLeader());
  cluster.world().RunFor(seconds(2));
  const auto put = [&](std::string path, std::string body) {
    return cluster
        .Call(NodeId{1}, {.method = "PUT", .path = std::move(path), .body = std::move(body)})
        .value_or(http::Response{.status = -1});
  };
  EXPECT_EQ(put("/settings/auth", "required").status, 412);
  EXPECT_EQ(put("/users/root", R"({"role":"admin","password":"correct horse"})").status, 201);
  EXPECT_EQ(put("/settings/auth", "required").status, 200);
  cluster.world().RunFor(seconds(1));
  for (const NodeId node : {NodeId{1}, NodeId{2}, NodeId{3}})
    EXPECT_EQ(cluster.Call(node, {.method = "GET", .path = "/status"})->status, 401);
  EXPECT_EQ(cluster.Update(NodeId{2}, "CLEAR ALL")->status, 401);
}

// What a node has not heard of yet is neither good for somebody who lost it, nor bad for somebody
// who was given it.
TEST_F(LoginsTest, ANodeThatIsBehindAsksBeforeItJudges) {
  AddUser("root", "admin");
  AddUser("ann", "writer");
  const std::string lost = Token("lost", R"({"user":"ann","role":"writer"})");
  ASSERT_EQ(Update("INSERT DATA { <urn:a> <urn:b> 1 }", StrCat("Bearer ", lost)).status, 200);
  const NodeId behind = cluster_.leader() == NodeId{2} ? NodeId{3} : NodeId{2};
  cluster_.world().RunFor(seconds(1));
  cluster_.Isolate(behind);
  ASSERT_EQ(Call("DELETE", "/tokens/lost", Basic("root", kPassword)).status, 204);
  const std::string given = Token("given", R"({"user":"ann","role":"writer"})");
  std::map<std::string, int> answers;
  for (const std::string& token : {lost, given}) {
    for (const bool reads : {true, false}) {
      http::Request request =
          reads ? SimCluster::QueryRequest("SELECT ?o { ?s ?p ?o }", "", "text/csv")
                : SimCluster::UpdateRequest(
                      StrCat("INSERT DATA { <urn:a> <urn:b> ", token == lost ? 3 : 2, " }"));
      request.headers.emplace_back("authorization", StrCat("Bearer ", token));
      const std::string what =
          StrCat(token == lost ? "lost" : "given", reads ? " reads" : " writes");
      cluster_.Send(behind, std::move(request),
                    [&answers, what](StatusOr<http::Response> response) {
                      answers[what] = response.ok() ? response->status : -1;
                    });
    }
  }
  cluster_.world().RunFor(milliseconds(100));
  cluster_.Reconnect(behind);
  cluster_.world().RunFor(seconds(10));
  EXPECT_EQ(answers["lost reads"], 403);
  EXPECT_EQ(answers["given reads"], 200);
  EXPECT_EQ(answers["given writes"], 200);
  EXPECT_TRUE(answers["lost writes"] == 403 || answers["lost writes"] == 504) << "not known";
  EXPECT_EQ(Select("SELECT ?o { ?s ?p ?o } ORDER BY ?o", Basic("root", kPassword)),
            "o\r\n1\r\n2\r\n");
}

TEST_F(LoginsTest, RightsAreTakenBackWhileANodeIsDown) {
  AddUser("root", "admin");
  AddUser("ann", "writer");
  const NodeId down = cluster_.follower();
  cluster_.process(down).Crash(sim::CrashKind::kKill);
  // The next leader has never heard of that node.
  for (const NodeId id : {NodeId{1}, NodeId{2}, NodeId{3}}) {
    if (id == down) continue;
    cluster_.process(id).Crash(sim::CrashKind::kKill);
    cluster_.process(id).Start();
  }
  ASSERT_TRUE(cluster_.WaitForLeader());
  const NodeId up = *cluster_.leader();
  const std::string root = Basic("root", kPassword);
  EXPECT_EQ(Call("PUT", "/users/ann", root, R"({"role":"none"})", up).status, 200);
  EXPECT_EQ(Select("SELECT ?o { ?s ?p ?o }", Basic("ann", kPassword), up).find("403"), 0u);
}

class OneNodeIsOpenTest : public LoginsTest {
 protected:
  OneNodeIsOpenTest() : LoginsTest(0, kOpen) {}
  static constexpr NodeId kOpen{3};
};

TEST_F(OneNodeIsOpenTest, WhatItPassesOnForNobodyIsNotDone) {
  ASSERT_NE(cluster_.leader(), kOpen);
  AddUser("root", "admin");
  http::Request update = SimCluster::UpdateRequest("INSERT DATA { <urn:a> <urn:b> 1 }");
  const auto refused = cluster_.Call(kOpen, std::move(update));
  ASSERT_TRUE(refused.ok());
  EXPECT_EQ(refused->status, 403);
  EXPECT_NE(refused->body.find("did not identify its user"), std::string::npos) << refused->body;
  EXPECT_EQ(Select("SELECT ?o { ?s ?p ?o }", Basic("root", kPassword)), "o\r\n");
}

TEST_F(LoginsTest, WhatIsSecretIsNotShown) {
  AddUser("root", "admin");
  Token("ci", R"({"role":"reader"})");
  for (const std::string path : {"/users", "/tokens", "/whoami", "/settings"}) {
    const std::string body = Call("GET", path, Basic("root", kPassword)).body;
    EXPECT_EQ(body.find("argon2"), std::string::npos) << path;
    // The description of a setting names the hash partitioner.
    EXPECT_EQ(body.find(path == "/settings" ? "hash\"" : "hash"), std::string::npos) << path;
  }
  EXPECT_EQ(Call("PUT", "/users/x", Basic("root", kPassword), R"({"password":"short"})").status,
            400);
  EXPECT_EQ(Call("PUT", "/users/x", Basic("root", kPassword), R"({"rolle":"admin"})").status, 400);
  EXPECT_EQ(
      Call("PUT", "/whoami", Basic("root", kPassword), R"({"password":"another horse"})").status,
      204);
  EXPECT_EQ(Call("GET", "/whoami", Basic("root", kPassword)).status, 401);
  EXPECT_EQ(Call("GET", "/whoami", Basic("root", "another horse")).status, 200);
}

// Wendy may write to every graph, and read all but <urn:pay>.
class HiddenCountsTest : public LoginsTest {
 protected:
  HiddenCountsTest() {
    AddUser("root", "admin");
    AddUser("wendy", "writer");
    EXPECT_EQ(Call("POST", "/users/wendy/grants", root_, "deny read graph urn:pay").status, 200);
    cluster_.world().RunFor(seconds(1));
  }

  // Returns all of the answer to Wendy that could depend on the data.
  std::string Told(http::Request request) {
    request.headers.emplace_back("authorization", wendy_);
    const http::Response answer = cluster_.Call(cluster_.follower(), std::move(request)).value();
    auto body = nlohmann::json::parse(answer.body, nullptr, /*allow_exceptions=*/false);
    if (body.is_object()) body.erase("log_index");
    return StrCat(answer.status, " ", body.is_object() ? body.dump() : "",
                  http::Find(answer.headers, "quadraft-inserted"));
  }
  static http::Request Store(std::string method, std::string query, std::string body) {
    const char* const type = query.empty() ? "application/n-quads" : "application/n-triples";
    return {.method = std::move(method),
            .path = "/store",
            .query = std::move(query),
            .headers = {{"content-type", type}},
            .body = std::move(body)};
  }

  const std::string root_ = Basic("root", kPassword), wendy_ = Basic("wendy", kPassword);
};

TEST_F(HiddenCountsTest, AnswersAreEqualWhetherOrNotTheHiddenQuadExists) {
  const std::string quad = "GRAPH <urn:pay> { <urn:s> <urn:p> <urn:o> }",
                    triple = "<urn:s> <urn:p> <urn:o>";
  const auto update = [](const auto&... pieces) {
    return SimCluster::UpdateRequest(StrCat(pieces...));
  };
  http::Request dry_run = update("INSERT DATA { ", quad, " }");
  dry_run.query = "dry-run=true";
  const std::vector<std::pair<http::Request, std::string>> cases = {
      {update("INSERT DATA { ", quad, " }"), "200 {}"},
      {update("DELETE DATA { ", quad, " }"), "200 {}"},
      {update("INSERT DATA { <urn:a> <urn:p> 1 . <urn:b> <urn:p> 1 . <urn:c> <urn:p> 1 . ", quad,
              " }"),
       "200 {}"},
      {update("WITH <urn:pay> DELETE { ", triple, " } WHERE {}"), "200 {}"},
      {update("INSERT { GRAPH ?g { ", triple, " } } WHERE { BIND(<urn:pay> AS ?g) }"), "200 {}"},
      {update("ADD SILENT DEFAULT TO <urn:pay>"), "200 {}"},
      {update("CLEAR SILENT GRAPH <urn:pay>"), "200 {}"},
      {dry_run, "200 {}"},
      {Store("POST", "", triple + " <urn:pay> ."), "204 "},
      {Store("PUT", "graph=urn:pay", triple + " ."), "403 "},
      {Store("DELETE", "graph=urn:pay", ""), "404 "}};
  for (const auto& [request, expected] : cases) {
    for (const std::string before : {"INSERT", "DELETE"}) {
      ASSERT_EQ(Update(StrCat(before, " DATA { ", quad, " }"), root_).status, 200);
      EXPECT_EQ(Told(request), expected)
          << request.method << " " << request.body << " after " << before;
    }
  }
}

TEST_F(HiddenCountsTest, RepeatedAnswerOfASessionHasNoCounts) {
  const auto session = nlohmann::json::parse(Call("POST", "/sessions", wendy_).body);
  http::Request request =
      SimCluster::UpdateRequest("INSERT DATA { GRAPH <urn:pay> { <urn:s> <urn:p> 1 } }");
  request.headers.emplace_back("quadraft-session", session["session"].get<std::string>());
  request.headers.emplace_back("quadraft-sequence", "1");
  EXPECT_EQ(Told(request), "200 {}");
  EXPECT_EQ(Told(request), "200 {}");
  EXPECT_EQ(Select("SELECT ?o { GRAPH ?g { ?s ?p ?o } }", root_), "o\r\n1\r\n");
}

TEST_F(HiddenCountsTest, UpdatesOfReadableGraphsKeepTheirCounts) {
  EXPECT_EQ(Told(SimCluster::UpdateRequest("INSERT DATA { <urn:s> <urn:p> 1 }")),
            R"(200 {"deleted":0,"inserted":1}1)");
  EXPECT_EQ(Told(Store("PUT", "graph=urn:open", "<urn:s> <urn:p> <urn:o> .")), "201 1");
  ASSERT_EQ(Call("POST", "/users/wendy/grants", root_, "deny insert,delete graph urn:pay").status,
            200);
  cluster_.world().RunFor(seconds(1));
  EXPECT_EQ(Told(SimCluster::UpdateRequest("DELETE WHERE { GRAPH ?g { ?s ?p ?o } }")),
            R"(200 {"deleted":1,"inserted":0}0)");
}

TEST_F(HiddenCountsTest, OperatorSeesNoCountsOfSlowOrRunningQueries) {
  AddUser("otto", "operator");
  const std::string otto = Basic("otto", kPassword);
  ASSERT_EQ(Update("INSERT { <urn:s> <urn:p> 1, 2 } WHERE {}", root_).status, 200);
  Select("SELECT * { ?s ?p ?o }", root_);
  const auto check = [&](const std::string& path, NodeId node, std::vector<std::string> names) {
    const std::string all = Call("GET", path, root_, "", node).body,
                      some = Call("GET", path, otto, "", node).body;
    EXPECT_PRED_FORMAT2(testing::IsSubstring, "SELECT", some);
    for (const std::string& name : names) {
      EXPECT_PRED_FORMAT2(testing::IsSubstring, name, all);
      EXPECT_PRED_FORMAT2(testing::IsNotSubstring, name, some);
    }
  };
  check("/queries/slow", NodeId{1}, {"rows", "memory_bytes", "spilled_bytes", "plan"});
  check("/queries/shapes", NodeId{2}, {"rows", "bytes"});
  EXPECT_EQ(Call("GET", "/queries/shapes?sort=moved", otto).status, 403);
  EXPECT_EQ(Call("GET", "/queries/shapes?sort=moved", root_).status, 200);
  // The query waits for a server that does not answer.
  const WebReceiver silent(cluster_.world());
  cluster_.world().RunFor(seconds(1));
  cluster_.process(WebReceiver::kId).Pause();
  http::Request query = SimCluster::QueryRequest(
      "SELECT * { SERVICE <http://receiver/sparql> { ?s ?p ?o } }", "", "text/csv");
  query.headers.emplace_back("authorization", root_);
  cluster_.Send(NodeId{1}, std::move(query), [](const auto&) {});
  cluster_.world().RunFor(milliseconds(200));
  check("/queries", NodeId{1}, {"rows", "memory_bytes", "spilled_bytes"});
}

}  // namespace
}  // namespace quadraft::node
