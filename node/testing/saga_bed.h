// A simulated cluster's client for sagas, and services at http://shop/ and http://shop:81/ for
// their calls.
//
//   SimCluster cluster(1, 3, {}, 0, SagaBed::AllowShop);
//   SagaBed bed(&cluster);
//   bed.answers["/charge"] = 503;
//   bed.Define("order", {SagaBed::CallStep("charge")});
//   bed.Start("order/1");
//   EXPECT_EQ(bed.Await("order/1"), "undone: charge=undone");
#ifndef QUADRAFT_NODE_TESTING_SAGA_BED_H_
#define QUADRAFT_NODE_TESTING_SAGA_BED_H_

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "net/http/server.h"
#include "node/base/json.h"
#include "node/base/json_value.h"
#include "node/saga/state.h"
#include "node/testing/sim_cluster.h"

namespace quadraft::node {

class SagaBed {
 public:
  static constexpr NodeId kShopId{901};
  // With this answer the service keeps the request until Release.
  static constexpr int kHold = 0;

  struct Call {
    std::string path, key, undoes, body, authorization, dataset;
  };

  static void AllowShop(NodeId, NodeOptions* options) {
    options->settings["saga-allow"] = {{"http://shop/", "http://shop:81/"}, "--saga-allow"};
  }

  explicit SagaBed(SimCluster* cluster) : cluster_(*cluster) {
    struct Server : sim::Program {
      explicit Server(Env& env) : web(env, {}), other(env, {}) {}
      http::HttpServer web, other;
    };
    const auto start = [this](Env& env) {
      auto server = std::make_unique<Server>(env);
      const auto handle = [this](const http::Request& request, http::ResponseWriter writer) {
        Receive(request, std::move(writer));
      };
      QR_CHECK(server->web.Start("shop:80", handle).ok());
      QR_CHECK(server->other.Start("shop:81", handle).ok());
      return server;
    };
    cluster_.world().AddProcess(kShopId, "shop", start).Start();
  }
  SagaBed(const SagaBed&) = delete;

  // The update adds one mark to $x and its undo adds another, so a repetition of either shows.
  static std::string MarkStep(std::string_view name, std::string_view more = {}) {
    const auto mark = [name](std::string_view what) {
      return StrCat(R"({"update": "INSERT { $x <urn:)", what, name, R"(> [] } WHERE {}"})");
    };
    return StrCat(R"({"name": ")", name, R"(", "do": )", mark("did-"), R"(, "undo": )",
                  mark("undid-"), more.empty() ? "" : ", ", more, "}");
  }
  // The step posts to /NAME, and its undo to /undo-NAME.
  static std::string CallStep(std::string_view name, std::string_view more = {}) {
    return StrCat(R"({"name": ")", name, R"(", "do": {"post": "http://shop/)", name,
                  R"("}, "undo": {"post": "http://shop/undo-)", name, R"("})",
                  more.empty() ? "" : ", ", more, "}");
  }

  http::Request RequestFor(std::string method, std::string_view target, std::string body) const {
    const size_t mark = std::min(target.find('?'), target.size());
    http::Request request;
    request.method = std::move(method);
    request.path = target.substr(0, mark);
    request.query = target.substr(std::min(mark + 1, target.size()));
    request.headers = headers;
    request.body = std::move(body);
    return request;
  }
  // The response has status zero if none came.
  http::Response Ask(std::string method, std::string_view target, std::string body = {}) {
    return cluster_.Call(node, RequestFor(std::move(method), target, std::move(body)), seconds(400))
        .value_or(http::Response{.status = 0});
  }
  int Define(std::string_view name, const std::vector<std::string>& steps) {
    return Ask("PUT", StrCat("/sagas/", name), StrCat(R"({"steps": )", JsonRows(steps, ", "), "}"))
        .status;
  }
  // `saga` is NAME/ID.
  int Start(std::string_view saga, std::string parameters = R"({"x": "<urn:x>"})") {
    return Ask("PUT", StrCat("/sagas/", saga), std::move(parameters)).status;
  }
  int Command(std::string_view saga, std::string_view verb) {
    return Ask("POST", StrCat("/sagas/", saga, "/", verb)).status;
  }
  // Returns "STATE: STEP=STATE ..." once the saga has ended or is stuck, or after `wait_s`.
  std::string Await(std::string_view saga, int wait_s = 20) {
    const http::Response response = Ask("GET", StrCat("/sagas/", saga, "?wait=", wait_s));
    if (response.status != 200) return StrCat(response.status, " ", response.body);
    const JsonValue json = Parse(response);
    std::string text = StrCat(*json.TextOf("state"), ":");
    for (const JsonValue& step : json.Find("steps")->children)
      StrAppend(&text, " ", *step.TextOf("name"), "=", *step.TextOf("state"));
    return text;
  }
  // Returns the ids on one page of the list.
  std::vector<std::string> Ids(std::string_view query) {
    const JsonValue page = Parse(Ask("GET", StrCat("/sagas?", query)));
    std::vector<std::string> ids;
    if (const JsonValue* const sagas = page.Find("sagas")) {
      for (const JsonValue& one : sagas->children) ids.push_back(*one.TextOf("id"));
    }
    return ids;
  }
  // Counts the triples with the predicate <urn:NAME>, or returns -1.
  int Marks(std::string_view name) {
    http::Request request = SimCluster::QueryRequest(
        StrCat("SELECT (COUNT(*) AS ?n) { ?s <urn:", name, "> ?o }"), "", "text/csv");
    request.headers.insert(request.headers.end(), headers.begin(), headers.end());
    const auto response = cluster_.Call(node, std::move(request));
    if (!response.ok() || response->status != 200) return -1;
    return std::stoi(response->body.substr(response->body.find('\n')));
  }
  // Lets time pass until `condition` holds. The condition may send requests.
  bool Eventually(const std::function<bool()>& condition, Duration limit = seconds(20)) {
    const Duration until = cluster_.world().now() + limit;
    while (!condition()) {
      if (cluster_.world().now() >= until) return false;
      cluster_.world().RunFor(milliseconds(50));
    }
    return true;
  }
  // Returns the running node that leads the shard of a saga, or zero.
  NodeId DriverOf(std::string_view name, std::string_view id) {
    const ShardMap& map = cluster_.node(node)->shards().map();
    return cluster_.shard_leader(map.Of(saga::SubjectOf(name, id)));
  }

  // Returns the paths of all calls in the order of their arrival, with spaces between them.
  std::string Paths() const {
    std::string paths;
    for (const Call& call : calls) StrAppend(&paths, paths.empty() ? "" : " ", call.path);
    return paths;
  }
  bool AwaitCalls(size_t count) {
    return cluster_.world().RunUntilTrue([&] { return calls.size() >= count; }, seconds(20));
  }
  // Answers the requests that the service has kept.
  void Release(int status) {
    sim::World& world = cluster_.world();
    world.Schedule(Duration(0), sim::EventKind::kPost, world.index_of(kShopId), 0, [this, status] {
      for (http::ResponseWriter& writer : std::exchange(held_, {}))
        writer.Respond({.status = status}).IgnoreError();
    });
    world.RunFor(microseconds(1));
  }

  static JsonValue Parse(const http::Response& response) {
    return ParseJson(response.body, SIZE_MAX).value_or(JsonValue());
  }

  // The node that gets the requests, and their headers.
  NodeId node{1};
  http::Headers headers;
  // The service answers a path with this status and body. The default is 200 without a body.
  std::map<std::string, int> answers;
  std::map<std::string, std::string> bodies;
  std::vector<Call> calls;

 private:
  void Receive(const http::Request& request, http::ResponseWriter writer) {
    const auto header = [&](std::string_view name) {
      return std::string(http::Find(request.headers, name));
    };
    calls.push_back({request.path, header("idempotency-key"), header("quadraft-undoes"),
                     request.body, header("authorization"), header("quadraft-saga-dataset")});
    const int status = answers.contains(request.path) ? answers[request.path] : 200;
    if (status == kHold) return held_.push_back(std::move(writer));
    writer.Respond({.status = status, .body = bodies[request.path]}).IgnoreError();
  }

  SimCluster& cluster_;
  std::vector<http::ResponseWriter> held_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_TESTING_SAGA_BED_H_
