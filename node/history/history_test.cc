// Reads of the past, marks and the setting `history`, on every kind of cluster. In the elastic
// variant the node kReader holds no shard.
#include "node/history/history.h"

#include <gtest/gtest.h>

#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <utility>

#include "node/testing/past_client.h"
#include "node/testing/variants.h"

namespace quadraft::node {
namespace {

constexpr NodeId kReader{1}, kWriter{2};

class HistoryTest : public testing::Test {
 protected:
  // The replicas soon drop every version that no hold keeps.
  static void KeepLittle(NodeId, NodeOptions* options) {
    options->state.index.recent_rows_max = 64;
    options->state.retention = options->state.retention_of_few = 1;
  }
  void SetUp() override {
    ASSERT_TRUE(cluster_.WaitForLeader());
    Run(seconds(1));
  }
  void Run(Duration time) { cluster_.world().RunFor(time); }
  uint64_t Update(const std::string& text) {
    const uint64_t at = client_.Update(kWriter, text);
    EXPECT_NE(at, 0u) << text;
    return at;
  }
  // Gives two subjects the value, in place of their old ones.
  uint64_t Set(int value) {
    return Update(StrCat("DELETE WHERE { ?s <urn:v> ?o }; INSERT DATA { <urn:a> <urn:v> ", value,
                         " . <urn:b> <urn:v> ", value, " }"));
  }
  // Makes the replicas merge their runs, which drops the versions that nothing keeps.
  void Compact(const std::string& parameters = {}) {
    ASSERT_LT(client_.Send(kWriter, "POST", "/compact", parameters).status, 300);
    std::string report;
    for (int look = 0; look < 600 && report.find("\"done\"") == std::string::npos; ++look) {
      Run(milliseconds(100));
      report = nlohmann::json::parse(client_.Send(kWriter, "GET", "/compact").body)["state"].dump();
    }
    ASSERT_EQ(report, "\"done\"");
  }
  void SetHistory(int length) {
    ASSERT_EQ(client_.Send(kWriter, "PUT", "/settings/history", "", StrCat(length)).status, 200);
  }
  Marks MarksOf(NodeId node) { return Marks(cluster_.node(node)->state().records()); }
  void RestartAll() {
    for (const NodeId node : cluster_.all_nodes()) cluster_.process(node).Crash();
    for (const NodeId node : cluster_.all_nodes()) cluster_.process(node).Start();
    ASSERT_TRUE(cluster_.WaitForLeader());
    Run(seconds(3));
  }
  static uint64_t OldestIn(const http::Response& gone) {
    constexpr std::string_view kLabel = "the oldest timestamp that is left is ";
    const size_t at = gone.body.find(kLabel);
    return at == std::string::npos ? 0 : std::stoull(gone.body.substr(at + kLabel.size()));
  }

  SimCluster cluster_{1, 3, {}, 0, KeepLittle};
  PastClient client_{&cluster_};
};

TEST_F(HistoryTest, QueryAndExportAtATimestampSeeThatMomentOnEveryNode) {
  const uint64_t first = Set(1), second = Set(2);
  Update("DROP ALL");
  for (const NodeId node : cluster_.all_nodes()) {
    EXPECT_EQ(client_.Objects(node, StrCat("at=", first)), "1 1");
    EXPECT_EQ(client_.Objects(node, StrCat("at=", second), "<urn:b> ?p ?o"), "2");
    EXPECT_EQ(client_.Objects(node, StrCat("at=", first - 1)), "");
    EXPECT_EQ(client_.Objects(node, "at=0"), "");
    EXPECT_EQ(client_.Objects(node, "at=now"), "");
  }
  const http::Response count =
      client_.Query(kReader, "SELECT (COUNT(*) AS ?n) { ?s ?p ?o }", StrCat("at=", second));
  EXPECT_EQ(count.body, "n\r\n2\r\n");
  EXPECT_EQ(PastClient::TimestampOf(count), second);
  const http::Response all = client_.Send(kReader, "GET", "/store", StrCat("all&at=", first));
  EXPECT_NE(all.body.find("<urn:a> <urn:v> \"1\""), std::string::npos) << all.body;
  EXPECT_EQ(PastClient::TimestampOf(all), first);
}

TEST_F(HistoryTest, FutureAndMalformedMomentsGet400) {
  const uint64_t last = Set(1);
  for (const char* consistency : {"", "&max-staleness=5000", "&consistency=local"}) {
    EXPECT_EQ(client_.Objects(kReader, StrCat("at=", last + 1'000'000, consistency)), "400");
    EXPECT_EQ(client_.Objects(kReader, StrCat("after=", last + 1'000'000, consistency)), "400");
  }
  EXPECT_EQ(client_.Objects(kReader, "at=" + client_.Time(kReader, seconds(60))), "400");
  EXPECT_EQ(client_.Objects(kReader, "at=yesterday"), "400");
  for (const char* twice : {"at=1&after=1", "at=1&at=2", "at=now&at=1", "after=1&after=2"})
    EXPECT_EQ(client_.Objects(kReader, twice), "400") << twice;
  http::Request update = SimCluster::UpdateRequest("DROP ALL");
  update.query = StrCat("at=", last);
  EXPECT_EQ(client_.Send(kReader, update).status, 400);
  Set(2);
  EXPECT_EQ(client_.Objects(kReader, ""), "2 2");
}

TEST_F(HistoryTest, TimeMeansTheLastMarkBeforeIt) {
  const std::string before_all = client_.Time(kReader);
  const uint64_t first = Set(1);
  Run(seconds(3));
  const std::string between = client_.Time(kReader);
  Set(2);
  Run(seconds(3));
  EXPECT_EQ(client_.Objects(kReader, "at=" + between), "1 1");
  EXPECT_EQ(client_.Objects(kReader, "at=" + client_.Time(kReader)), "2 2");
  EXPECT_EQ(client_.Objects(kReader, "at=" + before_all), "410");

  const http::Response answer = client_.Query(kReader, "ASK {}", "at=" + between);
  const std::string mark(http::Find(answer.headers, "quadraft-mark"));
  EXPECT_GT(mark, before_all);
  EXPECT_LE(mark, between);
  EXPECT_GE(PastClient::TimestampOf(answer), first);
  const http::Response all = client_.Send(kReader, "GET", "/store", "all&at=" + mark);
  EXPECT_EQ(http::Find(all.headers, "quadraft-mark"), mark);
  EXPECT_EQ(PastClient::TimestampOf(all), PastClient::TimestampOf(answer));
}

TEST_F(HistoryTest, MarksFollowOnlyWritesAndAtMostOnceASecond) {
  EXPECT_EQ(MarksOf(kReader).size(), 0u);
  const Duration end = cluster_.world().now() + seconds(5);
  for (int value = 0; cluster_.world().now() < end; ++value) {
    Set(value);
    Run(milliseconds(200));
  }
  Run(seconds(3));
  const size_t marks = MarksOf(kReader).size();
  EXPECT_GE(marks, 3u);
  EXPECT_LE(marks, 7u);
  for (int read = 0; read < 10; ++read) {
    EXPECT_NE(client_.Objects(kReader, ""), "");
    Run(seconds(1));
  }
  EXPECT_EQ(MarksOf(kReader).size(), marks);
  const auto status = nlohmann::json::parse(client_.Send(kReader, "GET", "/status").body);
  EXPECT_EQ(status["history"]["marks"], marks);
}

TEST_F(HistoryTest, WriteJustBeforeACrashGetsItsMarkAfterwards) {
  Set(1);
  Run(seconds(3));
  Update("DROP ALL");
  RestartAll();
  EXPECT_EQ(client_.Objects(kReader, "at=" + client_.Time(kReader)), "");
}

TEST_F(HistoryTest, ClockThatStepsBackLeavesTheMarksInOrder) {
  Set(1);
  Run(seconds(3));
  const Mark first = MarksOf(kReader).Newest().value();
  for (const NodeId node : cluster_.all_nodes()) cluster_.process(node).SetWallOffset(-seconds(60));
  Set(2);
  Run(seconds(3));
  const Mark second = MarksOf(kReader).Newest().value();
  EXPECT_GT(second.time, first.time);
  EXPECT_GT(second.at, first.at);
}

TEST_F(HistoryTest, HistoryOutlastsCompactionsAndRestartsAndThenEnds) {
  SetHistory(40);
  const uint64_t first = Set(1);
  Run(seconds(3));
  for (int value = 2; value <= 5; ++value) Set(value);
  Compact();
  RestartAll();
  Compact();
  EXPECT_EQ(client_.Objects(kReader, StrCat("at=", first)), "1 1");

  Run(seconds(45));
  Compact();
  const http::Response gone = client_.Query(kReader, "SELECT * { ?s ?p ?o }", StrCat("at=", first));
  ASSERT_EQ(gone.status, 410) << gone.body;
  EXPECT_EQ(client_.Objects(kReader, StrCat("at=", first), "<urn:a> ?p ?o"), "410");
  EXPECT_EQ(client_.Send(kReader, "GET", "/store", StrCat("all&at=", first)).status, 410);
  const std::string of_zero = client_.Query(kReader, "ASK { ?s ?p ?o }", "at=0").body;
  EXPECT_NE(of_zero.find("the data of timestamp 0;"), std::string::npos) << of_zero;
  const uint64_t oldest = OldestIn(gone);
  EXPECT_EQ(client_.Query(kReader, "SELECT * { ?s ?p ?o }", StrCat("at=", oldest)).status, 200);
  EXPECT_EQ(client_.Objects(kReader, StrCat("at=", oldest - 1)), "410");
}

TEST_F(HistoryTest, ErrorNamesTheCreationOfADatasetThatIsYoungerThanTheHistory) {
  const uint64_t first = Set(1);
  Set(2);
  Compact("erase=true");
  ASSERT_EQ(client_.Send(kReader, "POST", "/$/datasets", "dbName=shop").status, 200);
  const http::Response gone = client_.Send(kReader, "GET", "/shop/store", StrCat("all&at=", first));
  EXPECT_EQ(gone.status, 410);
  EXPECT_NE(gone.body.find("the dataset was created after"), std::string::npos) << gone.body;
}

TEST_F(HistoryTest, ClockThatJumpsAheadDoesNotEndTheHistory) {
  const uint64_t first = Set(1);
  Run(seconds(3));
  for (int value = 2; value <= 5; ++value) Set(value);
  Run(seconds(3));
  for (const NodeId node : cluster_.all_nodes()) cluster_.process(node).SetWallOffset(seconds(999));
  SetHistory(200);
  Compact();
  EXPECT_EQ(client_.Objects(kReader, StrCat("at=", first)), "1 1");
}

TEST_F(HistoryTest, ErasureLeavesTheTextInNoMomentAndNoDiff) {
  const uint64_t before = Set(1);
  const uint64_t secret = Update("INSERT DATA { <urn:a> <urn:note> 'confidential' }");
  Run(seconds(3));
  const std::string time = client_.Time(kReader);
  const uint64_t deleted = Update("DELETE WHERE { ?s <urn:note> ?o }");
  ASSERT_EQ(client_.Objects(kReader, "at=" + time), "1 1 confidential");
  ASSERT_EQ(client_.Objects(kReader, StrCat("max-staleness=900000&at=", secret)),
            "1 1 confidential");
  Compact("erase=true");
  for (const NodeId node : cluster_.all_nodes()) {
    EXPECT_EQ(client_.Objects(node, "at=" + time), "410");
    for (uint64_t at = before; at <= deleted; ++at) {
      for (const http::Response& response :
           {client_.Query(node, "SELECT * { ?s ?p ?o }", StrCat("at=", at)),
            client_.Query(node, "SELECT * { <urn:a> ?p ?o }", StrCat("consistency=local&at=", at)),
            client_.Diff(node, StrCat("from=", at)),
            client_.Diff(node, StrCat("from=0&to=", at))}) {
        EXPECT_TRUE(response.status == 200 || response.status == 410) << response.body;
        EXPECT_EQ(response.body.find("confidential"), std::string::npos) << at;
      }
    }
  }
  Run(seconds(3));
  for (const NodeId node : cluster_.all_nodes())
    EXPECT_EQ(client_.Objects(node, "at=" + client_.Time(node)), "1 1");
}

TEST_F(HistoryTest, StaleReadWithAfterSeesItsClientsWriteOnAnyNode) {
  for (int value = 1; value <= 4; ++value) {
    const uint64_t written = Set(value);
    for (const NodeId node : cluster_.all_nodes()) {
      const char* const stale = value % 2 == 0 ? "max-staleness=60000" : "consistency=local";
      EXPECT_EQ(client_.Objects(node, StrCat(stale, "&after=", written)),
                StrCat(value, " ", value));
    }
  }
}

TEST_F(HistoryTest, TimestampOfALocalReadCoversWhatItShows) {
  Set(1);
  const uint64_t written = Set(2);
  Run(seconds(1));
  for (const char* query : {"SELECT ?o { <urn:a> ?p ?o }", "SELECT (MAX(?v) AS ?o) { ?s ?p ?v }"}) {
    const http::Response response = client_.Query(kReader, query, "consistency=local");
    EXPECT_EQ(response.body, "o\r\n2\r\n");
    EXPECT_GE(PastClient::TimestampOf(response), written);
  }
}

// Neither the shard nor the oracle has a majority, and one replica is left.
TEST_F_IN(kElasticVariant, HistoryTest, LastReplicaServesStaleReadsOfAnotherNode) {
  const uint64_t written = Set(1);
  constexpr std::string_view kLookup = "<urn:a> ?p ?o";
  ASSERT_EQ(client_.Objects(kReader, "max-staleness=60000", kLookup), "1");
  Run(milliseconds(500));
  cluster_.process(NodeId{2}).Crash();
  cluster_.process(NodeId{3}).Crash();
  Run(seconds(3));
  EXPECT_EQ(client_.Objects(kReader, "max-staleness=60000", kLookup), "1");
  EXPECT_EQ(client_.Objects(kReader, StrCat("consistency=local&after=", written), kLookup), "1");
  EXPECT_EQ(client_.Objects(kReader, StrCat("consistency=local&at=", written), kLookup), "1");
  EXPECT_EQ(client_.Objects(kReader, "", kLookup), "503");
}

TEST_F_IN(kClassicVariants, HistoryTest, IsolatedNodeServesTheMomentsThatItHas) {
  const uint64_t first = Set(1);
  Set(2);
  ASSERT_EQ(client_.Objects(kReader, ""), "2 2");
  cluster_.Isolate(kReader);
  Run(seconds(3));
  const uint64_t missed = Set(3);
  EXPECT_EQ(client_.Objects(kReader, StrCat("consistency=local&at=", first)), "1 1");
  EXPECT_EQ(client_.Objects(kReader, StrCat("consistency=local&after=", first)), "2 2");
  EXPECT_EQ(client_.Objects(kReader, StrCat("consistency=local&after=", missed)), "503");
}

}  // namespace
}  // namespace quadraft::node
