// The spans that a collector gets from whole nodes.
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

#include "node/testing/sim_cluster.h"
#include "node/testing/web_receiver.h"

namespace quadraft::node {
namespace {

using nlohmann::json;
using SpanPaths = std::multiset<std::string>;

constexpr char kParent[] = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01";

struct Traced {
  explicit Traced(uint64_t ppm, uint32_t shards = 1)
      : cluster(1, 3, {}, 0,
                [=](NodeId, NodeOptions* options) {
                  options->traces = {
                      *http::ParseUrl("http://receiver/v1/traces"), {{"key", "k"}}, ppm};
                  options->remote.service_allow = {"http://node2:8000/sparql"};
                  options->shards = shards;
                }),
        collector(cluster.world()) {
    EXPECT_TRUE(cluster.WaitForLeader());
  }

  void Send(NodeId node, http::Request request, const std::string& traceparent) {
    request.headers.insert(request.headers.end(),
                           {{"traceparent", traceparent}, {"tracestate", "a=b"}});
    const auto response = cluster.Call(node, std::move(request));
    ASSERT_EQ(response.value().status, 200) << response->body;
  }

  // Each span that arrives, with its ancestors: "POST /sparql > evaluate".
  SpanPaths Arrived(Duration within = seconds(1)) {
    cluster.world().RunFor(within);
    spans.clear();
    for (const http::Request& request : std::exchange(collector.taken, {})) {
      EXPECT_EQ(http::Find(request.headers, "key"), "k");
      const json body = json::parse(request.body);
      for (const json& span : body["resourceSpans"][0]["scopeSpans"][0]["spans"])
        spans[span["spanId"]] = span;
    }
    SpanPaths paths;
    for (const auto& [id, span] : spans) paths.insert(PathOf(span));
    return paths;
  }
  std::string PathOf(const json& span) const {
    if (!span.contains("parentSpanId")) return span["name"];
    const auto parent = spans.find(span["parentSpanId"]);
    return (parent == spans.end() ? span.value("parentSpanId", "") : PathOf(parent->second)) +
           " > " + span.value("name", "");
  }

  SimCluster cluster;
  WebReceiver collector;
  std::map<std::string, json> spans;
};

http::Request Ask(std::string text = "ASK {}") {
  return SimCluster::QueryRequest(std::move(text), "", "application/sparql-results+json");
}

TEST(TracesTest, AnUpdateIsFollowedToItsLeaderWithoutItsLiterals) {
  Traced t(0);
  t.Send(TestIsElastic() ? kShardlessNode : t.cluster.follower(),
         SimCluster::UpdateRequest(
             "INSERT { <a:a> <a:b> 'private' } WHERE { OPTIONAL { <a:a> ?p ?o } }"),
         kParent);
  const std::string top = "00f067aa0ba902b7 > POST /sparql",
                    leader = top + " > forward > forwarded update";
  SpanPaths expected{top, top + " > forward", leader, leader + " > evaluate", leader + " > commit"};
  if (TestIsElastic()) expected.insert(top + " > update of one shard");
  EXPECT_EQ(t.Arrived(), expected);
  for (const auto& [id, span] : t.spans) {
    EXPECT_EQ(span["traceId"], "4bf92f3577b34da6a3ce929d0e0e4736");
    EXPECT_EQ(span["traceState"], "a=b");
  }
  EXPECT_PRED_FORMAT2(testing::IsSubstring, "INSERT { <a:a>", json(t.spans).dump());
  EXPECT_PRED_FORMAT2(testing::IsNotSubstring, "private", json(t.spans).dump());
}

TEST(TracesTest, AQueryIsFollowedToTheServiceThatItAsks) {
  Traced t(1'000'000);
  t.Send(NodeId{1}, Ask("ASK { SERVICE <http://node2:8000/sparql> { ?s ?p ?o } }"), "malformed");
  t.Send(NodeId{1}, {.method = "GET", .path = "/metrics"}, "");
  const std::string top = "POST /sparql", other = top + " > SERVICE > POST /sparql";
  EXPECT_EQ(t.Arrived(),
            (SpanPaths{top, top + " > read barrier", top + " > SERVICE", top + " > evaluate", other,
                       other + " > read barrier", other + " > evaluate"}));
}

TEST(TracesTest, AnUpdateOfSeveralShardsIsATransaction) {
  Traced t(1'000'000, 3);
  t.Send(NodeId{1}, SimCluster::UpdateRequest("INSERT { <a:a> <a:b> 1 } WHERE { ?s ?p ?o }"), "");
  EXPECT_TRUE(t.Arrived().contains("POST /sparql > transaction"));
}

TEST(TracesTest, TheCallerDecidesOnSamplingAndElseChance) {
  Traced t(100'000);
  std::string unsampled = kParent;
  unsampled.back() = '0';
  for (int i = 0; i < 100; ++i) t.Send(NodeId{1}, Ask(), unsampled);
  EXPECT_EQ(t.Arrived(), SpanPaths());
  for (int i = 0; i < 1000; ++i) t.Send(NodeId{1}, Ask(), "");
  EXPECT_NEAR(t.Arrived().count("POST /sparql"), 100, 35);
}

TEST(TracesTest, ACollectorThatIsAwayGetsWhatFitsAndTheRestIsCounted) {
  Traced t(1'000'000);
  t.collector.answer = [](const http::Request&) {
    return http::Response{.status = 503, .headers = {{"retry-after", "100"}}};
  };
  for (int i = 0; i < 4000; ++i) t.Send(NodeId{1}, Ask(), kParent);
  t.collector.answer = nullptr;
  const size_t arrived = t.Arrived(seconds(120)).size();
  EXPECT_NEAR(arrived, trace::Tracer::kWaitingMax + 256, 256);
  EXPECT_PRED_FORMAT2(
      testing::IsSubstring,
      StrCat("quadraft_trace_spans_total{outcome=\"lost\"} ", 12'000 - arrived, "\n"),
      t.cluster.Call(NodeId{1}, {.method = "GET", .path = "/metrics"})->body);
}

TEST(TracesTest, Traceparents) {
  const std::string good = kParent;
  EXPECT_EQ(trace::Context::Parse(good, "").Traceparent(), good);
  EXPECT_EQ(trace::Context::Parse("cc" + good.substr(2) + "-more", "").Traceparent(), good);
  for (const std::string& bad :
       {good + "-more", good.substr(1), "ff" + good.substr(2), "00-4BF" + good.substr(6),
        "00-" + std::string(32, '0') + good.substr(35),
        good.substr(0, 36) + std::string(16, '0') + "-01"})
    EXPECT_FALSE(trace::Context::Parse(bad, "").valid()) << bad;
}

TEST(TracesTest, RejectedSpansAreLostAndOnlyOtlpsRetryableStatusesAreRetried) {
  Traced t(0);
  const auto send = [&t](const http::Response& answer) {
    t.collector.answer = [answer](const http::Request&) { return answer; };
    t.collector.refused.clear();
    t.Send(NodeId{1}, Ask(), kParent);
    t.cluster.world().RunFor(seconds(60));
    return t.cluster.Call(NodeId{1}, {.method = "GET", .path = "/metrics"})->body;
  };
  std::string metrics =
      send({.body = R"({"partialSuccess":{"rejectedSpans":"1","errorMessage":"too old"}})"});
  EXPECT_PRED_FORMAT2(testing::IsSubstring, "spans_total{outcome=\"lost\"} 1\n", metrics);
  EXPECT_PRED_FORMAT2(testing::IsSubstring, "spans_total{outcome=\"sent\"} 2\n", metrics);
  metrics = send({.body = R"({"partialSuccess":{"rejectedSpans":99}})"});
  EXPECT_PRED_FORMAT2(testing::IsSubstring, "spans_total{outcome=\"lost\"} 4\n", metrics);
  for (const int status : {400, 408, 500, 429, 502, 503, 504}) {
    send({.status = status});
    EXPECT_EQ(t.collector.refused.size(), status == 429 || status > 500 ? 6u : 1u) << status;
  }
}

}  // namespace
}  // namespace quadraft::node
