#include "node/http/console.h"

#include <gtest/gtest.h>

namespace quadraft::node {
namespace {

class ConsoleTest : public testing::Test {
 protected:
  http::Response Get(std::string path, http::Headers headers = {}) const {
    return ConsolePage(
        files_, {.method = "GET", .path = std::move(path), .headers = std::move(headers)}, "abc");
  }

  // "let x = 1;" as gzip.
  static constexpr char kScript[] =
      "\037\213\010\000\000\000\000\000\002\003\313\111\055\121\250\120\260\125\060"
      "\264\006\000\067\306\350\262\012\000\000\000";
  const std::string script_ = std::string(kScript, sizeof(kScript) - 1);
  const std::vector<ConsoleFile> files_ = {
      {"index.html", "text/html; charset=utf-8", "<meta content=\"NONCE\">"},
      {"main-1.js", "text/javascript", script_}};
};

TEST_F(ConsoleTest, ItsFirstPageMayUseOnlyWhatComesWithIt) {
  const http::Response page = Get("/console/");
  EXPECT_EQ(page.status, 200);
  EXPECT_EQ(page.body, "<meta content=\"abc\">");
  const std::string_view policy = http::Find(page.headers, "content-security-policy");
  EXPECT_EQ(policy.find("default-src 'none'"), 0u) << policy;
  EXPECT_NE(policy.find("'nonce-abc'"), std::string_view::npos) << policy;
  EXPECT_EQ(http::Find(page.headers, "cache-control"), "no-store") << "or updates are not seen";
}

TEST_F(ConsoleTest, ItsPartsAreKeptAndCompressedForThoseWhoCanReadThat) {
  const http::Response packed = Get("/console/main-1.js", {{"accept-encoding", "br, gzip"}});
  EXPECT_EQ(packed.body, script_);
  EXPECT_EQ(http::Find(packed.headers, "content-encoding"), "gzip");
  const http::Response plain = Get("/console/main-1.js");
  EXPECT_EQ(plain.body, "let x = 1;");
  EXPECT_EQ(http::Find(plain.headers, "content-encoding"), "");
  EXPECT_NE(http::Find(plain.headers, "cache-control").find("immutable"), std::string_view::npos);
}

TEST_F(ConsoleTest, OtherPathsSayWhatToDo) {
  EXPECT_EQ(http::Find(Get("/console").headers, "location"), "/console/");
  EXPECT_EQ(Get("/console/main-0.js").status, 404);
  const http::Response none = ConsolePage({}, {.method = "GET", .path = "/console/"}, "abc");
  EXPECT_EQ(none.status, 404);
  EXPECT_NE(none.body.find("tools/setup"), std::string::npos) << none.body;
}

}  // namespace
}  // namespace quadraft::node
