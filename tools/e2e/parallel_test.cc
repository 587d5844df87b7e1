// What only real threads show, since the simulator's offloaded work is whole. Many queries at the same time on one real node, some short,
// some long, and updates between them: each answer is the one that it has alone, and no query waits for another to end. A store that is
// closed while a worker compacts it. `bazel test --config=tsan` shows what they share.
#include <unistd.h>

#include <filesystem>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "core/base/strings.h"
#include "core/env/random.h"
#include "gtest/gtest.h"
#include "net/env/epoll_env.h"
#include "sparql/w3c/live_node.h"
#include "store/kv/kv_store.h"

namespace quadraft {
namespace {

constexpr int kPeople = 400;
constexpr size_t kEach = 4;  // Of each query, at once.

http::Request Post(std::string_view kind, std::string text, std::string parameters = "") {
  return {.method = "POST",
          .path = "/sparql",
          .query = std::move(parameters),
          .headers = {{"content-type", StrCat("application/sparql-", kind)}, {"accept", "text/csv"}},
          .body = std::move(text)};
}

class ParallelTest : public testing::Test {
 protected:
  void SetUp() override {
    auto node = sparql::w3c::LiveNode::Start();
    ASSERT_TRUE(node.ok()) << ToString(node.status());
    node_ = *std::move(node);
    std::string text = "INSERT DATA {";
    for (int i = 0; i < kPeople; ++i) {
      StrAppend(&text, " <p:", i, "> <v:knows> <p:", (i + 1) % kPeople, ">, <p:", i * 7 % kPeople, "> ; <v:name> \"person ", i, "\" ; <v:age> ", i % 90, " .");
    }
    const auto loaded = node_->Call(Post("update", text + " }"));
    ASSERT_TRUE(loaded.ok() && loaded->status == 200);
  }

  // Enough for the store to write, merge and compact while others read.
  static std::string Bulk(int round) {
    std::string text = "DROP GRAPH <g:bulk> ; INSERT DATA { GRAPH <g:bulk> {";
    for (int i = 0; i < 8000; ++i) StrAppend(&text, " <b:", i, "> <v:", round, "> 'text ", i * 7919 % 8000, " of round ", round, "' .");
    return text + " } }";
  }

  std::unique_ptr<sparql::w3c::LiveNode> node_;
};

TEST_F(ParallelTest, EachAnswerIsTheOneThatItHasAlone) {
  const std::vector<std::string> texts = {
      "SELECT (COUNT(*) AS ?n) { ?a <v:knows> ?b . ?b <v:knows> ?c . ?c <v:knows> ?a }",
      "SELECT ?g (AVG(?age) AS ?mean) (GROUP_CONCAT(?name) AS ?names) { { SELECT * { ?s <v:age> ?age ; <v:name> ?name } ORDER BY ?name } BIND(FLOOR(?age / 10) AS ?g) } GROUP BY ?g ORDER BY ?g",
      "SELECT (COUNT(*) AS ?n) { <p:0> <v:knows>+ ?b }",
      "SELECT DISTINCT ?name { ?s <v:name> ?name FILTER REGEX(?name, '[13]7') } ORDER BY DESC(?name)",
      "SELECT (COUNT(*) AS ?n) { ?a <v:age> ?x . ?b <v:age> ?y FILTER(CONCAT(STR(?x), '1') = STR(?y)) }",
      "SELECT (CONCAT(?name, ' of ', STR(?age)) AS ?text) { ?s <v:name> ?name ; <v:age> ?age MINUS { ?s <v:knows> <p:7> } } ORDER BY ?text LIMIT 50",
      "SELECT ?s { ?s <v:name> 'person 9' }",
  };
  std::vector<std::string> expected;
  for (const std::string& text : texts) {
    const auto alone = node_->Call(Post("query", text));
    ASSERT_TRUE(alone.ok() && alone->status == 200) << text;
    ASSERT_GT(alone->body.size(), 3u);
    expected.push_back(alone->body);
  }
  for (int round = 0; round < 5; ++round) {
    std::vector<http::Request> requests;
    for (size_t i = 0; i < kEach * texts.size(); ++i) requests.push_back(Post("query", texts[i % texts.size()]));
    // What it writes no query above asks for; terms, runs and views are new all the same.
    for (int i = 0; i < 8; ++i) {
      requests.push_back(Post("update", StrCat("INSERT { ?s <w:", round, "-", i, "> ?text } WHERE { ?s <v:age> ", i, " BIND(CONCAT('", round, " ', STR(?s)) AS ?text) }"), "timeout=20000"));
    }
    requests.push_back(Post("update", Bulk(round), "timeout=20000"));
    const auto answers = node_->CallAll(std::move(requests));
    for (size_t i = 0; i < answers.size(); ++i) {
      ASSERT_TRUE(answers[i].ok()) << ToString(answers[i].status());
      ASSERT_EQ(answers[i]->status, 200) << answers[i]->body;
      if (i >= kEach * texts.size()) continue;
      EXPECT_EQ(answers[i]->body, expected[i % texts.size()]) << texts[i % texts.size()];
    }
  }
}

TEST_F(ParallelTest, ShortOnesDoNotWaitForLongOnes) {
  std::vector<http::Request> requests;
  // More than there are threads, none of which would end in a year.
  for (int i = 0; i < 12; ++i) {
    requests.push_back(Post("query", "SELECT (COUNT(*) AS ?n) { ?a ?b ?c . ?d ?e ?f . ?g ?h ?i . ?j ?k ?l . ?m ?n ?o }", "timeout=5000"));
  }
  // Would get no answer in its time, did it wait for them.
  requests.push_back(Post("query", "SELECT (COUNT(*) AS ?n) { ?s <v:age> 5 }", "timeout=4900"));
  const auto answers = node_->CallAll(std::move(requests));
  ASSERT_TRUE(answers.back().ok());
  EXPECT_EQ(answers.back()->status, 200) << answers.back()->body;
  for (size_t i = 0; i + 1 < answers.size(); ++i) EXPECT_EQ(answers[i]->status, 504);
}

// What takes many turns of the loop shows at one moment.
TEST_F(ParallelTest, ALargeGraphComesAndGoesWhole) {
  std::string body;
  for (int i = 0; i < 60'000; ++i) StrAppend(&body, "<http://e/item/", i, "> <http://e/property/", i % 20, "> \"value number ", i * 7, "\" .\n");
  const http::Request count = Post("query", "SELECT (COUNT(*) AS ?n) { GRAPH <http://e/big> { ?s ?p ?o } }");
  const std::string none = "n\r\n0\r\n", all = "n\r\n60000\r\n";
  for (const std::string method : {"PUT", "DELETE"}) {
    std::vector<http::Request> requests(40, count);
    requests.push_back({.method = method,
                        .path = "/store",
                        .query = "graph=http%3A%2F%2Fe%2Fbig&timeout=20000",
                        .headers = {{"content-type", "application/n-triples"}},
                        .body = method == "PUT" ? std::exchange(body, "") : ""});
    const auto answers = node_->CallAll(std::move(requests));
    for (size_t i = 0; i + 1 < answers.size(); ++i) {
      ASSERT_TRUE(answers[i].ok());
      EXPECT_TRUE(answers[i]->body == none || answers[i]->body == all) << answers[i]->body;
    }
    ASSERT_TRUE(answers.back().ok());
    EXPECT_EQ(answers.back()->status / 100, 2) << answers.back()->body;
    EXPECT_EQ(node_->Call(count)->body, method == "PUT" ? all : none);
  }
}

// A node that finds its state damaged opens it again at once: LevelDB's work for the first opening must have ended by then.
TEST(KvStoreTest, AClosedStoreTouchesItsFolderNoMore) {
  const std::filesystem::path folder = std::filesystem::path(testing::TempDir()) / StrCat("kv-", getpid());
  {
    auto env = *net::EpollEnv::Create({.data_dir = folder.string(), .log_sink = [](LogLevel, std::string_view) {}});
    Random random(1, "kv");
    std::map<std::string, std::string> expected;
    store::KvOptions options = store::KvOptions::Small();
    options.compress = false;
    for (int round = 0; round < 20; ++round) {
      auto kv = store::KvStore::Open(*env, "state", options);
      ASSERT_TRUE(kv.ok()) << "round " << round << ": " << kv.status();
      for (const auto& [key, value] : expected) {
        std::string found;
        ASSERT_TRUE(*(*kv)->Get(key, &found)) << "round " << round << ": " << key;
        ASSERT_EQ(found, value);
      }
      for (int i = 0; i < 40; ++i) {
        store::KvBatch batch;
        const std::string key = StrCat("key ", random.Below(500));
        std::string value(20'000, static_cast<char>('a' + round));
        batch.Put(key, value);
        ASSERT_TRUE((*kv)->Write(&batch, false).ok());
        expected[key] = std::move(value);
      }
    }
  }
  std::filesystem::remove_all(folder);
}

}  // namespace
}  // namespace quadraft
