// Counts what small requests cost in a cluster of six nodes with twelve shards. Unlike times, these
// counts are the same on every machine. The test prints them, and fails if one exceeds its bound.
// The bounds leave about a tenth for changes that only shift the timing or the leaders.
#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <iostream>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_split.h"
#include "core/base/sim_points.h"
#include "core/proto/raft.pb.h"
#include "node/testing/elastic_cluster.h"
#include "node/testing/transaction_client.h"

namespace quadraft::node {
namespace {

constexpr int kClusterNodes = 6, kClusterShards = 12, kSubjects = 3000;
// One client sends this many requests of a kind, to each node in turn.
constexpr int kRequests = 10 * kClusterNodes;
// Messages, syncs and jobs take almost no time, so few periodic heartbeats fall into a request.
constexpr Duration kInstant = microseconds(5);
// To count round trips, each message takes this much longer, as it would in a LAN.
constexpr Duration kLinkDelay = microseconds(250);

// These are means over the requests. Messages and round trips are those between the nodes.
struct Costs {
  double messages = 0;
  double round_trips = 0;
  double jobs = 0;
  double plans = 0;
};

class RequestCostsTest : public ::testing::Test {
 protected:
  explicit RequestCostsTest(uint32_t shards = kClusterShards) : shards_(shards) {}

  // Sends a request to a node. Each call gets a new number, from 1 on.
  using Request = std::function<void(NodeId, int number)>;

  void SetUp() override {
    ASSERT_TRUE(cluster_.WaitUntilSettled());
    ASSERT_TRUE(AwaitTransactions(cluster_));
    LoadGraph();
    // The balancer moves leaders at first.
    cluster_.world().RunFor(seconds(60));
    ASSERT_TRUE(cluster_.WaitUntilSettled());
    cluster_.world().network().AddTap(
        [this](NodeId, NodeId, Channel channel, std::string_view payload) {
          messages_ += channel != Channel::kRaft || !IsBeat(payload);
        });
    cluster_.world().AddHook(
        [this](const sim::EventRecord& event) { jobs_ += event.kind == sim::EventKind::kOffload; });
  }

  // `requests` is the number of HTTP requests that one call of `request` makes.
  void ExpectAtMost(const Costs& bound, const Request& request, int requests = 1) {
    WarmUp(request);
    messages_ = jobs_ = 0;
    ResetSimPoints(nullptr);
    const Duration without_delay = MeanTimeOf(request);
    Costs costs{.messages = messages_ / kRequests,
                .jobs = jobs_ / kRequests,
                .plans = static_cast<double>(SimMarks()["pattern-planned"]) / kRequests};

    const Request ping = [this](NodeId node, int) {
      EXPECT_EQ(cluster_.Ask(node, "GET", "/livez").status, 200);
    };
    const Duration client_without_delay = MeanTimeOf(ping);
    cluster_.world().network().AddConditions({.delay = kLinkDelay});
    const Duration client_delay = MeanTimeOf(ping) - client_without_delay;
    WarmUp(request);
    costs.round_trips =
        (MeanTimeOf(request) - without_delay - requests * client_delay) / (2.0 * kLinkDelay);

    std::cout << costs.messages << " messages, " << costs.round_trips << " round trips, "
              << costs.jobs << " jobs, " << costs.plans << " plans\n";
    EXPECT_LE(costs.messages, bound.messages);
    EXPECT_LE(costs.round_trips, bound.round_trips);
    EXPECT_LE(costs.jobs, bound.jobs);
    EXPECT_LE(costs.plans, bound.plans);
  }

  // The rows may come in any order.
  Request Query(const std::string& text, const std::vector<std::string>& rows) {
    return [this, text, rows](NodeId node, int) {
      const std::vector<std::string> answer =
          absl::StrSplit(cluster_.Select(node, kPrefix + text), '\n', absl::SkipEmpty());
      EXPECT_TRUE(std::ranges::is_permutation(answer, rows)) << testing::PrintToString(answer);
    };
  }

  // Sends an update that must insert at least one quad.
  void Update(NodeId node, const std::string& text, const http::Headers& headers = {}) {
    http::Request request = SimCluster::UpdateRequest(kPrefix + text);
    request.headers.insert(request.headers.end(), headers.begin(), headers.end());
    const http::Response response = cluster_.Call(node, std::move(request)).value();
    EXPECT_EQ(response.status, 200) << response.body;
    EXPECT_EQ(response.body.find("\"inserted\": 0"), std::string::npos) << response.body;
  }

  Request WritesInSession(std::string query) {
    const std::string session = StringMemberOf(
        cluster_.Ask(NodeId{1}, "POST", "/sessions", std::move(query)).body, "session");
    return [this, session](NodeId node, int number) {
      Update(node, InsertionOf(number),
             {{"quadraft-session", session}, {"quadraft-sequence", StrCat(number)}});
    };
  }

  static std::string InsertionOf(int number) {
    return StrCat("INSERT DATA { :n", number, " :written true }");
  }

  static inline const std::string kPrefix = "PREFIX : <http://example.org/> ";
  const uint32_t shards_;
  ElasticCluster cluster_{/*seed=*/1,
                          {.nodes = kClusterNodes, .shards = shards_},
                          [](NodeId, NodeOptions* options) {
                            options->kv = {};
                            options->eager_fast_paths = false;
                            options->settings["fragment-cache-mb"] = {{"0"}, "--fragment-cache-mb"};
                          },
                          {.network = {.base = {.delay = kInstant}},
                           .disk = {.sync_latency = kInstant, .sync_jitter = kInstant},
                           .offload_max = kInstant}};

 private:
  // A beat only says that its sender is alive, so no request causes one.
  static bool IsBeat(std::string_view payload) {
    proto::RaftBatch batch;
    return batch.ParseFromString(std::string(payload)) && batch.messages().empty();
  }

  // Each subject has a text, a key, a value, one of 30 kinds and five scattered links.
  void LoadGraph() {
    std::string triples;
    for (int i = 1; i <= kSubjects; ++i) {
      StrAppend(&triples, ":n", i, " :text 'entry ", i, "' ; :key 'key of ", i, "' ; :v ", i % 90,
                " ; :k :n", i % 30 + 1);
      for (int j = 1; j <= 5; ++j)
        StrAppend(&triples, " ; :e :n", (i * 7919 + j * j * 4001) % kSubjects + 1);
      triples += " .\n";
    }
    Update(NodeId{1}, StrCat("INSERT DATA { ", triples, "}"));
  }

  // The nodes learn who leads, which shards are quiet, and that their writes change data.
  void WarmUp(const Request& request) {
    for (int pass = 0; pass < 3; ++pass) MeanTimeOf(request);
  }

  Duration MeanTimeOf(const Request& request) {
    const Duration begun = cluster_.world().now();
    for (int i = 0; i < kRequests; ++i) request(NodeId(i % kClusterNodes + 1), ++sent_);
    return (cluster_.world().now() - begun) / kRequests;
  }

  int sent_ = 0;
  double messages_ = 0, jobs_ = 0;
};

TEST_F(RequestCostsTest, PointRead) {
  ExpectAtMost({.messages = 6, .round_trips = 2, .jobs = 0, .plans = 0},
               Query("SELECT ?t { :n9 :text ?t }", {"entry 9"}));
}

// These do not depend on the number of shards.
constexpr Costs kLookupByObject{.messages = 7, .round_trips = 2.1, .jobs = 0, .plans = 1};

TEST_F(RequestCostsTest, LookupByObject) {
  ExpectAtMost(kLookupByObject,
               Query("SELECT ?s { ?s :key 'key of 9' }", {"http://example.org/n9"}));
}

class ManyShardsCostsTest : public RequestCostsTest {
 protected:
  ManyShardsCostsTest() : RequestCostsTest(4 * kClusterShards) {}
};

TEST_F(ManyShardsCostsTest, LookupByObject) {
  ExpectAtMost(kLookupByObject,
               Query("SELECT ?s { ?s :key 'key of 9' }", {"http://example.org/n9"}));
}

TEST_F(RequestCostsTest, TwoHops) {
  ExpectAtMost({.messages = 9, .round_trips = 3, .jobs = 10, .plans = 3},
               Query("SELECT ?t { :n9 :e ?x . ?x :text ?t }",
                     {"entry 273", "entry 276", "entry 2281", "entry 288", "entry 297"}));
}

constexpr Costs kPlainWrite{.messages = 11, .round_trips = 3, .jobs = 0};

TEST_F(RequestCostsTest, WriteOfOneSubject) {
  ExpectAtMost(kPlainWrite, [this](NodeId node, int number) { Update(node, InsertionOf(number)); });
}

TEST_F(RequestCostsTest, WriteInEnrolledSession) {
  ExpectAtMost(kPlainWrite, WritesInSession("enrolled=true"));
}

TEST_F(RequestCostsTest, WriteInSessionThatIsNotEnrolled) {
  ExpectAtMost({.messages = 38, .round_trips = 3.4, .jobs = 0}, WritesInSession(""));
}

TEST_F(RequestCostsTest, DeleteAndInsertBySubject) {
  ExpectAtMost(
      {.messages = 11, .round_trips = 3, .jobs = 1, .plans = 1}, [this](NodeId node, int number) {
        Update(node, StrCat("DELETE { :n", number, " :v ?old } INSERT { :n", number,
                            " :v ?new } WHERE { :n", number, " :v ?old BIND(?old + 1 AS ?new) }"));
      });
}

TEST_F(RequestCostsTest, TransactionOverTwoSubjects) {
  const Request transact = [this](NodeId node, int number) {
    const TransactionClient transaction(cluster_, node);
    for (const int subject : {number, number + kSubjects / 2})
      EXPECT_EQ(transaction.Update(kPrefix + InsertionOf(subject)).status, 204);
    EXPECT_EQ(transaction.Commit().status, 200);
  };
  ExpectAtMost({.messages = 38, .round_trips = 5.4, .jobs = 0}, transact, /*requests=*/4);
}

}  // namespace
}  // namespace quadraft::node
