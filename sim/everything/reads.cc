// The queries, diffs, feeds and live queries of `everything`.
#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "core/rdf/patch.h"
#include "net/http/event_stream.h"
#include "node/feed/cursor.h"
#include "sim/everything/workload.h"
#include "sparql/results/json_reader.h"

namespace quadraft::sim::everything {
namespace {

StatusOr<oracle::Answer> AnswerOf(std::string_view json) {
  StatusOr<sparql::JsonResults> results = sparql::ReadJsonResults(json);
  QR_RETURN_IF_ERROR(Annotate(results.status(), "answers"));
  return oracle::Answer{
      results->boolean, std::move(results->variables), std::move(results->rows), {}};
}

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

Task<void> Workload::FollowFeed(Client& client) {
  Memory& memory = MemoryOf(client);
  if (memory.cursor.empty()) {
    memory.follower = DrawStart(client.random()).caller;
    memory.mirror = {};
  }
  const Outset start = Begin(memory.follower);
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
  const auto contradiction = [&](const Standpoint& standpoint) {
    return Difference(standpoint.Visible(judge_.StoredAt(cursor->at)), memory.mirror);
  };
  Fail(Annotate(judge_.CheckRead(start, contradiction), "feed: at " + memory.cursor));
}

Task<void> Workload::FollowLiveQuery(Client& client) {
  const Outset start = DrawStart(client.random());
  const Text query = DrawQuery(client.random());
  http::Request request = SparqlRequest(start.caller, "query", StrCat(kPrologue, query.sent));
  request.headers.emplace_back("accept", http::kEventStreamType);
  nlohmann::json answer;
  const auto take = [&](const http::ServerEvent& event) -> Status {
    if (event.type == "end") return OkStatus();
    const nlohmann::json data = nlohmann::json::parse(event.data);
    QR_RETURN_IF_ERROR(ApplyLiveEvent(event.type, data, &answer));
    QR_ASSIGN_OR_RETURN(const oracle::Answer rows, AnswerOf(answer.dump()));
    if (event.type == "delta") succeeded_.set(kLiveQueries);
    return judge_.CheckAnswer(start, query, Timestamp(data.value("timestamp", uint64_t{0})), rows);
  };
  Answer head;
  http::EventStreamParser parser;
  http::SendOptions options;
  options.timeout = milliseconds(client.random().Between(300, 1200));
  options.on_head = [&head](const http::Response& response) { head.status = response.status; };
  options.on_body = [&](std::string_view piece) {
    if (head.status != 200) return StrAppend(&head.body, piece);
    const std::vector<http::ServerEvent> events = parser.Feed(piece).value();
    for (const http::ServerEvent& event : events) Fail(Annotate(take(event), "feed: a live query"));
  };
  co_await Send(client, std::move(request), std::move(options));
  if (head.status != 200) CheckRefusal(start, head);
}

}  // namespace quadraft::sim::everything
