// What people who log in with a password meet in a browser: sessions, one-time codes, and how much
// their role lets them take.
#include <gtest/gtest.h>

#include <map>
#include <nlohmann/json.hpp>
#include <utility>

#include "absl/strings/escaping.h"
#include "core/auth/encoding.h"
#include "core/auth/totp.h"
#include "node/auth/browser_login.h"
#include "node/base/small_json.h"
#include "node/testing/sim_cluster.h"

namespace quadraft::node {
namespace {

using nlohmann::json;

constexpr std::string_view kFirstToken = "qr_first-admin_0123", kPassword = "correct horse";
constexpr NodeId kOne{1}, kTwo{2};

class PasswordLoginTest : public testing::Test {
 protected:
  PasswordLoginTest()
      : cluster_(1, 3, {}, 0, [](NodeId, NodeOptions* options) {
          options->auth_required = true;
          options->logins.first_admin_token = kFirstToken;
        }) {
    EXPECT_TRUE(cluster_.WaitForLeader());
    cluster_.world().RunFor(seconds(2));  // The first formats are agreed on.
    const http::Headers first = {{"authorization", StrCat("Bearer ", kFirstToken)}};
    EXPECT_EQ(Call("PUT", "/users/root", first, Account("admin")).status, 201);
    EXPECT_EQ(Call("PUT", "/users/rita", Root(), Account("reader")).status, 201);
  }

  static std::string Account(std::string_view role) {
    return json{{"role", role}, {"password", kPassword}}.dump();
  }
  static http::Headers Basic(std::string_view name) {
    return {{"authorization", StrCat("Basic ", absl::Base64Escape(StrCat(name, ":", kPassword)))}};
  }
  static http::Headers Root() { return Basic("root"); }

  // As a browser does it: with its cookie unless the request has headers of its own.
  http::Response Call(std::string method, std::string path, http::Headers headers = {},
                      std::string body = {}, NodeId node = kOne) {
    const size_t mark = std::min(path.find('?'), path.size());
    http::Request request{.method = std::move(method),
                          .path = path.substr(0, mark),
                          .query = path.substr(std::min(mark + 1, path.size())),
                          .headers = std::move(headers),
                          .body = std::move(body)};
    if (!cookie_.empty()) request.headers.emplace_back("cookie", cookie_);
    http::Response response =
        cluster_.Call(node, std::move(request)).value_or(http::Response{.status = -1});
    const std::string_view set = http::Find(response.headers, "set-cookie");
    if (!set.empty()) cookie_ = set.substr(0, set.find(';'));
    return response;
  }
  http::Response SendLogin(const json& said) {
    return Call("POST", "/login", {{"content-type", "application/json"}}, said.dump());
  }
  http::Response LogIn(std::string_view user, std::string_view code = "") {
    return SendLogin(json{{"user", user}, {"password", kPassword}, {"code", code}});
  }
  // A change from a page of the console.
  http::Response Change(std::string method, std::string path, std::string body = {}) {
    const json me = json::parse(Call("GET", "/whoami").body, nullptr, /*allow_exceptions=*/false);
    return Call(std::move(method), std::move(path),
                {{std::string(kCsrfHeader), me.value("csrf", "")}}, std::move(body));
  }
  // What the app on the phone shows.
  std::string CodeNow() {
    return auth::TotpCode(secret_,
                          auth::TotpStepAt(cluster_.process(kOne).env()->clock().WallNow()));
  }
  void TakeCodes() {
    const json offered = json::parse(Change("POST", "/whoami/code").body);
    secret_ = auth::DecodeBase32(offered["secret"].get<std::string>()).value();
    EXPECT_EQ(offered["uri"].get<std::string>().find("otpauth://totp/QuadRaft:rita?secret="), 0u);
    const json wrong = {{"secret", offered["secret"]}, {"code", "12345"}};
    EXPECT_EQ(Change("POST", "/whoami/code", wrong.dump()).status, 400);
    const json shown = {{"secret", offered["secret"]}, {"code", CodeNow()}};
    const http::Response taken = Change("POST", "/whoami/code", shown.dump());
    EXPECT_EQ(taken.status, 204) << taken.body;
  }
  void NextCode() { cluster_.world().RunFor(seconds(auth::kTotpStepS)); }

  SimCluster cluster_;
  std::string cookie_, secret_;
};

TEST_F(PasswordLoginTest, ASessionIsGoodOnEveryNodeUntilThePasswordChanges) {
  EXPECT_EQ(SendLogin(json{{"user", "rita"}, {"password", "wrong horse"}}).status, 401);
  EXPECT_EQ(cookie_, "");
  const http::Response form = Call("POST", "/login", {{"content-type", "text/plain"}},
                                   json{{"user", "rita"}, {"password", kPassword}}.dump());
  EXPECT_EQ(form.status, 400) << "another site's page could send this";
  const http::Response done = LogIn("rita");
  ASSERT_EQ(done.status, 204) << done.body;
  const http::Response me = Call("GET", "/whoami", {}, "", kTwo);
  EXPECT_EQ(json::parse(me.body)["name"], "rita");
  const std::string elsewhere = cookie_;
  EXPECT_EQ(Change("PUT", "/whoami", R"({"password":"another horse"})").status, 400);
  EXPECT_EQ(Change("PUT", "/whoami", R"({"password":"another horse","old":"wrong"})").status, 403)
      << "somebody at a browser that stands open";
  const http::Response changed =
      Change("PUT", "/whoami", json{{"password", "another horse"}, {"old", kPassword}}.dump());
  EXPECT_EQ(changed.status, 204) << changed.body;
  EXPECT_EQ(Call("GET", "/whoami").status, 200) << "whoever changed it stays";
  cookie_ = elsewhere;
  EXPECT_EQ(Call("GET", "/whoami").status, 401) << "and everybody else with the old one is out";
}

TEST_F(PasswordLoginTest, LongAndDeepBodiesAreRefused) {
  const std::string deep(30'000, '['), long_name(kSmallJsonBytesMax, 'a');
  ASSERT_EQ(LogIn("rita").status, 204);
  for (const std::string& body :
       {StrCat(R"({"old":")", kPassword, R"(","x":)", deep, std::string(deep.size(), ']'), "}"),
        json{{"old", kPassword}, {"password", long_name}}.dump()}) {
    EXPECT_EQ(Change("PUT", "/whoami", body).status, 400);
    EXPECT_EQ(Change("POST", "/whoami/code", body.substr(0, body.size() - 1)).status, 400);
  }
  EXPECT_EQ(SendLogin(json{{"user", long_name}, {"password", kPassword}}).status, 400);
}

TEST_F(PasswordLoginTest, OneTimeCodesAreAskedForAndGoodOnce) {
  ASSERT_EQ(LogIn("rita").status, 204);
  TakeCodes();
  EXPECT_EQ(Call("GET", "/whoami").status, 200);
  EXPECT_EQ(Change("POST", "/whoami/code",
                   json{{"secret", auth::EncodeBase32(secret_)}, {"code", CodeNow()}}.dump())
                .status,
            412)
      << "there are some";
  cookie_.clear();
  const http::Response asked = LogIn("rita");
  EXPECT_EQ(asked.status, 401);
  EXPECT_EQ(json::parse(asked.body)["code"], true);
  EXPECT_EQ(LogIn("rita", CodeNow()).status, 401) << "it was used to begin with codes";
  NextCode();
  const std::string code = CodeNow();
  EXPECT_EQ(LogIn("rita", code).status, 204);
  cookie_.clear();
  EXPECT_EQ(LogIn("rita", code).status, 401) << "somebody who looked over her shoulder";
  const http::Response program = Call("GET", "/status", Basic("rita"));
  EXPECT_EQ(program.status, 401) << "a password alone is not enough";
  EXPECT_NE(program.body.find("token"), std::string::npos) << program.body;
}

TEST_F(PasswordLoginTest, CodesCannotBeGuessedAndEnd) {
  ASSERT_EQ(LogIn("rita").status, 204);
  TakeCodes();
  const std::string session = std::exchange(cookie_, "");
  NextCode();
  int tries = 0;
  while (LogIn("rita", StrCat("00000", tries % 10)).status == 401 && tries < 30) ++tries;
  EXPECT_LT(tries, 10) << "whoever guesses has to wait";
  cluster_.world().RunFor(std::chrono::minutes(30));
  cookie_ = session;
  EXPECT_EQ(Change("DELETE", "/whoami/code?code=000000").status, 401);
  cluster_.world().RunFor(std::chrono::minutes(2));
  EXPECT_EQ(Change("DELETE", StrCat("/whoami/code?code=", CodeNow())).status, 204);
  cookie_.clear();
  EXPECT_EQ(LogIn("rita").status, 204);
  TakeCodes();
  EXPECT_EQ(Call("PUT", "/users/rita", Root(), R"({"code":false})").status, 200);
  cookie_.clear();
  EXPECT_EQ(LogIn("rita").status, 204) << "an admin has helped her, who lost her phone";
}

TEST_F(PasswordLoginTest, RolesLimitWhatQueriesTake) {
  const std::string path = "/roles/reader";
  const auto rows = [&](http::Headers headers) {
    headers.emplace_back("accept", "text/csv");
    return Call("GET", "/sparql?query=SELECT%20*%20{%20VALUES%20?x%20{%201%202%203%204%20}%20}",
                std::move(headers));
  };
  EXPECT_EQ(Call("PUT", path, Basic("rita"), R"({"rows":9})").status, 403);
  EXPECT_EQ(Call("PUT", path, Root(), R"({"row":3})").status, 400);
  EXPECT_EQ(rows(Basic("rita")).status, 200);
  const http::Response set = Call("PUT", path, Root(), R"({"rows":3,"seconds":20})");
  ASSERT_EQ(set.status, 200) << set.body;
  EXPECT_EQ(json::parse(Call("PUT", path, Root(), R"({"queries":2})").body),
            (json{{"queries", 2}, {"rows", 3}, {"seconds", 20}}));
  const http::Response refused = rows(Basic("rita"));
  EXPECT_NE(refused.status, 200) << refused.body;
  EXPECT_NE(refused.body.find("the roles of rita"), std::string::npos) << refused.body;
  EXPECT_EQ(rows(Root()).status, 200) << "another role";
  EXPECT_EQ(Call("PUT", path, Root(), R"({"rows":0})").status, 200);
  EXPECT_EQ(rows(Basic("rita")).status, 200);
  EXPECT_EQ(Call("DELETE", path, Root()).status, 200);
  for (const json& role : json::parse(Call("GET", "/roles", Basic("rita")).body))
    EXPECT_EQ(role["limits"], json::object());
}

TEST_F(PasswordLoginTest, MemoryLimitOfRoleIsNotBlamedOnTheNode) {
  ASSERT_EQ(Call("PUT", "/roles/reader", Root(), R"({"memory_mb":1})").status, 200);
  // Each step doubles the text, which ends with 10 MB.
  std::string query = "SELECT (STRLEN(?v20) AS ?n) { BIND('0123456789' AS ?v0)";
  for (int i = 0; i < 20; ++i)
    StrAppend(&query, " BIND(CONCAT(?v", i, ", ?v", i, ") AS ?v", i + 1, ")");
  http::Headers headers = Basic("rita");
  headers.emplace_back("content-type", "application/sparql-query");
  const http::Response refused = Call("POST", "/sparql", headers, query + " }");
  EXPECT_EQ(refused.status, 422) << refused.body;
  EXPECT_TRUE(refused.body.contains("(memory_mb of the user's roles)")) << refused.body;
  EXPECT_FALSE(refused.body.contains("--query-memory-mb")) << refused.body;
}

}  // namespace
}  // namespace quadraft::node
