// The simulator has no TLS, so tools/e2e/auth_proxy_test.sh covers the way through a node.
#include "node/auth/external_proxy.h"

#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "node/auth/external_names.h"
#include "node/base/errors.h"

namespace quadraft::node {
namespace {

ProxyLoginOptions Gateway() {
  return {.names = {"gateway.example.org"}, .user_header = "x-user", .groups_header = "x-groups"};
}

http::Request FromGateway(http::Headers headers, std::string method = "GET") {
  return {.method = std::move(method),
          .headers = std::move(headers),
          .certificate_names = {"gateway", "gateway.example.org"}};
}

TEST(ProxyLoginTest, HeaderCountsOnlyFromTheNamedCertificate) {
  http::Request request = FromGateway({{"x-user", "alice"}, {"x-groups", "staff, Data Readers,"}});
  ASSERT_TRUE(ProxyNamesUser(Gateway(), request));
  const auth::Principal alice = {.name = "alice",
                                 .groups = {"staff", "Data Readers"},
                                 .proof = "proxy",
                                 .login = "gateway.example.org"};
  EXPECT_EQ(UserOfProxy(Gateway(), request).value(), alice);
  EXPECT_FALSE(ProxyNamesUser({}, request));
  for (const std::vector<std::string>& names :
       {std::vector<std::string>(), {"gateway"}, {"*.example.org"}, {""}}) {
    request.certificate_names = names;
    EXPECT_FALSE(ProxyNamesUser(Gateway(), request));
  }
  EXPECT_FALSE(ProxyNamesUser(Gateway(), FromGateway({{"x-user", ""}})));
}

TEST(ProxyLoginTest, GroupsNeedAConfiguredHeader) {
  ProxyLoginOptions options = Gateway();
  options.groups_header.clear();
  const http::Request request = FromGateway({{"x-user", "alice"}, {"x-groups", "admins"}});
  EXPECT_TRUE(UserOfProxy(options, request).value().groups.empty());
}

TEST(ProxyLoginTest, UnusableNamesAreRefused) {
  std::string many = "g";
  for (size_t i = 0; i < kExternalGroupsMax; ++i) many += ",g";
  const std::pair<std::string, std::string> bad[] = {
      {"root, alice", ""},     {"a\tb", ""},   {"\xff", ""}, {std::string(257, 'a'), ""},
      {"alice", "staff,\xff"}, {"alice", many}};
  for (const auto& [user, groups] : bad) {
    const auto by = UserOfProxy(Gateway(), FromGateway({{"x-user", user}, {"x-groups", groups}}));
    EXPECT_TRUE(absl::IsUnauthenticated(by.status())) << user << " " << groups.size();
  }
}

TEST(ProxyLoginTest, PagesOfOtherOriginsChangeNothingWithTheBrowsersLogin) {
  const auto allows = [](const char* method, const char* site, http::Headers headers = {}) {
    headers.insert(headers.end(), {{"x-user", "alice"}, {"sec-fetch-site", site}});
    return UserOfProxy(Gateway(), FromGateway(std::move(headers), method)).ok();
  };
  EXPECT_TRUE(allows("POST", "same-origin"));
  EXPECT_TRUE(allows("GET", "cross-site"));
  EXPECT_FALSE(allows("POST", "cross-site"));
  EXPECT_FALSE(allows("POST", "same-site", {{"authorization", "Basic YTpi"}}));
  EXPECT_TRUE(allows("POST", "cross-site", {{"authorization", "Bearer x"}}));
  EXPECT_TRUE(allows("POST", "cross-site", {{"x-requested-with", "fetch"}}));
  const auto forged = FromGateway({{"x-user", "alice"}, {"sec-fetch-site", "cross-site"}}, "POST");
  const std::string body = ErrorResponse(UserOfProxy(Gateway(), forged).status(), "").body;
  EXPECT_TRUE(body.contains("X-Requested-With") && !body.contains("Ask an administrator")) << body;
}

TEST(ProxyLoginTest, LeaderJudgesPackedCredentialsAsTheWitnessWould) {
  for (const char* site : {"same-origin", "cross-site"}) {
    const http::Request request = FromGateway(
        {{"x-user", "alice"}, {"x-groups", "staff"}, {"sec-fetch-site", site}, {"cookie", "c"}},
        "POST");
    const std::string packed = PackCredentials(Gateway(), request);
    http::Request passed = FromGateway({}, "");
    ASSERT_TRUE(UnpackCredentials(packed, &passed));
    EXPECT_EQ(UserOfProxy(Gateway(), passed), UserOfProxy(Gateway(), request));
    EXPECT_EQ(http::Find(passed.headers, "cookie"), "");
    EXPECT_FALSE(UnpackCredentials(packed.substr(0, packed.size() - 1), &passed));
  }
  // Older leaders must still understand every other login.
  EXPECT_EQ(PackCredentials(Gateway(), FromGateway({{"authorization", "Bearer x"}})), "Bearer x");
}

}  // namespace
}  // namespace quadraft::node
