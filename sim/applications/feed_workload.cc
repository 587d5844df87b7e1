#include "sim/applications/feed_workload.h"

#include <nlohmann/json.hpp>
#include <utility>

#include "net/http/percent.h"
#include "sim/workloads/rights_workload.h"

namespace quadraft::sim {
namespace {

constexpr Duration kFeedRetryDelay = milliseconds(200);
constexpr int kFeedFinalTries = 30;
constexpr std::pair<std::string_view, std::string_view> kFeedFilters[] = {
    {"", ""}, {"pred", "urn:feed:value"}, {"subj", "urn:feed:s1"}, {"graph", "urn:feed:g1"}};
// Its read set moves with the links. Every user may read the graph 0.
constexpr std::string_view kFeedLiveQuery =
    "SELECT ?v { GRAPH <urn:feed:g0> { <urn:feed:s0> <urn:feed:link> ?t . ?t <urn:feed:value> ?v "
    "}}";

std::multiset<std::string> FeedLiveRowsOf(const oracle::Dataset& data) {
  std::multiset<std::string> rows;
  const oracle::Graph& graph = data.graph(rdf::Term::Iri(FeedGraph(0)));
  for (const oracle::Triple& link : graph) {
    if (link.subject.value != "urn:feed:s0" || link.predicate.value != "urn:feed:link") continue;
    for (const oracle::Triple& value : graph) {
      if (value.subject == link.object && value.predicate.value == "urn:feed:value")
        rows.insert(value.object.value);
    }
  }
  return rows;
}

std::string BearerIn(const std::string& body) {
  return StrCat("Bearer ", nlohmann::json::parse(body).value("token", ""));
}

}  // namespace

FeedWorkload::FeedWorkload(WorkloadContext context, const FeedOptions& options)
    : ClientWorkload(context, "feed", options.clients),
      options_(options),
      addresses_(context.addresses),
      truth_{.history = context.committed} {
  if (options_.logins) truth_.readable = {1};
  for (int i = options_.writers + 1; i < options_.clients.clients; ++i) {
    const auto [parameter, value] = kFeedFilters[mirrors_.size() % std::size(kFeedFilters)];
    mirrors_.emplace_back(truth_, parameter, value);
  }
}

void FeedWorkload::AskOnly(const std::vector<std::string>& addresses) {
  ClientWorkload::AskOnly(addresses);
  addresses_ = addresses;
}

void FeedWorkload::OnNewCluster(History* committed, Loss loss) {
  ClientWorkload::OnNewCluster(committed, loss);
  truth_.history = committed;
  for (FeedMirror& mirror : mirrors_) mirror.OnNewCluster();
}

std::string FeedWorkload::Summary() const {
  int changes = 0, resets = 0;
  for (const FeedMirror& mirror : mirrors_) {
    changes += mirror.changes();
    resets += mirror.resets();
  }
  return StrCat(ClientWorkload::Summary(), ", changes ", changes, ", resets ", resets,
                ", live events ", live_events_);
}

Task<std::string> FeedWorkload::Establish(Client& client, http::Request request) {
  while (true) {
    http::Request attempt = request;
    if (attempt.path.ends_with('#'))
      attempt.path.replace(attempt.path.size() - 1, 1, StrCat(next_name_++));
    const Answer answer = co_await client.Send(std::move(attempt));
    // The first admin's token is valid only until an earlier attempt has succeeded.
    if (answer.ok() || (answer.status == 401 && request.path == "/users/root"))
      co_return answer.body;
    co_await Sleep(client.env().executor(), kFeedRetryDelay);
  }
}

Task<void> FeedWorkload::Prepare(Client& client) {
  if (!options_.logins) co_return;
  const auto put = [](std::string path, std::string body) {
    return http::Request{.method = "PUT", .path = std::move(path), .body = std::move(body)};
  };
  client.LogIn(StrCat("Bearer ", kFirstAdminToken));
  co_await Establish(client, put("/users/root", R"({"role":"admin","password":"correct horse"})"));
  client.LogIn(AdminAuthorization());
  admin_ =
      BearerIn(co_await Establish(client, put("/tokens/a#", R"({"user":"root","role":"admin"})")));
  client.LogIn(admin_);
  co_await Establish(client, put("/users/reader", R"({"role":"none"})"));
  http::Request grant = put("/users/reader/grants", "allow read graph " + FeedGraph(0));
  grant.method = "POST";
  co_await Establish(client, grant);
  reader_ = BearerIn(
      co_await Establish(client, put("/tokens/r#", R"({"user":"reader","role":"reader"})")));
}

Task<void> FeedWorkload::Operate(Client& client) {
  const bool writes = client.index() < options_.writers;
  client.LogIn(writes ? admin_ : reader_);
  if (client.index() == 0 && !finalized_) {
    http::Request finalize{.method = "POST", .path = "/upgrade"};
    finalized_ = (co_await client.Send(std::move(finalize))).ok();
  }
  if (writes) {
    if (options_.logins && client.index() == 0 && client.random().OneIn(12))
      co_await ChangeRights(client);
    co_return co_await Write(client);
  }
  if (client.index() == options_.writers) co_return co_await FollowLiveQuery(client);
  const auto mirror = static_cast<size_t>(client.index() - options_.writers - 1);
  if (mirror == 0 && !feed_exists_) {
    http::Request create{.method = "PUT", .path = "/feeds/mirror"};
    feed_exists_ = (co_await client.Send(std::move(create))).ok();
  }
  if (client.random().OneIn(2)) {
    co_await ReadEvents(client, mirror);
  } else {
    std::string more = StrCat("&limit=", client.random().OneIn(2) ? 3 : 1000);
    if (client.random().OneIn(3)) more += "&wait=1";
    co_await ReadPage(client, mirror, std::move(more));
  }
  const std::optional<node::Cursor> cursor = mirrors_[mirror].cursor();
  if (mirror != 0 || !cursor) co_return;
  http::Request ack{.method = "POST", .path = "/feeds/mirror/ack", .body = cursor->Text()};
  const Answer stored = co_await client.Send(std::move(ack));
  if (stored.status == 400) Fail(Internal("feed: an acknowledgement is refused: ", stored.body));
}

Task<void> FeedWorkload::Write(Client& client) {
  Random& random = client.random();
  const auto subject = [&] {
    return StrCat("<urn:feed:s", random.OneIn(4) ? 0 : random.Between(0, options_.subjects - 1),
                  ">");
  };
  std::string text, last;
  for (int64_t operations = random.Between(1, 3); operations > 0; --operations) {
    const int number = random.OneIn(2) ? 0 : static_cast<int>(random.Below(kFeedGraphs));
    const std::string graph = StrCat("GRAPH <", FeedGraph(number), ">");
    const std::string first = subject(), second = subject();
    last = first;
    const int64_t value = int64_t{rights_version_} * kFeedValuesPerVersion +
                          random.Between(0, kFeedValuesPerVersion - 1);
    if (!text.empty()) text += " ; ";
    if (random.OneIn(40)) {
      StrAppend(&text, "DROP SILENT ", graph);
    } else if (random.OneIn(3)) {
      StrAppend(&text, "DELETE WHERE { ", graph, " { ", first, " ?p ?o } }");
    } else {
      StrAppend(&text, "INSERT DATA { ", graph, " { ", first, " <urn:feed:link> ", second, " . ",
                second, " <urn:feed:value> ", value, " } }");
    }
  }
  // Updates of hot subjects may share a transaction, which the history allows only if they read.
  if (text.find("DELETE WHERE") == std::string::npos && text.find("DROP") == std::string::npos)
    StrAppend(&text, " ; DELETE WHERE { ", last, " <urn:feed:unused> ?o }");
  const Answer answer = co_await client.Update(std::move(text));
  client.Count(answer.outcome);
  if (answer.ok()) client.Acknowledged();
}

Task<void> FeedWorkload::ChangeRights(Client& client) {
  if (rights_frozen_) co_return;
  const int graph = static_cast<int>(client.random().Between(1, kFeedGraphs - 1));
  const bool gives = (truth_.readable.back() >> graph & 1) == 0;
  const std::string grant = "allow read graph " + FeedGraph(graph);
  http::Request request{.method = gives ? "POST" : "DELETE", .path = "/users/reader/grants"};
  if (gives) request.body = grant;
  if (!gives) request.query = "grant=" + http::PercentEncode(grant);
  truth_.readable.push_back(truth_.readable.back() ^ (1u << graph));
  const Answer answer = co_await client.Send(std::move(request));
  // A change with an unknown outcome may still happen, so no other may follow it.
  rights_frozen_ = answer.outcome == Outcome::kUnknown;
  if (answer.ok()) ++rights_version_;
  if (answer.outcome == Outcome::kFail) truth_.readable.pop_back();
}

std::string FeedWorkload::QueryOf(size_t mirror) const {
  const bool named = mirror == 0 && feed_exists_;
  const std::string filter = named ? "feed=mirror" : mirrors_[mirror].filter_query();
  return StrCat(filter, filter.empty() ? "" : "&", mirrors_[mirror].StartQuery());
}

// A cluster has no feed until its formats are finalized, and a restore may lose a named one.
bool FeedWorkload::IsExcused(int status) const {
  return status == 0 || status == 404 || status == 412 || status == 429 || status >= 500;
}

Task<int> FeedWorkload::ReadPage(Client& client, size_t mirror, std::string more) {
  http::Request request{.method = "GET", .path = "/changes", .query = QueryOf(mirror) + more};
  const Answer answer = co_await client.Send(std::move(request));
  client.Count(answer.outcome);
  if (answer.ok() || answer.status == 412) client.Acknowledged();
  if (answer.status == 404) feed_exists_ = false;
  if (answer.ok()) {
    Fail(mirrors_[mirror].TakePage(answer.body));
  } else if (answer.status == 410) {
    Fail(mirrors_[mirror].TakeReset(answer.body));
  } else if (!IsExcused(answer.status)) {
    Fail(Internal("feed: a page is refused with ", answer.status, ": ", answer.body));
  }
  co_return answer.status;
}

Task<void> FeedWorkload::Listen(Client& client, http::Request request, EventHandler handle) {
  Random& random = client.random();
  request.headers.emplace_back("accept", http::kEventStreamType);
  if (!reader_.empty()) request.headers.emplace_back("authorization", reader_);
  int64_t blocks_left = random.OneIn(3) ? random.Between(1, 12) : INT64_MAX;
  int status = 0;
  http::EventStreamParser parser;
  http::SendOptions options;
  options.timeout = milliseconds(random.Between(100, 1500));
  options.on_head = [&status](const http::Response& head) { status = head.status; };
  options.on_body = [&](std::string_view piece) {
    if (status != 200) return;
    const std::vector<http::ServerEvent> events = parser.Feed(piece).value();
    for (size_t i = 0; i < events.size() && blocks_left > 0; ++i, --blocks_left) {
      const http::ServerEvent& event = events[i];
      if (event.type != "end" && !event.type.empty()) client.Acknowledged();
      if (event.type == "end" && !IsExcused(nlohmann::json::parse(event.data).value("status", 0)))
        Fail(Internal("feed: a stream ends with ", event.data));
      Fail(handle(event));
    }
  };
  http::HttpClient connection(client.env(), addresses_[random.Below(addresses_.size())],
                              {.connect_timeout = milliseconds(500)});
  const auto send = [&](Callback<StatusOr<http::Response>>::Done done) {
    connection.Send(std::move(request), std::move(options), std::move(done));
  };
  (co_await Callback<StatusOr<http::Response>>(send)).IgnoreError();
  client.Count(status == 200 ? Outcome::kOk : Outcome::kFail);
  if (status == 412) client.Acknowledged();
  if (status != 200 && !IsExcused(status))
    Fail(Internal("feed: a stream is refused with ", status));
}

Task<void> FeedWorkload::ReadEvents(Client& client, size_t index) {
  FeedMirror& mirror = mirrors_[index];
  http::Request request{.method = "GET", .path = "/changes", .query = QueryOf(index)};
  if (!mirror.last_id().empty()) request.headers.emplace_back("last-event-id", mirror.last_id());
  mirror.OnNewStream();
  EventHandler handle = [&mirror](const http::ServerEvent& event) {
    return mirror.TakeEvent(event);
  };
  co_await Listen(client, std::move(request), std::move(handle));
}

Task<void> FeedWorkload::FollowLiveQuery(Client& client) {
  http::Request request{
      .method = "GET", .path = "/sparql", .query = "query=" + http::PercentEncode(kFeedLiveQuery)};
  std::multiset<std::string> rows;
  EventHandler handle = [this, &rows](const http::ServerEvent& event) {
    return CheckLiveEvent(event, &rows);
  };
  co_await Listen(client, std::move(request), std::move(handle));
}

Status FeedWorkload::CheckLiveEvent(const http::ServerEvent& event,
                                    std::multiset<std::string>* rows) {
  if (event.type == "end") return OkStatus();
  ++live_events_;
  nlohmann::json data = nlohmann::json::parse(event.data);
  if (event.type == "rows") rows->clear();
  for (nlohmann::json& row : data["removed"]) {
    const auto found = rows->find(row["v"].value("value", ""));
    if (found == rows->end()) return Internal("feed: a live query removes a row that it lacks");
    rows->erase(found);
  }
  for (nlohmann::json& row : event.type == "rows" ? data["results"]["bindings"] : data["added"])
    rows->insert(row["v"].value("value", ""));
  const Timestamp at(data.value("timestamp", uint64_t{0}));
  if (*rows == FeedLiveRowsOf(CommittedAt(*truth_.history, at))) return OkStatus();
  return Internal("feed: a live query has a wrong answer after ", event.data);
}

// A page without a limit reaches the present, so each mirror then equals the final dataset.
Task<void> FeedWorkload::FinalReads(Client& client) {
  client.LogIn(reader_);
  for (size_t mirror = 0; mirror < mirrors_.size(); ++mirror) {
    int status = 0;
    for (int tries = 0; status != 200 && status != 412 && tries < kFeedFinalTries; ++tries) {
      if (tries > 0) co_await Sleep(client.env().executor(), kFeedRetryDelay);
      status = co_await ReadPage(client, mirror, "&limit=1000000");
    }
    if (status != 200 && status != 412) Fail(Internal("feed: a healthy cluster answers ", status));
  }
}

}  // namespace quadraft::sim
