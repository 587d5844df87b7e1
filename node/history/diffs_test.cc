// GET /diff and PATCH /store, on every kind of cluster.
#include "node/history/diffs.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <string>
#include <utility>

#include "node/testing/past_client.h"

namespace quadraft::node {
namespace {

constexpr NodeId kAsked{1}, kOther{2};

class DiffTest : public testing::Test {
 protected:
  explicit DiffTest(SimCluster::Configure configure = {})
      : cluster_(1, 3, {}, 0, std::move(configure)) {}
  void SetUp() override {
    ASSERT_TRUE(cluster_.WaitForLeader());
    cluster_.world().RunFor(seconds(2));
  }
  uint64_t Update(const std::string& text) {
    const uint64_t at = client_.Update(kOther, "PREFIX : <urn:> " + text);
    EXPECT_NE(at, 0u) << text;
    return at;
  }
  std::string Rows(std::string parameters) {
    return client_.DiffRows(kAsked, std::move(parameters));
  }
  // The tag of the whole dataset is the digest of its quads.
  std::string Tag() {
    return std::string(http::Find(client_.Send(kAsked, "GET", "/store", "all").headers, "etag"));
  }

  SimCluster cluster_;
  PastClient client_{&cluster_};
};

TEST_F(DiffTest, AMomentBeforeTheCreationOfADatasetIsGone) {
  const auto ask = [this](std::string method, std::string path, std::string query = {}) {
    return client_.Send(kAsked, std::move(method), std::move(path), std::move(query));
  };
  const auto wall_time = [this] {
    cluster_.world().RunFor(seconds(3));
    std::string time = client_.Time(kAsked);
    cluster_.world().RunFor(seconds(3));
    return time;
  };
  const std::string lookup = "query=ASK%7B%3Curn:a%3E?p?o%7D";
  ASSERT_EQ(ask("POST", "/$/datasets", "dbName=shop").status, 200);
  http::Request insert = SimCluster::UpdateRequest("INSERT DATA { <urn:b> <urn:p> 1 }");
  insert.path = "/shop/update";
  const std::string old = StrCat(PastClient::TimestampOf(client_.Send(kOther, insert)));
  const std::string old_time = wall_time();
  EXPECT_EQ(ask("GET", "/shop/diff", "from=" + old).status, 200);
  ASSERT_EQ(ask("DELETE", "/$/datasets/shop").status, 200);
  cluster_.world().RunFor(seconds(5));
  ASSERT_EQ(ask("POST", "/$/datasets", "dbName=shop").status, 200);
  const std::string first = StrCat(PastClient::TimestampOf(ask("GET", "/shop/sparql", lookup)));
  for (const auto& [moment, status] : {std::pair(old, 410), std::pair(old_time, 410),
                                       std::pair(first, 200), std::pair(wall_time(), 200)}) {
    EXPECT_EQ(ask("GET", "/shop/sparql", StrCat(lookup, "&at=", moment)).status, status) << moment;
    EXPECT_EQ(ask("GET", "/shop/diff", "from=" + moment).status, status) << moment;
    EXPECT_EQ(ask("GET", "/shop/diff", "from=now&to=" + moment).status, status) << moment;
    EXPECT_EQ(ask("GET", "/diff", "from=" + moment).status, 200) << moment;
  }
  EXPECT_EQ(ask("GET", "/shop/changes", "since=" + old).status, 410);
  EXPECT_EQ(ask("PUT", "/shop/feeds/mirror", "since=" + old).status, 410);
  EXPECT_EQ(ask("GET", "/shop/changes", "since=" + first).status, 200);
}

TEST_F(DiffTest, IsTheNetDifferenceInEitherDirection) {
  const uint64_t from = Update("INSERT DATA { :a :p 'kept', 'back' . GRAPH :g { :b :p 'gone' } }");
  Update("DELETE DATA { :a :p 'back' }; INSERT DATA { :c :p 'brief' }");
  Update("INSERT DATA { :a :p 'back' . :d :q 'new' }; DELETE DATA { :c :p 'brief' }");
  const uint64_t to = Update("DROP GRAPH :g");
  // Without a read between them, the next update could share that timestamp.
  EXPECT_EQ(Rows(StrCat("from=", to)), "");
  Update("INSERT DATA { :e :p 'later' }");
  EXPECT_EQ(Rows(StrCat("from=", from, "&to=", to)),
            "A <urn:d> <urn:q> \"new\" .\nD <urn:b> <urn:p> \"gone\" <urn:g> .");
  EXPECT_EQ(Rows(StrCat("from=", to, "&to=", from)),
            "A <urn:b> <urn:p> \"gone\" <urn:g> .\nD <urn:d> <urn:q> \"new\" .");
  EXPECT_EQ(Rows(StrCat("from=", to)), "A <urn:e> <urn:p> \"later\" .");
  const http::Response empty = client_.Diff(kAsked, StrCat("from=", to, "&to=", to));
  EXPECT_EQ(empty.body, StrCat("H from \"", to, "\" .\nH to \"", to, "\" .\nTX .\nTC .\n"));
  EXPECT_EQ(http::Find(empty.headers, "content-type"), "application/rdf-patch");
  EXPECT_EQ(PastClient::TimestampOf(empty), to);
}

TEST_F(DiffTest, FiltersByGraphsAndTerms) {
  Update("INSERT DATA { :a :p 'x' . GRAPH :g { :a :q :o } GRAPH :h { :b :q 'x' } }");
  const std::string plain = "A <urn:a> <urn:p> \"x\" .",
                    of_g = "A <urn:a> <urn:q> <urn:o> <urn:g> .",
                    of_h = "A <urn:b> <urn:q> \"x\" <urn:h> .";
  EXPECT_EQ(Rows("from=0&graph=urn:g"), of_g);
  EXPECT_EQ(Rows("from=0&default&graph=%3Curn:h%3E"), plain + "\n" + of_h);
  EXPECT_EQ(Rows("from=0&graph=default"), plain);
  EXPECT_EQ(Rows("from=0&subj=urn:a"), plain + "\n" + of_g);
  EXPECT_EQ(Rows("from=0&pred=urn:q&obj=%22x%22"), of_h);
  EXPECT_EQ(Rows("from=0&subj=urn:unknown"), "");
  for (const char* bad : {"", "to=1", "from=x", "from=0&from=1", "from=0&grahp=urn:g",
                          "from=0&pred=_:b", "from=0&graph=%22g%22", "from=0&to=99999999"}) {
    EXPECT_EQ(Rows(bad), "400") << bad;
  }
}

TEST_F(DiffTest, TakesTimesAndNamesTheirMarks) {
  Update("INSERT DATA { :a :p 'old' }");
  cluster_.world().RunFor(seconds(3));
  const std::string time = client_.Time(kAsked);
  Update("INSERT DATA { :a :p 'new' }");
  EXPECT_EQ(Rows("from=" + time), "A <urn:a> <urn:p> \"new\" .");
  const http::Response undo = client_.Diff(kAsked, "from=now&to=" + time);
  const std::string mark(http::Find(undo.headers, "quadraft-mark"));
  EXPECT_NE(undo.body.find(StrCat("H to-mark \"", mark, "\" .\n")), std::string::npos) << undo.body;
  EXPECT_EQ(Rows("from=2001-01-01T00:00:00+01:00"), "410");
}

TEST_F(DiffTest, UndoRestoresBlankNodesAndTripleTerms) {
  const uint64_t before = Update(
      "INSERT DATA { _:x :p [ :q 'é\\n'@fr ] . :s :says <<( _:x :p 1 )>> . GRAPH :g { _:y :p 2 } "
      "}");
  const std::string tag = Tag();
  Update("DROP ALL; INSERT DATA { [] :p 'slip' }");
  ASSERT_NE(Tag(), tag);
  const http::Response done =
      client_.Patch(kAsked, client_.Diff(kOther, StrCat("from=now&to=", before)).body);
  ASSERT_EQ(done.status, 200) << done.body;
  const auto counts = nlohmann::json::parse(done.body);
  EXPECT_EQ(counts["inserted"], 4);
  EXPECT_EQ(counts["deleted"], 1);
  EXPECT_EQ(Tag(), tag);
  EXPECT_EQ(Rows(StrCat("from=", before)), "");
}

TEST_F(DiffTest, LargeDiffIsStreamedWhole) {
  constexpr int kQuads = 60;
  std::string text = "INSERT DATA {";
  for (int i = 0; i < kQuads; ++i)
    StrAppend(&text, " :s", i, " :p '", std::string(Diffs::kWholeBytesMax / 24, 'x'), "' .");
  Update(text + " }");
  const http::Response diff = client_.Diff(kAsked, "from=0");
  ASSERT_EQ(diff.status, 200);
  EXPECT_EQ(http::Find(diff.headers, "content-length"), "");
  EXPECT_EQ(std::ranges::count(diff.body, '\n'), kQuads + 4);
  EXPECT_TRUE(diff.body.ends_with("TC .\n"));
  const http::Response packed =
      client_.Send(kAsked, "GET", "/diff", "from=0", "", {{"accept-encoding", "zstd"}});
  EXPECT_EQ(http::Find(packed.headers, "content-encoding"), "zstd");
}

TEST_F(DiffTest, PatchAppliesItsRowsInOrderAsOneUpdate) {
  Update("INSERT DATA { :a :p 'old' }");
  const http::Response done = client_.Patch(kAsked, R"(H id <urn:1> .
    PA "ex" "urn:ex:" .
    A <urn:b> <urn:p> "brief" .
    TX .
    D <urn:b> <urn:p> "brief" .
    D <urn:a> <urn:p> "old" .
    D <urn:c> <urn:p> "new" .
    A <urn:c> <urn:p> "new" .
    TC .
    TX .
    A <urn:d> <urn:p> "aborted" .
    TA .)");
  ASSERT_EQ(done.status, 200) << done.body;
  const uint64_t at = PastClient::TimestampOf(done);
  EXPECT_EQ(client_.Objects(kAsked, StrCat("at=", at)), "new");
  EXPECT_EQ(client_.Objects(kAsked, StrCat("at=", at - 1)), "old");
  EXPECT_EQ(client_.Patch(kAsked, "TX .\nTC .\n").status, 200);
  EXPECT_EQ(client_.Patch(kAsked, "").status, 200);
}

TEST_F(DiffTest, RefusedOrTriedPatchChangesNothing) {
  const std::string row = "A <urn:a> <urn:p> 1 .\n";
  const http::Response cut = client_.Patch(kAsked, "TX .\n" + row);
  EXPECT_EQ(cut.status, 400);
  EXPECT_NE(cut.body.find("line 3, column 1"), std::string::npos) << cut.body;
  EXPECT_EQ(client_.Patch(kAsked, row, "graph=urn:g").status, 400);
  EXPECT_EQ(client_.Send(kAsked, "PATCH", "/store", "", row).status, 415);
  EXPECT_EQ(client_.Patch(kAsked, row, "", {{"if-match", "\"old\""}}).status, 412);
  EXPECT_EQ(client_.Patch(kAsked, row, "dry-run=true").body, "{\"inserted\": 1, \"deleted\": 0}\n");
  EXPECT_EQ(client_.Objects(kAsked, ""), "");
  Update("INSERT DATA { :b :p 2 }");
  EXPECT_EQ(client_.Patch(kAsked, row, "", {{"if-match", Tag()}}).status, 200);
}

TEST_F(DiffTest, PatchInASessionIsAppliedOnce) {
  const auto opened = nlohmann::json::parse(client_.Send(kAsked, "POST", "/sessions").body);
  const http::Headers first = {{"quadraft-session", opened["session"]}, {"quadraft-sequence", "1"}};
  const std::string row = "A <urn:a> <urn:p> 1 .\n";
  ASSERT_EQ(client_.Patch(kAsked, row, "", first).status, 200);
  Update("DROP ALL");
  EXPECT_EQ(http::Find(client_.Patch(kOther, row, "", first).headers, "quadraft-outcome"),
            "repeated");
  EXPECT_EQ(client_.Patch(kOther, "A <urn:a> <urn:p> 2 .", "", first).status, 422);
  EXPECT_EQ(client_.Objects(kAsked, ""), "");
}

class DiffRightsTest : public DiffTest {
 protected:
  DiffRightsTest() : DiffTest(PastClient::RequireLogins) {}
};

TEST_F(DiffRightsTest, PastIsReadAndPatchedWithThePresentRights) {
  EXPECT_EQ(Rows("from=0"), "401");
  ASSERT_EQ(client_.AddUser(kOther, "root", "admin"), 201);
  ASSERT_EQ(client_.AddUser(kOther, "wanda", "writer"), 201);
  ASSERT_EQ(client_.AddUser(kOther, "nina", "none"), 201);
  const uint64_t at = Update("INSERT DATA { GRAPH :open { :a :p 'x' } GRAPH :pay { :a :p 'y' } }");
  for (const char* grant : {"deny read graph urn:pay", "deny delete graph urn:open"})
    ASSERT_EQ(client_.Send(kOther, "POST", "/users/wanda/grants", "", grant).status, 200);
  client_.LogIn("wanda");
  EXPECT_EQ(client_.Objects(kAsked, StrCat("at=", at), "GRAPH ?g { ?s ?p ?o }"), "x");
  EXPECT_EQ(Rows("from=0"), "A <urn:a> <urn:p> \"x\" <urn:open> .");
  EXPECT_EQ(Rows("from=0&graph=urn:pay"), "");
  EXPECT_EQ(client_.Patch(kAsked, client_.Diff(kAsked, "from=now&to=0").body).status, 403);
  EXPECT_EQ(client_.Patch(kAsked, "A <urn:b> <urn:p> 1 <urn:open> .").status, 200);
  client_.LogIn("root");
  ASSERT_EQ(client_.Send(kOther, "PUT", "/roles/writer", "", R"({"rows": 1})").status, 200);
  client_.LogIn("wanda");
  EXPECT_EQ(Rows("from=0"), "422");
  client_.LogIn("nina");
  EXPECT_EQ(Rows("from=0"), "403");
  EXPECT_EQ(client_.Patch(kAsked, "A <urn:b> <urn:p> 1 .").status, 403);
}

}  // namespace
}  // namespace quadraft::node
