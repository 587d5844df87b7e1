#include "node/http/paths.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <fstream>
#include <set>
#include <sstream>

#include "node/http/cors.h"
#include "node/http/openapi.h"
#include "node/testing/sim_cluster.h"

namespace quadraft::node {
namespace {

std::string PatternOf(std::string_view path) {
  const FoundPath found = FindPath(path);
  return found.path == nullptr ? "" : std::string(found.path->pattern);
}

TEST(PathsTest, EachIsFoundOnce) {
  std::set<std::string_view> patterns;
  for (const Path& path : Paths()) {
    EXPECT_TRUE(patterns.insert(path.pattern).second) << path.pattern;
    EXPECT_EQ(PatternOf(path.pattern), path.pattern);
    EXPECT_FALSE(path.says.empty());
    for (const openapi::Operation& operation : openapi::OperationsOf(path))
      EXPECT_TRUE(operation.function != nullptr || path.handle != nullptr);
  }
}

TEST(PathsTest, ARowMayBeWrittenAsInTheRelease) {
  const Path row{.pattern = "/notes",
                 .methods = "GET, PUT",
                 .reads = auth::kSee,
                 .writes = auth::kAdmin,
                 .handle = [](Handlers&, http::Request, http::ResponseWriter) {},
                 .says = "Keeps notes.",
                 .operations = {openapi::OnGet("Lists them.")}};
  EXPECT_EQ(AllowOf(row), "GET, HEAD, PUT, OPTIONS");
}

TEST(PathsTest, PatternsAndNeedlessEscapes) {
  EXPECT_EQ(PatternOf("/%73parql"), "/sparql");
  EXPECT_EQ(PatternOf("/%2Fsparql"), "") << "a slash in escapes parts nothing";
  EXPECT_EQ(PatternOf("/sparql/"), "");
  EXPECT_EQ(PatternOf("/store/"), "");
  EXPECT_EQ(PatternOf("/sessions/"), "");
  EXPECT_EQ(PatternOf("/sessions/1/2"), "");
  EXPECT_EQ(PatternOf("/livezz"), "");
  EXPECT_EQ(PatternOf(""), "");
  EXPECT_EQ(FindPath("/stor%65/%61/b").plain, "/store/%61/b")
      << "the name of a graph stays as it was written";
  EXPECT_EQ(FindPath("/%72epositories/%64s/size").plain, "/repositories/%64s/size");
}

TEST(PathsTest, Methods) {
  const Path& store = *FindPath("/store").path;
  EXPECT_EQ(AllowOf(store), "GET, HEAD, PUT, POST, PATCH, DELETE, OPTIONS");
  EXPECT_TRUE(Takes(store, "HEAD"));
  EXPECT_FALSE(Takes(*FindPath("/sparql").path, "PATCH"));
  EXPECT_FALSE(Takes(store, "GET, PUT"));
  EXPECT_FALSE(Takes(*FindPath("/sessions").path, "HEAD"));
}

TEST(PathsTest, EveryMethodIsDescribed) {
  const auto is_sentence = [](std::string_view text) {
    return text.ends_with('.') && text.front() >= 'A' && text.front() <= 'Z';
  };
  for (const Path& path : Paths()) {
    EXPECT_TRUE(is_sentence(path.says)) << path.pattern;
    std::string methods;
    for (const openapi::Operation& operation : openapi::OperationsOf(path)) {
      StrAppend(&methods, methods.empty() ? "" : ", ", operation.method);
      EXPECT_TRUE(is_sentence(openapi::SummaryOf(path, operation))) << path.pattern;
      EXPECT_FALSE(operation.responses.empty()) << path.pattern;
    }
    EXPECT_EQ(methods, path.methods) << path.pattern;
  }
}

TEST(PathsTest, TheManualIsUpToDate) {
  const std::string expected = openapi::ReferencePage();
  if (std::getenv("QUADRAFT_REWRITE") != nullptr) std::ofstream("docs/http.md") << expected;
  std::ifstream file("docs/http.md");
  std::ostringstream page;
  page << file.rdbuf();
  EXPECT_TRUE(page.str() == expected)
      << "docs/http.md differs from the table of paths. Build //node:tests_program, then run this "
         "in the root of the source tree:\n"
      << openapi::kRewriteCommand;
}

TEST(PathsTest, AnswersForWhatIsNotServed) {
  SimCluster cluster(1, 1);
  ASSERT_TRUE(cluster.WaitForLeader());
  const auto call = [&](std::string method, std::string path, http::Headers headers = {}) {
    return cluster
        .Call(NodeId{1},
              {.method = std::move(method), .path = std::move(path), .headers = std::move(headers)})
        .value_or(http::Response{.status = -1});
  };
  EXPECT_EQ(call("GET", "/nowhere").status, 404);
  EXPECT_NE(call("GET", "/nowhere").body.find("/sparql"), std::string::npos);
  const http::Response wrong = call("DELETE", "/livez");
  EXPECT_EQ(wrong.status, 405);
  EXPECT_EQ(http::Find(wrong.headers, "allow"), "GET, HEAD, OPTIONS");
  EXPECT_EQ(call("PROPFIND", "/livez").status, 501);
  for (const Path& path : Paths()) {
    if (path.pattern.find("ID") != std::string_view::npos || path.pattern.ends_with("..."))
      continue;
    const http::Response options = call("OPTIONS", std::string(path.pattern));
    EXPECT_EQ(options.status, 204) << path.pattern;
    EXPECT_EQ(http::Find(options.headers, "allow"), AllowOf(path));
    EXPECT_EQ(http::Find(options.headers, "cache-control"), "no-cache");
    EXPECT_EQ(http::Find(options.headers, "vary"), "accept");
  }
  EXPECT_EQ(call("POST", "/sessions", {{"if-match", "\"a\""}}).status, 412)
      << "no condition is passed over";
}

TEST(PathsTest, CachesAreToldWhatAnAnswerDependsOn) {
  const http::Request plain{.method = "GET", .path = "/sparql"};
  http::Request page = plain;
  page.headers = {{"origin", "https://a"}};
  EXPECT_EQ(http::Find(CommonHeaders(plain, ""), "vary"), "accept");
  EXPECT_EQ(http::Find(CommonHeaders(plain, "https://a"), "vary"), "accept, origin")
      << "the page's answer has more headers";
  EXPECT_EQ(http::Find(CommonHeaders(plain, "*"), "vary"), "accept, origin");
  std::string both;
  for (const auto& [name, value] : CommonHeaders(page, "https://a")) {
    if (name == "vary") both += value + " ";
  }
  EXPECT_EQ(both, "origin accept ");
}

}  // namespace
}  // namespace quadraft::node
