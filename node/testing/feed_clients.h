// Clients of the change feed for tests on a SimCluster.
//
//   FeedClients clients(cluster);
//   FeedListener& listener = clients.Listen(NodeId{2}, "/changes", "initial=true");
//   clients.Write("INSERT DATA { <urn:s> <urn:p> 1 }");
//   clients.Settle();
//   EXPECT_EQ(listener.mirror(), clients.Dataset());
#ifndef QUADRAFT_NODE_TESTING_FEED_CLIENTS_H_
#define QUADRAFT_NODE_TESTING_FEED_CLIENTS_H_

#include <gtest/gtest.h>

#include <algorithm>
#include <deque>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/rdf/patch.h"
#include "core/rdf/syntax.h"
#include "net/http/event_stream.h"
#include "net/http/percent.h"
#include "node/feed/cursor.h"
#include "node/testing/sim_cluster.h"

namespace quadraft::node {

// Applies patches to a set of quads, each of which is a line of N-Quads without its end.
struct PatchMirror {
  std::set<std::string> quads;
  // The rows that added a quad that was there, or deleted one that was not.
  int surprises = 0;
  int changes = 0;
  // The headers of the last patch, as cursors.
  std::string id, prev;

  void Apply(std::string_view patch) {
    using Kind = rdf::PatchRow::Kind;
    const auto rows = rdf::ParsePatch(patch);
    ASSERT_TRUE(rows.ok()) << rows.status() << " in " << patch.substr(0, 500);
    prev.clear();
    for (const rdf::PatchRow& row : *rows) {
      if (row.kind == Kind::kHeader)
        (row.name == "id" ? id : prev) = row.value.value.substr(kCursorIriPrefix.size());
      changes += row.kind == Kind::kCommit;
      if (row.kind != Kind::kAdd && row.kind != Kind::kDelete) continue;
      std::string line;
      rdf::AppendNQuad(&line, row.quad);
      line.pop_back();
      surprises += row.kind == Kind::kAdd ? !quads.insert(line).second : quads.erase(line) == 0;
    }
  }
};

// An event stream on a process of its own, which behaves like an EventSource.
class FeedListener {
 public:
  FeedListener(sim::World& world, NodeId id, http::Request request)
      : world_(world), id_(id), request_(std::move(request)) {
    world_.AddProcess(id_, StrCat("listener", id_), [this](Env& env) {
      auto program =
          std::make_unique<sim::ProgramOf<http::HttpClient>>(env, address_, http::ClientOptions());
      Send(program->value);
      return program;
    });
  }
  FeedListener(const FeedListener&) = delete;
  ~FeedListener() { Disconnect(); }

  // Opens the stream, with the id of the last event if there was one.
  void Connect(NodeId node) {
    Disconnect();
    address_ = StrCat("node", node, ":8000");
    status = 0;
    ended = whole = false;
    parser_ = {};
    parts_.clear();
    world_.process(id_).Start();
    world_.RunUntilTrue([this] { return status != 0 || ended; }, seconds(20));
  }
  void Disconnect() { world_.process(id_).Crash(sim::CrashKind::kKill); }
  void Pause(bool paused) {
    static_cast<sim::ProgramOf<http::HttpClient>*>(world_.process(id_).program())
        ->value.PauseReading(paused);
  }

  const std::set<std::string>& mirror() const { return copy.quads; }
  int Count(std::string_view type) const {
    return static_cast<int>(std::ranges::count(events, type, &http::ServerEvent::type));
  }
  // Returns the data of the last event of that type, or an empty string.
  std::string Last(std::string_view type) const {
    const auto found = std::find_if(events.rbegin(), events.rend(),
                                    [type](const auto& event) { return event.type == type; });
    return found == events.rend() ? "" : found->data;
  }

  int status = 0;
  // The response has ended, and whether it ended properly.
  bool ended = false, whole = false;
  std::string last_id;
  // All bytes, and all events with data.
  std::string bytes;
  std::vector<http::ServerEvent> events;
  PatchMirror copy;
  // The listener takes no further event once it has seen this many, as if its connection had
  // broken.
  size_t blocks_max = SIZE_MAX;

 private:
  void Send(http::HttpClient& client) {
    http::Request request = request_;
    if (!last_id.empty()) request.headers.emplace_back("last-event-id", last_id);
    http::SendOptions options;
    options.timeout = seconds(1'000'000);
    options.on_head = [this](const http::Response& head) { status = head.status; };
    options.on_body = [this](std::string_view piece) { Take(piece); };
    client.Send(std::move(request), std::move(options), [this](StatusOr<http::Response> response) {
      ended = true;
      whole = response.ok();
    });
  }
  void Take(std::string_view piece) {
    bytes += piece;
    if (status != 200) return;
    const std::vector<http::ServerEvent> blocks = parser_.Feed(piece).value();
    for (const http::ServerEvent& event : blocks) {
      if (blocks_max == 0) return;
      --blocks_max;
      last_id = event.id.value_or(last_id);
      if (!event.type.empty()) events.push_back(event);
      if (event.type == "part") parts_ += event.data;
      if (event.type == "change") copy.Apply(std::exchange(parts_, {}) + event.data);
      if (event.type == "reset") copy = {};
    }
  }

  sim::World& world_;
  const NodeId id_;
  const http::Request request_;
  std::string address_;
  http::EventStreamParser parser_;
  std::string parts_;
};

// It must be destroyed before its cluster.
class FeedClients {
 public:
  static constexpr std::string_view kFirstAdmin = "qr_first-admin_0123";
  // Configures the nodes of a cluster that requires logins.
  static void WithLogins(NodeId, NodeOptions* options) {
    options->auth_required = true;
    options->logins.first_admin_token = kFirstAdmin;
  }

  explicit FeedClients(SimCluster& cluster, bool logins = false) : cluster_(cluster) {
    EXPECT_TRUE(cluster_.WaitForLeader());
    cluster_.world().RunFor(seconds(2));
    if (!logins) return;
    token = kFirstAdmin;
    token = NewToken("admin", R"({"role":"admin"})");
  }

  // The response has status zero if none came.
  http::Response Ask(std::string method, std::string path, std::string query = {},
                     std::string body = {}) {
    http::Request request{.method = std::move(method),
                          .path = std::move(path),
                          .query = std::move(query),
                          .body = std::move(body)};
    return Call(std::move(request));
  }
  nlohmann::json Json(std::string path) {
    return nlohmann::json::parse(Ask("GET", std::move(path)).body, nullptr, false);
  }
  void Set(std::string_view setting, std::string value) {
    const http::Response set = Ask("PUT", StrCat("/settings/", setting), "", std::move(value));
    EXPECT_LT(set.status, 300) << set.body;
  }
  // Returns the update's timestamp.
  uint64_t Write(std::string update) {
    const http::Response done = Call(SimCluster::UpdateRequest(std::move(update)));
    EXPECT_EQ(done.status, 200) << done.body;
    return done.status == 200 ? nlohmann::json::parse(done.body).value("log_index", uint64_t{0})
                              : 0;
  }
  std::set<std::string> Dataset() {
    const http::Response all = Call({.method = "GET",
                                     .path = "/store",
                                     .query = "all",
                                     .headers = {{"accept", "application/n-quads"}}});
    EXPECT_EQ(all.status, 200) << all.body;
    std::set<std::string> quads;
    for (size_t at = 0, end = 0; (end = all.body.find('\n', at)) != std::string::npos; at = end + 1)
      quads.insert(all.body.substr(at, end - at));
    return quads;
  }
  // Applies one page to `mirror`, and returns the response.
  http::Response Page(std::string query, PatchMirror* mirror) {
    http::Response page = Ask("GET", "/changes", std::move(query));
    if (page.status == 200) mirror->Apply(page.body);
    return page;
  }
  std::string CursorNow(std::string filter = {}) {
    PatchMirror none;
    EXPECT_EQ(Page(std::move(filter), &none).status, 200);
    return none.id;
  }
  // Runs a compaction to its end, and returns its report. `meanwhile` runs between two looks.
  nlohmann::json Compact(std::string query, const std::function<void()>& meanwhile = [] {}) {
    nlohmann::json report = nlohmann::json::parse(Ask("POST", "/compact", std::move(query)).body);
    for (int look = 0; look < 2000 && report["state"] == "running"; ++look) {
      meanwhile();
      cluster_.world().RunFor(milliseconds(50));
      report = Json("/compact");
    }
    return report;
  }

  std::string NewToken(std::string_view name, std::string body) {
    const http::Response made = Ask("PUT", StrCat("/tokens/", name), "", std::move(body));
    EXPECT_EQ(made.status, 201) << made.body;
    return nlohmann::json::parse(made.body, nullptr, false).value("token", "");
  }
  // Creates a user who may read only `graph`, and returns a token of that user.
  std::string NewReader(std::string_view name, std::string_view graph) {
    EXPECT_EQ(Ask("PUT", StrCat("/users/", name), "", R"({"role":"none"})").status, 201);
    Grant(name, StrCat("allow read graph ", graph));
    return NewToken(name, StrCat(R"({"role":"reader","user":")", name, "\"}"));
  }
  void Grant(std::string_view user, std::string grant) {
    EXPECT_LT(Ask("POST", StrCat("/users/", user, "/grants"), "", std::move(grant)).status, 300);
  }

  // Returns a listener that is not connected. `login` is a token, or empty for `token`.
  FeedListener& NewListener(std::string path, std::string query, std::string_view login = {}) {
    http::Request request{.method = "GET",
                          .path = std::move(path),
                          .query = std::move(query),
                          .headers = {{"accept", "text/event-stream"}}};
    if (login.empty()) login = token;
    if (!login.empty()) request.headers.emplace_back("authorization", StrCat("Bearer ", login));
    return listeners_.emplace_back(cluster_.world(), NodeId(3000 + listeners_.size()), request);
  }
  FeedListener& Listen(NodeId at, std::string query, std::string_view login = {}) {
    FeedListener& listener = NewListener("/changes", std::move(query), login);
    listener.Connect(at);
    Settle();
    return listener;
  }
  FeedListener& Live(NodeId at, std::string_view select, std::string_view login = {}) {
    FeedListener& listener = NewListener("/sparql", "query=" + http::PercentEncode(select), login);
    listener.Connect(at);
    Settle();
    return listener;
  }
  // Runs the world for far less than a beat, so that only hints can bring a change.
  void Settle() { cluster_.world().RunFor(milliseconds(500)); }

  // The node that gets the requests, and the token that they show.
  NodeId node{1};
  std::string token;

 private:
  http::Response Call(http::Request request) {
    if (!token.empty()) request.headers.emplace_back("authorization", StrCat("Bearer ", token));
    return cluster_.Call(node, std::move(request)).value_or(http::Response{.status = 0});
  }

  SimCluster& cluster_;
  std::deque<FeedListener> listeners_;
};

// Returns the rows that a client has after the events of a live query, each as the values of its
// variables in the order of their names.
inline std::vector<std::string> LiveRows(const FeedListener& listener) {
  using nlohmann::json;
  std::vector<json> rows;
  for (const http::ServerEvent& event : listener.events) {
    json data = json::parse(event.data);
    if (event.type == "rows") rows = data["results"]["bindings"].get<std::vector<json>>();
    if (event.type != "delta") continue;
    const bool ordered = data.contains("added_at");
    for (size_t i = data["removed"].size(); i-- > 0;) {
      const auto row = ordered ? rows.begin() + data["removed_at"][i].get<ptrdiff_t>()
                               : std::ranges::find(rows, data["removed"][i]);
      EXPECT_TRUE(row < rows.end() && *row == data["removed"][i]) << event.data;
      if (row < rows.end()) rows.erase(row);
    }
    for (size_t i = 0; i < data["added"].size(); ++i) {
      rows.insert(ordered ? rows.begin() + data["added_at"][i].get<ptrdiff_t>() : rows.end(),
                  data["added"][i]);
    }
  }
  std::vector<std::string> texts;
  for (const json& row : rows) {
    std::string& text = texts.emplace_back();
    for (const json& term : row) StrAppend(&text, text.empty() ? "" : " ", term.value("value", ""));
  }
  return texts;
}

// Returns an update that inserts about `megabytes` of long literals with different subjects.
inline std::string LargeInsert(std::string_view name, int megabytes) {
  std::string update = "INSERT DATA { ";
  for (int i = 0; i < 16 * megabytes; ++i)
    StrAppend(&update, "<urn:", name, i, "> <urn:text> '", name, i, std::string(66'000, 'x'),
              "' . ");
  return update + "}";
}

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_TESTING_FEED_CLIENTS_H_
