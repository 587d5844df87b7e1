// Logging in with a browser: the cluster is real, the identity provider is a small one of the
// test's own.
#include "node/auth/browser_login.h"

#include <gtest/gtest.h>

#include <map>
#include <nlohmann/json.hpp>
#include <utility>

#include "absl/strings/escaping.h"
#include "core/auth/encoding.h"
#include "core/auth/secrets.h"
#include "core/auth/testing/signing_key.h"
#include "net/http/percent.h"
#include "net/http/server.h"
#include "node/auth/cookies.h"
#include "node/testing/sim_cluster.h"

namespace quadraft::node {
namespace {

using nlohmann::json;

constexpr std::string_view kFirstToken = "qr_first-admin_0123";
constexpr std::string_view kIssuer = "http://idp", kClient = "the cluster", kSecret = "s:cret";

std::map<std::string, std::string> Fields(std::string_view form) {
  std::map<std::string, std::string> fields;
  const http::FormFields parsed = http::ParseForm(form).value();
  for (const auto& [name, value] : parsed) fields[name] = value;
  return fields;
}

// In production all nodes have one name, here the balancer is left out.
std::string PathOf(const std::string& url) { return http::ParseUrl(url)->path; }

// What the provider knows, and what it does wrong.
struct Provider {
  auth::SigningKey key{auth::KeyType::kEd25519, "k1"};
  std::map<std::string, std::map<std::string, std::string>> codes;  // What /login asked for.
  json wrong = json::object();  // Claims that it gives instead of the right ones.
  std::vector<std::string> groups = {"staff"};
  int redeemed = 0;

  // Somebody logs in there: the query with which his browser comes back.
  std::string LogIn(const std::string& location) {
    const size_t mark = location.find('?');
    EXPECT_EQ(location.substr(0, mark), "http://idp/authorize");
    auto asked = Fields(std::string_view(location).substr(mark + 1));
    EXPECT_EQ(asked["response_type"], "code");
    EXPECT_EQ(asked["client_id"], kClient);
    EXPECT_EQ(asked["scope"], "openid groups");
    EXPECT_EQ(asked["code_challenge_method"], "S256");
    EXPECT_EQ(PathOf(asked["redirect_uri"]), "/login/done");
    const std::string code = StrCat("code", codes.size()), state = asked["state"];
    codes[code] = std::move(asked);
    return StrCat("code=", code, "&state=", http::PercentEncode(state), "&iss=http%3A%2F%2Fidp");
  }

  http::Response Answer(const http::Request& request, WallTime now) {
    json page;
    if (request.path == "/.well-known/openid-configuration") {
      page = {{"issuer", kIssuer},
              {"authorization_endpoint", "http://idp/authorize"},
              {"token_endpoint", "http://idp/token"},
              {"jwks_uri", "http://idp/jwks"},
              {"scopes_supported", {"openid", "groups", "offline_access"}}};
    } else if (request.path == "/jwks") {
      return {.body = auth::KeySetOf({&key})};
    } else if (request.path == "/token") {
      return Redeem(request, now);
    }
    return {.status = page.is_null() ? 404 : 200, .body = page.dump()};
  }

  http::Response Redeem(const http::Request& request, WallTime now) {
    auto form = Fields(request.body);
    const auto asked = codes.find(form["code"]);
    const std::string challenge =
        auth::EncodeBase64Url(absl::HexStringToBytes(auth::Sha256Hex(form["code_verifier"])));
    const std::string client = absl::Base64Escape("the%20cluster:s%3Acret");
    if (http::Find(request.headers, "authorization") != StrCat("Basic ", client))
      return {.status = 401, .body = R"({"error":"invalid_client"})"};
    if (asked == codes.end() || asked->second["code_challenge"] != challenge ||
        PathOf(asked->second["redirect_uri"]) != PathOf(form["redirect_uri"]))
      return {.status = 400, .body = R"({"error":"invalid_grant"})"};
    const int64_t now_s = now.unix_us / 1'000'000;
    json claims = {{"iss", kIssuer},
                   {"aud", kClient},
                   {"sub", "alice"},
                   {"iat", now_s},
                   {"exp", now_s + 300},
                   {"groups", groups},
                   {"nonce", asked->second["nonce"]}};
    claims.update(wrong);
    codes.erase(asked);
    ++redeemed;
    const std::string token = key.Sign("EdDSA", R"({"alg":"EdDSA","kid":"k1"})", claims.dump());
    return {.body = json{{"id_token", token}, {"token_type", "Bearer"}}.dump()};
  }
};

struct ProviderProgram : sim::Program {
  ProviderProgram(Env& env, Provider& provider) : server(env, {}) {
    const Status started =
        server.Start("idp:80", [&](http::Request request, http::ResponseWriter writer) {
          writer.Respond(provider.Answer(request, env.clock().WallNow())).IgnoreError();
        });
    EXPECT_TRUE(started.ok()) << ToString(started);
  }
  http::HttpServer server;
};

class BrowserLoginTest : public testing::Test {
 protected:
  BrowserLoginTest()
      : cluster_(1, 3, {}, 0, [](NodeId, NodeOptions* options) {
          options->auth_required = true;
          options->logins.first_admin_token = kFirstToken;
          options->logins.issuer = {.issuer = std::string(kIssuer),
                                    .audiences = {"programs"},
                                    .client = std::string(kClient),
                                    .client_secret = std::string(kSecret)};
        }) {
    cluster_.world()
        .AddProcess(NodeId{500}, "idp",
                    [this](Env& env) { return std::make_unique<ProviderProgram>(env, provider_); })
        .Start();
    EXPECT_TRUE(cluster_.WaitForLeader());
    cluster_.world().RunFor(seconds(2));  // The first formats are agreed on.
  }

  // As the browser does it, with all cookies that it has.
  http::Response Call(std::string method, std::string path, NodeId node = NodeId{1},
                      http::Headers headers = {}, std::string body = {}) {
    const size_t mark = std::min(path.find('?'), path.size());
    http::Request request{.method = std::move(method),
                          .path = path.substr(0, mark),
                          .query = path.substr(std::min(mark + 1, path.size())),
                          .headers = std::move(headers),
                          .body = std::move(body)};
    std::string cookies;
    for (const auto& [name, value] : cookies_)
      StrAppend(&cookies, cookies.empty() ? "" : "; ", name, "=", value);
    if (!cookies.empty()) request.headers.emplace_back("cookie", cookies);
    http::Response response =
        cluster_.Call(node, std::move(request)).value_or(http::Response{.status = -1});
    for (const auto& [name, value] : response.headers) {
      if (name != "set-cookie") continue;
      EXPECT_NE(value.find("; HttpOnly; SameSite=Lax"), std::string::npos) << value;
      const size_t equals = value.find('='), end = value.find(';');
      cookies_[value.substr(0, equals)] = value.substr(equals + 1, end - equals - 1);
      if (value.find("; Max-Age=0;") != std::string::npos) cookies_.erase(value.substr(0, equals));
    }
    return response;
  }
  // Up to the way back: the path for Call.
  std::string Begin(std::string_view return_to = "/ui") {
    const http::Response sent =
        Call("GET", StrCat("/login?return_to=", http::PercentEncode(return_to)));
    EXPECT_EQ(sent.status, 303) << sent.body;
    return StrCat("/login/done?",
                  provider_.LogIn(std::string(http::Find(sent.headers, "location"))));
  }
  void LogIn() {
    const http::Response done = Call("GET", Begin("/ui?tab=1"), NodeId{2});
    EXPECT_EQ(done.status, 303) << done.body;
    EXPECT_EQ(http::Find(done.headers, "location"), "/ui?tab=1");
  }
  json WhoAmI(NodeId node = NodeId{1}) {
    return json::parse(Call("GET", "/whoami", node).body, nullptr, /*allow_exceptions=*/false);
  }
  http::Response Update(http::Headers headers, NodeId node = NodeId{1}) {
    headers.emplace_back("content-type", "application/sparql-update");
    return Call("POST", "/sparql", node, std::move(headers), "INSERT DATA { <urn:a> <urn:b> 1 }");
  }
  void MakeWriter(const std::string& record) {
    const http::Headers first = {{"authorization", StrCat("Bearer ", kFirstToken)}};
    EXPECT_EQ(Call("PUT", record, NodeId{1}, first, R"({"role":"writer"})").status, 201);
  }

  // Calls with a token of the provider for alice, with `more` claims.
  http::Response AsProgram(std::string path, const json& more = json::object(),
                           const std::string& key_id = "k1") {
    const int64_t now_s = cluster_.process(NodeId{1}).env()->clock().WallNow().unix_us / 1'000'000;
    json claims = {{"iss", kIssuer}, {"aud", "programs"}, {"sub", "alice"}, {"exp", now_s + 300}};
    claims.update(more);
    const std::string token =
        auth::SigningKey(auth::KeyType::kEd25519, key_id)
            .Sign("EdDSA", json{{"alg", "EdDSA"}, {"kid", key_id}}.dump(), claims.dump());
    return Call("GET", std::move(path), NodeId{1}, {{"authorization", "Bearer " + token}});
  }
  int AsFirstAdmin(std::string method, std::string path, std::string body) {
    return Call(std::move(method), std::move(path), NodeId{1},
                {{"authorization", StrCat("Bearer ", kFirstToken)}}, std::move(body))
        .status;
  }

  Provider provider_;
  SimCluster cluster_;
  std::map<std::string, std::string> cookies_;
};

TEST_F(BrowserLoginTest, ASessionIsGoodOnEveryNodeAndEnds) {
  LogIn();
  EXPECT_EQ(cookies_.size(), 1u) << "the login's own cookie is gone";
  for (const NodeId node : {NodeId{1}, NodeId{2}, NodeId{3}}) {
    const json me = WhoAmI(node);
    EXPECT_EQ(me["name"], "alice") << me;
    EXPECT_EQ(me["groups"], json({"staff"}));
  }
  const std::string csrf = WhoAmI()["csrf"];
  cluster_.process(NodeId{2}).SetWallOffset(BrowserLogin::kSessionAge);
  EXPECT_EQ(Call("GET", "/whoami", NodeId{2}).status, 401) << "it has ended by that node's clock";
  EXPECT_EQ(Call("POST", "/logout").status, 403);
  const auto cookies = std::exchange(cookies_, {});
  EXPECT_EQ(http::Find(Call("POST", "/logout").headers, "set-cookie"), "") << "from another site";
  cookies_ = cookies;
  EXPECT_EQ(Call("POST", "/logout", NodeId{3}, {{"quadraft-csrf", csrf}}).status, 204);
  EXPECT_TRUE(cookies_.empty());
  EXPECT_EQ(Call("GET", "/whoami").status, 401);
}

TEST_F(BrowserLoginTest, ChangesNeedWhatOtherSitesCannotKnow) {
  MakeWriter("/groups/staff");
  LogIn();
  const std::string csrf = WhoAmI()["csrf"];
  const http::Response refused = Update({});
  EXPECT_EQ(refused.status, 403);
  EXPECT_NE(refused.body.find("quadraft-csrf"), std::string::npos) << refused.body;
  EXPECT_FALSE(refused.body.contains("Ask an administrator")) << refused.body;
  EXPECT_EQ(Update({{"quadraft-csrf", csrf + "x"}}).status, 403);
  EXPECT_EQ(Update({{"quadraft-csrf", csrf}}, NodeId{2}).status, 200);
  // Another session has another one.
  cluster_.world().RunFor(seconds(1));
  LogIn();
  EXPECT_EQ(Update({{"quadraft-csrf", csrf}}).status, 403);
  // No site can make a browser send this header, and it goes before the cookie.
  EXPECT_EQ(Update({{"authorization", StrCat("Bearer ", kFirstToken)}}).status, 403)
      << "it may not write";
  EXPECT_EQ(Update({{"authorization", "Bearer qr_x_00"}}).status, 401);
}

TEST_F(BrowserLoginTest, RightsAreThoseOfNow) {
  LogIn();
  const std::string csrf = WhoAmI()["csrf"];
  const http::Headers headers = {{"quadraft-csrf", csrf}};
  EXPECT_NE(Update(headers).body.find("lacks the right"), std::string::npos);
  MakeWriter("/users/alice");
  EXPECT_EQ(Update(headers).status, 200);
}

TEST_F(BrowserLoginTest, ALoginCountsOnceInItsOwnBrowserAndForAWhile) {
  const std::string done = Begin();
  const auto cookies = cookies_;
  cookies_.clear();
  EXPECT_EQ(Call("GET", done).status, 400) << "another browser";
  cookies_ = cookies;
  EXPECT_EQ(Call("GET", StrCat(done.substr(0, done.find("state=")), "state=other")).status, 400);
  EXPECT_EQ(Call("GET", done).status, 400) << "it has ended with the failure";
  cookies_ = cookies;
  EXPECT_EQ(Call("GET", done).status, 303);
  EXPECT_EQ(Call("GET", done).status, 400) << "once more";
  cookies_ = cookies;
  EXPECT_EQ(Call("GET", done).status, 403) << "with the old cookie: the provider refuses the code";
  EXPECT_EQ(provider_.redeemed, 1);
  cookies_.clear();
  const std::string late = Begin();
  cluster_.world().RunFor(BrowserLogin::kLoginAge);
  EXPECT_EQ(Call("GET", late).status, 400);
}

TEST_F(BrowserLoginTest, WhatTheProviderSaysHasToFit) {
  for (const json& wrong : std::vector<json>{{{"nonce", "other"}},
                                             {{"nonce", nullptr}},
                                             {{"aud", "programs"}},
                                             {{"aud", {kClient, "x"}}, {"azp", "x"}},
                                             {{"iss", "http://other"}},
                                             {{"exp", 1}},
                                             {{"sub", ""}}}) {
    provider_.wrong = wrong;
    const http::Response refused = Call("GET", Begin());
    EXPECT_EQ(refused.status, 403) << wrong << refused.body;
    EXPECT_TRUE(cookies_.empty());
  }
  provider_.wrong = json::object();
  const std::string done = Begin();
  const std::string state = done.substr(done.find("&state="));
  const http::Response refused = Call("GET", StrCat("/login/done?error=access_denied<b>", state));
  EXPECT_EQ(refused.status, 403);
  EXPECT_NE(refused.body.find("access_deniedb"), std::string::npos) << refused.body;
  std::string other = Begin();
  other.replace(other.find("&iss="), std::string::npos, "&iss=http%3A%2F%2Fother");
  EXPECT_EQ(Call("GET", other).status, 403);
}

TEST_F(BrowserLoginTest, BrowsersAreSentBackToThisServerOnly) {
  for (const std::string_view path :
       {"http://evil/", "//evil/", "/\\evil/", "/\t/evil/", "evil", "/a\r\nb: c"})
    EXPECT_EQ(Call("GET", StrCat("/login?return_to=", http::PercentEncode(path))).status, 400)
        << path;
  const http::Response done = Call("GET", Begin(""));
  EXPECT_EQ(http::Find(done.headers, "location"), "/");
}

TEST_F(BrowserLoginTest, ChangedAndOtherCookiesAreNoSession) {
  Begin();
  const std::string login = cookies_.at("quadraft-login");
  LogIn();
  const std::string session = cookies_.at("quadraft-session");
  for (size_t i = 0; i < session.size(); i += 7) {
    cookies_["quadraft-session"][i] = session[i] == 'A' ? 'B' : 'A';
    EXPECT_EQ(Call("GET", "/whoami").status, 401) << i;
    cookies_["quadraft-session"] = session;
  }
  EXPECT_EQ(WhoAmI()["name"], "alice");
  cookies_["quadraft-session"] = login;
  EXPECT_EQ(Call("GET", "/whoami").status, 401);
}

TEST_F(BrowserLoginTest, ManyGroupsFitWhereOnlySomeHaveRights) {
  MakeWriter("/groups/staff");
  for (int i = 0; i < 400; ++i) provider_.groups.push_back(StrCat("a group with a long name ", i));
  LogIn();
  EXPECT_EQ(WhoAmI()["groups"], json({"staff"}));
  MakeWriter("/groups/a%20group%20with%20a%20long%20name%207");
  EXPECT_EQ(Call("GET", "/whoami").status, 401) << "a denial on that group would not hold";
  LogIn();
  EXPECT_EQ(WhoAmI()["groups"], json({"staff", "a group with a long name 7"}));
}

TEST_F(BrowserLoginTest, ProviderCannotLogInAUserWhoHasAPassword) {
  LogIn();
  EXPECT_EQ(AsProgram("/whoami").status, 200);
  ASSERT_EQ(AsFirstAdmin("PUT", "/users/alice", R"({"role":"admin","password":"correct horse"})"),
            201);
  EXPECT_EQ(Call("GET", "/users").status, 401) << "the session from before has ended";
  cookies_.clear();
  const http::Response program = AsProgram("/users");
  EXPECT_EQ(program.status, 401);
  EXPECT_PRED_FORMAT2(testing::IsSubstring, "alice has a password", program.body);
  const http::Response browser = Call("GET", Begin());
  EXPECT_EQ(browser.status, 403);
  EXPECT_PRED_FORMAT2(testing::IsSubstring, "alice has a password", browser.body);
  EXPECT_TRUE(cookies_.empty());
}

TEST_F(BrowserLoginTest, TokenWithGroupOverageIsRefusedWithTheReason) {
  for (const json& overage :
       {json{{"_claim_names", {{"groups", "src1"}}}}, json{{"hasgroups", true}}}) {
    const http::Response refused = AsProgram("/whoami", overage);
    EXPECT_EQ(refused.status, 401) << overage;
    EXPECT_PRED_FORMAT2(testing::IsSubstring, "left the user's groups", refused.body);
  }
  EXPECT_EQ(AsProgram("/whoami", {{"_claim_names", {{"address", "src1"}}}}).status, 200);
  provider_.wrong = {{"_claim_names", {{"groups", "src1"}}}};
  EXPECT_EQ(Call("GET", Begin()).status, 403);
  EXPECT_TRUE(cookies_.empty());
}

TEST_F(BrowserLoginTest, GroupsWithSlashesAndSpacesGetRolesAndDenials) {
  MakeWriter("/groups/Data%20Writers");
  ASSERT_EQ(AsFirstAdmin("PUT", "/groups/%2Fcontractors", "{}"), 201);
  ASSERT_EQ(AsFirstAdmin("POST", "/groups/%2Fcontractors/grants", "deny read default"), 200);
  ASSERT_EQ(AsFirstAdmin("PUT", "/users/alice", R"({"groups":["Data Writers"]})"), 201);
  EXPECT_EQ(AsFirstAdmin("PUT", "/users/a%2Fb", "{}"), 400);
  LogIn();
  const std::string csrf = WhoAmI()["csrf"];
  ASSERT_EQ(Update({{"quadraft-csrf", csrf}}).status, 200);
  EXPECT_PRED_FORMAT2(testing::IsSubstring, "urn:a", AsProgram("/store?default").body);
  const http::Response denied =
      AsProgram("/store?default", {{"groups", json::array({"/contractors"})}});
  EXPECT_EQ(denied.status, 200);
  EXPECT_PRED_FORMAT2(testing::IsNotSubstring, "urn:a", denied.body);
}

TEST_F(BrowserLoginTest, UnknownKeyIsUnavailableUntilTheKeysWereFetchedAgain) {
  const json none = json::object();
  ASSERT_EQ(AsProgram("/whoami").status, 200);
  provider_.key = auth::SigningKey(auth::KeyType::kEd25519, "k2");
  EXPECT_EQ(AsProgram("/whoami", none, "k2").status, 503);
  cluster_.world().RunFor(Issuer::kFetchPause);
  EXPECT_EQ(AsProgram("/whoami", none, "k2").status, 200);
  cluster_.world().RunFor(Issuer::kFetchPause);
  EXPECT_EQ(AsProgram("/whoami", none, "k1").status, 401);
  cluster_.process(NodeId{500}).Crash(sim::CrashKind::kKill);
  cluster_.world().RunFor(Issuer::kFetchPause);
  EXPECT_EQ(AsProgram("/whoami", none, "k3").status, 503);
  EXPECT_EQ(AsProgram("/whoami", none, "k2").status, 200);
}

TEST_F(BrowserLoginTest, WithoutTheProvider) {
  cluster_.process(NodeId{500}).Crash(sim::CrashKind::kKill);
  const http::Response refused = Call("GET", "/login");
  EXPECT_EQ(refused.status, 503) << refused.body;
  EXPECT_EQ(Call("GET", "/login/provider").status, 503);
}

TEST(CookiesTest, SealedTextsEnd) {
  const WallTime until{.unix_us = 1'000'000};
  const std::string sealed = SealText("key", "text", until);
  EXPECT_EQ(OpenText("key", sealed, WallTime{.unix_us = 999'999}), "text");
  EXPECT_EQ(OpenText("key", sealed, until), std::nullopt);
  EXPECT_EQ(OpenText("other key", sealed, WallTime()), std::nullopt);
  EXPECT_EQ(OpenText("", SealText("", "text", until), WallTime()), std::nullopt) << "no key yet";
  EXPECT_EQ(OpenText("key", "", WallTime()), std::nullopt);
}

TEST(CookiesTest, FoundByTheirWholeName) {
  const http::Request request{.headers = {{"cookie", "xa=1; a=2;b=3; empty="}}};
  EXPECT_EQ(FindCookie(request, "a"), "2");
  EXPECT_EQ(FindCookie(request, "b"), "3");
  EXPECT_EQ(FindCookie(request, "x"), "");
  EXPECT_EQ(SetCookie("a", "1", seconds(5), true).second,
            "a=1; Path=/; Max-Age=5; HttpOnly; SameSite=Lax; Secure");
}

}  // namespace
}  // namespace quadraft::node
