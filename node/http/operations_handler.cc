#include "node/http/operations_handler.h"

#include <algorithm>
#include <initializer_list>
#include <map>
#include <utility>
#include <vector>

#include "absl/strings/str_split.h"
#include "net/http/percent.h"
#include "node/api/responses.h"
#include "node/base/errors.h"
#include "node/http/parameters.h"
#include "node/operations/operations.h"

namespace quadraft::node {
namespace {

using OperationsBody = Task<StatusOr<std::string>>;
using OperationsCall = MemberCalls::Request;

// The query string of a request, in which each parameter is known and occurs once.
class KnownParameters {
 public:
  static StatusOr<KnownParameters> Of(const http::Request& request,
                                      std::initializer_list<std::string_view> known) {
    QR_ASSIGN_OR_RETURN(const http::FormFields fields, http::ParseForm(request.query));
    KnownParameters parameters;
    for (const auto& [name, value] : fields) {
      if (std::ranges::find(known, name) == known.end())
        return InvalidArgument("this path takes no parameter '", name, "': see /openapi.json");
      if (!parameters.values_.emplace(name, value).second)
        return InvalidArgument("the parameter '", name, "' is given twice");
    }
    return parameters;
  }

  std::string Text(std::string_view name) const {
    const auto found = values_.find(name);
    return found == values_.end() ? std::string() : found->second;
  }
  StatusOr<uint64_t> Number(std::string_view name, uint64_t otherwise, uint64_t most) const {
    if (!values_.contains(name)) return otherwise;
    QR_ASSIGN_OR_RETURN(const uint64_t number, ParsePositive(name, Text(name)));
    if (number > most) return InvalidArgument(name, "=", number, ": the most is ", most);
    return number;
  }

 private:
  std::map<std::string, std::string, std::less<>> values_;
};

// Returns the number in the path segment that follows /`name`/. The path table has matched the
// path.
StatusOr<uint64_t> NumberInPath(std::string_view path, std::string_view name,
                                std::string_view what) {
  const std::string_view rest = path.substr(path.find(StrCat("/", name, "/")) + name.size() + 2);
  return ParsePositive(what, rest.substr(0, rest.find('/')));
}

StatusOr<bool> OnlyDryRunIn(const http::Request& request) {
  QR_RETURN_IF_ERROR(KnownParameters::Of(request, {"dry-run"}).status());
  return AsksForDryRun(request);
}

StatusOr<ChartRequest> DecodeChartRequest(const http::Request& request) {
  QR_ASSIGN_OR_RETURN(const KnownParameters given,
                      KnownParameters::Of(request, {"seconds", "names", "node", "by"}));
  QR_ASSIGN_OR_RETURN(const uint64_t length,
                      given.Number("seconds", 3600, kHistoryKept / seconds(1)));
  QR_ASSIGN_OR_RETURN(const uint64_t node, given.Number("node", 0, UINT64_MAX));
  ChartRequest charts{.length = seconds(static_cast<int64_t>(length)),
                      .names = absl::StrSplit(given.Text("names"), ',', absl::SkipEmpty()),
                      .node = NodeId(node),
                      .by_node = given.Text("by") == "node"};
  if (charts.names.empty() || charts.names.size() > ChartRequest::kNamesMax) {
    return InvalidArgument("names=NAME,NAME must name from 1 to ", ChartRequest::kNamesMax,
                           " metrics");
  }
  if (!charts.by_node && !given.Text("by").empty())
    return InvalidArgument("by=", given.Text("by"), ": expected by=node");
  return charts;
}

OperationsBody ListQueriesOfAll(Operations& operations, http::Request request) {
  const StatusOr<KnownParameters> given = KnownParameters::Of(request, {"limit"});
  QR_CO_RETURN_IF_ERROR(given.status());
  QR_CO_ASSIGN_OR_RETURN(
      const uint64_t limit,
      given->Number("limit", RemoteControl::kQueriesDefault, RemoteControl::kQueriesMax));
  const OperationsCall::Kind kind = request.path.ends_with("/slow")
                                        ? OperationsCall::SLOW_QUERIES
                                        : OperationsCall::RUNNING_QUERIES;
  const bool reads_all = operations.context().access.CheckReadsAll(request.by).ok();
  co_return co_await operations.remote().ListQueries(kind, static_cast<uint32_t>(limit), reads_all);
}

// Sends the call to the node that the path names.
OperationsBody AskNodeInPath(Operations& operations, std::string path, OperationsCall call) {
  QR_CO_ASSIGN_OR_RETURN(const uint64_t node, NumberInPath(path, "nodes", "node"));
  // The check of a drain surveys the other nodes in turn.
  const bool checks = call.kind() == OperationsCall::CHECK_DRAIN;
  const Duration timeout = (checks ? 3 : 1) * MemberCalls::kTimeout;
  MemberCalls::Reply reply =
      co_await operations.calls().Ask(NodeId(node), std::move(call), timeout);
  if (checks && absl::IsDeadlineExceeded(reply.status()))
    co_return FailedPrecondition(Message(reply.status()), ", so it cannot be drained");
  if (absl::IsUnimplemented(reply.status()))
    co_return FailedPrecondition(Message(reply.status()), ": ask that node directly");
  QR_CO_RETURN_IF_ERROR(reply.status());
  co_return std::move(*reply->mutable_text());
}

OperationsBody CancelQueryOfNode(Operations& operations, http::Request request) {
  OperationsCall call = MemberCalls::RequestOf(OperationsCall::CANCEL_QUERY);
  QR_CO_ASSIGN_OR_RETURN(const uint64_t id, NumberInPath(request.path, "queries", "query"));
  call.set_id(id);
  co_return co_await AskNodeInPath(operations, request.path, std::move(call));
}

OperationsBody DrainNode(Operations& operations, http::Request request) {
  QR_CO_ASSIGN_OR_RETURN(const bool dry_run, OnlyDryRunIn(request));
  OperationsCall call = MemberCalls::RequestOf(OperationsCall::DRAIN_STATE);
  if (request.method == "DELETE") call.set_kind(OperationsCall::UNDRAIN);
  if (request.method == "POST")
    call.set_kind(dry_run ? OperationsCall::CHECK_DRAIN : OperationsCall::DRAIN);
  co_return co_await AskNodeInPath(operations, request.path, std::move(call));
}

OperationsBody ReadLogOfNode(Operations& operations, http::Request request) {
  return AskNodeInPath(operations, std::move(request.path),
                       MemberCalls::RequestOf(OperationsCall::LOG));
}

OperationsBody DrawCharts(Operations& operations, http::Request request) {
  QR_CO_ASSIGN_OR_RETURN(ChartRequest charts, DecodeChartRequest(request));
  co_return co_await operations.charts().Json(std::move(charts));
}

OperationsBody ListEvents(Operations& operations, http::Request request) {
  const StatusOr<KnownParameters> given = KnownParameters::Of(request, {"limit", "before"});
  QR_CO_RETURN_IF_ERROR(given.status());
  QR_CO_ASSIGN_OR_RETURN(const uint64_t limit,
                         given->Number("limit", Events::kListedDefault, Events::kListedMax));
  QR_CO_ASSIGN_OR_RETURN(const uint64_t before, given->Number("before", 0, INT64_MAX));
  co_return co_await operations.events().Json(static_cast<uint32_t>(limit),
                                              static_cast<int64_t>(before));
}

OperationsBody MakeForecast(Operations& operations, http::Request request) {
  const StatusOr<KnownParameters> given = KnownParameters::Of(request, {"add"});
  QR_CO_RETURN_IF_ERROR(given.status());
  QR_CO_ASSIGN_OR_RETURN(const uint64_t added, given->Number("add", 0, Forecasts::kAddedNodesMax));
  co_return co_await operations.forecasts().Json(added);
}

OperationsBody AskDoctor(Operations& operations, http::Request request) {
  const Status known = KnownParameters::Of(request, {}).status();
  QR_CO_RETURN_IF_ERROR(known);
  co_return co_await operations.doctor().Json();
}

OperationsBody UndoMemberChange(Operations& operations, http::Request request) {
  QR_CO_ASSIGN_OR_RETURN(const bool dry_run, OnlyDryRunIn(request));
  QR_CO_ASSIGN_OR_RETURN(const uint64_t id, NumberInPath(request.path, "changes", "change"));
  co_return co_await operations.member_changes().Cancel(id, dry_run);
}

Task<void> SendOperationsBody(OperationsBody work, bool is_text, std::string accept,
                              http::ResponseWriter writer) {
  StatusOr<std::string> body = co_await std::move(work);
  if (!body.ok()) co_return RespondError(writer, body.status(), accept);
  if (is_text) co_return SendResponse(writer, TextResponse(200, *std::move(body)));
  if (body->empty()) co_return SendResponse(writer, http::Response{.status = 204});
  RespondJson(writer, *std::move(body));
}

}  // namespace

void OperationsHandler::Serve(Work work, http::Request request, http::ResponseWriter writer) {
  const OperationsContext& context = parts_.operations.context();
  std::string accept = AcceptOf(request);
  // A witness keeps no accounts, so it would take every operator for a reader of all graphs.
  if (context.storage.is_witness())
    return RespondError(writer, Unavailable("this node is a witness: ask another node"), accept);
  const bool is_text = request.path.ends_with("/log");
  context.tasks.Spawn(SendOperationsBody(work(parts_.operations, std::move(request)), is_text,
                                         std::move(accept), std::move(writer)));
}

void OperationsHandler::QueriesPage(http::Request request, http::ResponseWriter writer) {
  Serve(ListQueriesOfAll, std::move(request), std::move(writer));
}

void OperationsHandler::CancelQuery(http::Request request, http::ResponseWriter writer) {
  Serve(CancelQueryOfNode, std::move(request), std::move(writer));
}

void OperationsHandler::DrainPage(http::Request request, http::ResponseWriter writer) {
  Serve(DrainNode, std::move(request), std::move(writer));
}

void OperationsHandler::LogPage(http::Request request, http::ResponseWriter writer) {
  Serve(ReadLogOfNode, std::move(request), std::move(writer));
}

void OperationsHandler::HistoryPage(http::Request request, http::ResponseWriter writer) {
  Serve(DrawCharts, std::move(request), std::move(writer));
}

void OperationsHandler::EventsPage(http::Request request, http::ResponseWriter writer) {
  Serve(ListEvents, std::move(request), std::move(writer));
}

void OperationsHandler::ForecastPage(http::Request request, http::ResponseWriter writer) {
  Serve(MakeForecast, std::move(request), std::move(writer));
}

void OperationsHandler::DoctorPage(http::Request request, http::ResponseWriter writer) {
  Serve(AskDoctor, std::move(request), std::move(writer));
}

void OperationsHandler::CancelMemberChange(http::Request request, http::ResponseWriter writer) {
  Serve(UndoMemberChange, std::move(request), std::move(writer));
}

}  // namespace quadraft::node
