// The queries, diffs, feeds and live queries of `everything`.
#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "core/rdf/patch.h"
#include "net/http/event_stream.h"
#include "node/feed/cursor.h"
#include "sim/everything/workload.h"
#include "sparql/protocol/moment.h"
#include "sparql/results/json_reader.h"

namespace quadraft::sim::everything {
namespace {

// Every row must change `data`. Returns the patch's id.
StatusOr<std::string> ApplyPatch(std::string_view patch, oracle::Dataset* data) {
  using Kind = rdf::PatchRow::Kind;
  QR_ASSIGN_OR_RETURN(const std::vector<rdf::PatchRow> rows, rdf::ParsePatch(patch));
  std::string id;
  for (const rdf::PatchRow& row : rows) {
    if (row.kind == Kind::kHeader && row.name == "id") id = row.value.value;
    if ((row.kind == Kind::kAdd && !data->Insert(row.quad)) ||
        (row.kind == Kind::kDelete && !data->Erase(row.quad)))
      return Internal("a row about ", row.quad.subject.value, " changes nothing in ", patch);
  }
  return id;
}

std::string Difference(const oracle::Dataset& expected, const oracle::Dataset& found) {
  return found == expected ? "" : "the client's copy differs by " + DescribeChange(expected, found);
}

// Brings `answer`, which is SPARQL's JSON, up to date with an event of a live query.
Status ApplyLiveEvent(std::string_view type, nlohmann::json data, nlohmann::json* answer) {
  if (type == "rows") *answer = {{"head", data["head"]}, {"results", data["results"]}};
  nlohmann::json& rows = (*answer)["results"]["bindings"];
  for (const nlohmann::json& row : data["removed"]) {
    const auto found = std::find(rows.begin(), rows.end(), row);
    if (found == rows.end()) return Internal("it removes a row that it lacks");
    rows.erase(found);
  }
  for (const nlohmann::json& row : data["added"]) rows.push_back(row);
  return OkStatus();
}

}  // namespace

StatusOr<oracle::Answer> Workload::AnswerOf(std::string_view json) {
  StatusOr<sparql::JsonResults> results = sparql::ReadJsonResults(json);
  QR_RETURN_IF_ERROR(Annotate(results.status(), "answers"));
  return oracle::Answer{
      results->boolean, std::move(results->variables), std::move(results->rows), {}};
}

Task<std::optional<oracle::Answer>> Workload::Query(Client& client, Outset start, Text query,
                                                    std::string transaction, Timestamp at) {
  http::Request request = SparqlRequest(start.caller, "query", StrCat(kPrologue, query.sent));
  if (!transaction.empty()) request.headers.emplace_back("quadraft-transaction", transaction);
  if (at != Timestamp()) request.query = StrCat("at=", at);
  const Answer answer = co_await Send(client, std::move(request));
  if (!answer.ok()) {
    CheckRefusal(start, answer);
    co_return std::nullopt;
  }
  // A read of one classic shard names that shard's last write, which may lie before other writes.
  if (at == Timestamp()) at = std::max(TimestampIn(answer), start.acknowledged);
  const StatusOr<oracle::Answer> rows = AnswerOf(answer.body);
  Fail(rows.ok() ? judge_.CheckAnswer(start, query, at, *rows) : rows.status());
  NoteSuccess(start.caller);
  const auto dataset = metadata_.now().datasets.find(start.caller.dataset);
  const bool infers = dataset != metadata_.now().datasets.end() && dataset->second.infers;
  if (infers && !query.inferred.empty() && rows.ok() && !rows->rows.empty())
    succeeded_.set(kInference);
  co_return rows.value_or(oracle::Answer());
}

Task<void> Workload::ReadOnce(Client& client) {
  const Outset start = DrawStart(client.random());
  co_await Query(client, start, DrawQuery(client.random()), "", Timestamp());
}

Task<void> Workload::Search(Client& client) {
  const Outset start = DrawStart(client.random());
  const auto found = co_await Query(client, start, DrawSearch(client.random()), "", Timestamp());
  if (found && !found->rows.empty()) succeeded_.set(kSearch);
}

Task<void> Workload::ReadPast(Client& client) {
  Random& random = client.random();
  if (timestamps_.empty()) co_return;
  const Outset start = DrawStart(random);
  const Timestamp from = timestamps_[random.Below(timestamps_.size())];
  const Timestamp to = timestamps_[random.Below(timestamps_.size())];
  if (random.OneIn(2)) {
    const Text query = Has(kSearch) && random.OneIn(3) ? DrawSearch(random) : DrawQuery(random);
    const auto read = co_await Query(client, start, query, "", from);
    if (read) succeeded_.set(kPast);
    co_return;
  }
  const Answer diff = co_await Send(
      client, RequestOf(start.caller, "GET", StrCat("/diff?from=", from, "&to=", to)));
  if (!diff.ok()) co_return CheckRefusal(start, diff);
  const auto contradiction = [&](const Standpoint& standpoint) {
    oracle::Dataset data = standpoint.Visible(judge_.StoredAt(from));
    const Status applied = ApplyPatch(diff.body, &data).status();
    return applied.ok() ? Difference(standpoint.Visible(judge_.StoredAt(to)), data)
                        : Message(applied);
  };
  Fail(Annotate(judge_.CheckRead(start, contradiction),
                StrCat("past: the diff from ", from, " to ", to)));
}

// Such a read may follow any earlier metadata, but its quads are those of one timestamp.
Task<void> Workload::ReadStale(Client& client) {
  Random& random = client.random();
  Outset start = DrawStart(random);
  start.metadata = 0;
  const Timestamp wanted = start.acknowledged;
  if (wanted == Timestamp()) co_return;
  const Text query = DrawQuery(random);
  http::Request request = SparqlRequest(start.caller, "query", StrCat(kPrologue, query.sent));
  constexpr std::string_view kForms[] = {
      "max-staleness=3000&after=", "consistency=local&after=", "consistency=local&at="};
  request.query = StrCat(kForms[random.Below(std::size(kForms))], wanted);
  const Answer answer = co_await Send(client, std::move(request));
  if (!answer.ok()) co_return CheckRefusal(start, answer);
  succeeded_.set(kStaleReads);
  const Timestamp at = TimestampIn(answer);
  if (at < wanted) Fail(Internal("past: a read after ", wanted, " has the timestamp ", at));
  Fail(judge_.CheckAnswer(start, query, at, AnswerOf(answer.body).value()));
}

Task<void> Workload::ReadAtTime(Client& client) {
  constexpr uint64_t kUnreached = uint64_t{1} << 40;
  const bool in_future = client.random().OneIn(4);
  const std::string time = sparql::FormatMomentTime(
      {client.env().clock().WallNow().unix_us - 1000 * client.random().Between(0, 4000)});
  const Outset start = DrawStart(client.random());
  const Text query = DrawQuery(client.random());
  http::Request request = SparqlRequest(start.caller, "query", StrCat(kPrologue, query.sent));
  request.query = StrCat("at=", in_future ? StrCat(kUnreached) : time);
  const Answer answer = co_await Send(client, std::move(request));
  if (!answer.ok()) {
    // The node's clock may be behind the client's, so either moment may lie in its future.
    const std::string_view reason = in_future ? "has not reached timestamp" : "is in the future";
    if (answer.status != 400 || answer.body.find(reason) == std::string::npos)
      CheckRefusal(start, answer);
    co_return;
  }
  const std::string_view mark = http::Find(answer.headers, "quadraft-mark");
  if (in_future || mark > time)
    Fail(Internal("past: a read at ", time, " shows a later moment ", mark));
  Fail(judge_.CheckAnswer(start, query, TimestampIn(answer), AnswerOf(answer.body).value()));
}

Outset Workload::BeginFollowing(Client& client) {
  Memory& memory = MemoryOf(client);
  if (memory.cursor.empty()) {
    memory.follower = DrawStart(client.random()).caller;
    memory.mirror = {};
  }
  return Begin(memory.follower);
}

Status Workload::CheckMirror(Outset start, std::string_view cursor,
                             const oracle::Dataset& mirror) const {
  QR_ASSIGN_OR_RETURN(const node::Cursor parsed, node::Cursor::Parse(cursor));
  // A stream must not pass on a write that began after its user had lost the right.
  start.metadata = std::max(start.metadata, judge_.MetadataBefore(parsed.at));
  const auto contradiction = [&](const Standpoint& standpoint) {
    return Difference(standpoint.Visible(judge_.StoredAt(parsed.at)), mirror);
  };
  return Annotate(judge_.CheckRead(start, contradiction), StrCat("at ", cursor));
}

Task<void> Workload::FollowFeed(Client& client) {
  const Outset start = BeginFollowing(client);
  Memory& memory = MemoryOf(client);
  const std::string target =
      memory.cursor.empty() ? "/changes?initial=true"
                            : StrCat("/changes?limit=", client.random().OneIn(3) ? 5 : 1'000'000,
                                     "&since=", memory.cursor);
  const Answer page = co_await Send(client, RequestOf(start.caller, "GET", target));
  if (page.status / 100 == 4) memory.cursor.clear();
  if (!page.ok()) co_return CheckRefusal(start, page);
  const StatusOr<std::string> id = ApplyPatch(page.body, &memory.mirror);
  const StatusOr<node::Cursor> cursor = id.ok() ? node::Cursor::Parse(*id) : id.status();
  if (!cursor.ok()) co_return Fail(Annotate(cursor.status(), "feed"));
  if (!std::exchange(memory.cursor, cursor->Text()).empty()) succeeded_.set(kFeed);
  Fail(Annotate(CheckMirror(start, memory.cursor, memory.mirror), "feed"));
}

Task<Workload::Answer> Workload::Listen(Client& client, http::Request request,
                                        std::function<Status(const http::ServerEvent&)> take) {
  request.headers.emplace_back("accept", http::kEventStreamType);
  Answer head;
  http::EventStreamParser parser;
  http::SendOptions options;
  options.timeout = milliseconds(client.random().Between(300, 1200));
  options.on_head = [&head](const http::Response& response) { head.status = response.status; };
  options.on_body = [&](std::string_view piece) {
    if (head.status != 200) return StrAppend(&head.body, piece);
    const std::vector<http::ServerEvent> events = parser.Feed(piece).value();
    for (const http::ServerEvent& event : events)
      Fail(Annotate(take(event), StrCat("feed: the event '", event.type, "'")));
  };
  co_await Send(client, std::move(request), std::move(options));
  co_return head;
}

// The connection may break after any event, so the mirror must be right for each cursor.
Task<void> Workload::FollowStream(Client& client) {
  Memory& memory = MemoryOf(client);
  if (client.random().OneIn(3)) memory.cursor.clear();
  const Outset start = BeginFollowing(client);
  std::function<Status(const http::ServerEvent&)> take =
      [&](const http::ServerEvent& event) -> Status {
    if (event.type == "reset") memory.cursor.clear();
    std::string id = event.id.value_or("");
    if (event.type == "change") {
      QR_ASSIGN_OR_RETURN(id, ApplyPatch(event.data, &memory.mirror));
    }
    if (id.empty()) return OkStatus();
    QR_ASSIGN_OR_RETURN(const node::Cursor cursor, node::Cursor::Parse(id));
    if (std::exchange(memory.cursor, cursor.Text()) == cursor.Text()) return OkStatus();
    return CheckMirror(start, memory.cursor, memory.mirror);
  };
  const std::string target =
      memory.cursor.empty() ? "/changes?initial=true" : "/changes?since=" + memory.cursor;
  const Answer head =
      co_await Listen(client, RequestOf(start.caller, "GET", target), std::move(take));
  if (head.status / 100 == 4) memory.cursor.clear();
  if (head.status != 200) CheckRefusal(start, head);
}

Task<void> Workload::FollowLiveQuery(Client& client) {
  const Outset start = DrawStart(client.random());
  const Text query = DrawQuery(client.random());
  http::Request request = SparqlRequest(start.caller, "query", StrCat(kPrologue, query.sent));
  nlohmann::json answer;
  std::function<Status(const http::ServerEvent&)> take =
      [&](const http::ServerEvent& event) -> Status {
    if (event.type == "end") return OkStatus();
    const nlohmann::json data = nlohmann::json::parse(event.data);
    QR_RETURN_IF_ERROR(ApplyLiveEvent(event.type, data, &answer));
    QR_ASSIGN_OR_RETURN(const oracle::Answer rows, AnswerOf(answer.dump()));
    if (event.type == "delta") succeeded_.set(kLiveQueries);
    return judge_.CheckAnswer(start, query, Timestamp(data.value("timestamp", uint64_t{0})), rows);
  };
  const Answer head = co_await Listen(client, std::move(request), std::move(take));
  if (head.status != 200) CheckRefusal(start, head);
}

}  // namespace quadraft::sim::everything
