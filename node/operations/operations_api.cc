// The paths with which one node shows and controls all members, and their description.
#include "absl/strings/str_split.h"
#include "core/base/unavailable_here.h"
#include "node/api/call.h"
#include "node/feature/context.h"
#include "node/operations/operations.h"

namespace quadraft::node {
namespace {

using OperationsCall = MemberCalls::Request;

// A witness keeps no accounts, so it would take every operator for a reader of all graphs.
HttpAnswer OperateUnlessWitness(const Call& call, OperationFunction function) {
  if (call.Get<OperationsContext>().storage.is_witness())
    co_return UnavailableHere("this node is a witness: ask another node");
  co_return co_await function(call);
}

template <OperationsCall::Kind kKind>
HttpAnswer ListQueriesOfAll(const Call& call) {
  const auto limit = static_cast<uint32_t>(call.Number("limit", RemoteControl::kQueriesDefault));
  const StatusOr<std::string> page =
      co_await call.Get<Operations>().remote().ListQueries(kKind, limit, call.MayReadAll());
  co_return JsonTextResponse(page);
}

// Sends a request to the node that the path names, and answers with its text.
HttpAnswer AskNodeInPath(const Call& call, OperationsCall::Kind kind, uint64_t id = 0) {
  QR_CO_ASSIGN_OR_RETURN(const uint64_t node, call.SegmentNumber("node"));
  OperationsCall request = MemberCalls::RequestOf(kind);
  request.set_id(id);
  // The check of a drain surveys the other nodes in turn.
  const bool checks = kind == OperationsCall::CHECK_DRAIN;
  const Duration timeout = (checks ? 3 : 1) * MemberCalls::kTimeout;
  const MemberCalls::Reply reply =
      co_await call.Get<Operations>().calls().Ask(NodeId(node), std::move(request), timeout);
  if (checks && absl::IsDeadlineExceeded(reply.status()))
    co_return FailedPrecondition(Message(reply.status()), ", so it cannot be drained");
  if (absl::IsUnimplemented(reply.status()))
    co_return FailedPrecondition(Message(reply.status()), ": ask that node directly");
  QR_CO_RETURN_IF_ERROR(reply.status());
  if (kind == OperationsCall::LOG) co_return TextResponse(200, reply->text());
  co_return reply->text().empty() ? NoContent() : JsonTextResponse(reply->text());
}

template <OperationsCall::Kind kKind>
HttpAnswer PassToMember(const Call& call) {
  return AskNodeInPath(call, kKind);
}

HttpAnswer CancelQueryOfMember(const Call& call) {
  QR_CO_ASSIGN_OR_RETURN(const uint64_t id, call.SegmentNumber("query", 1));
  co_return co_await AskNodeInPath(call, OperationsCall::CANCEL_QUERY, id);
}

HttpAnswer DrainMember(const Call& call) {
  return AskNodeInPath(call, call.dry_run() ? OperationsCall::CHECK_DRAIN : OperationsCall::DRAIN);
}

HttpAnswer DrawCharts(const Call& call) {
  const uint64_t length = call.Number("seconds", 3600);
  ChartRequest charts{.length = seconds(static_cast<int64_t>(length)),
                      .names = absl::StrSplit(call.Text("names"), ',', absl::SkipEmpty()),
                      .node = NodeId(call.Number("node")),
                      .by_node = call.Text("by") == "node"};
  if (charts.names.empty() || charts.names.size() > ChartRequest::kNamesMax) {
    co_return InvalidArgument("names=NAME,NAME must name from 1 to ", ChartRequest::kNamesMax,
                              " metrics");
  }
  if (!charts.by_node && !call.Text("by").empty())
    co_return InvalidArgument("by=", call.Text("by"), ": expected by=node");
  co_return JsonTextResponse(co_await call.Get<Operations>().charts().Page(std::move(charts)));
}

HttpAnswer ListEvents(const Call& call) {
  const auto limit = static_cast<uint32_t>(call.Number("limit", Events::kListedDefault));
  const auto before = static_cast<int64_t>(call.Number("before"));
  co_return JsonTextResponse(co_await call.Get<Operations>().events().Page(limit, before));
}

HttpAnswer MakeForecast(const Call& call) {
  co_return JsonTextResponse(co_await call.Get<Operations>().forecasts().Page(call.Number("add")));
}

HttpAnswer AskDoctor(const Call& call) {
  co_return JsonTextResponse(co_await call.Get<Operations>().doctor().Page());
}

HttpAnswer UndoMemberChange(const Call& call) {
  QR_CO_ASSIGN_OR_RETURN(const uint64_t id, call.SegmentNumber("change"));
  MemberChanges& changes = call.Get<Operations>().member_changes();
  co_return JsonTextResponse(co_await changes.Cancel(id, call.dry_run()));
}

void InstallOperations(const FeatureContext& context) {
  ServiceSet& services = context.services;
  services.Add<Operations>(services.Get<OperationsContext>(), services.Get<Keys>());
}

constexpr ParameterRules kChartRules = {.missing = {}, .choice = {}};
static_assert(RemoteControl::kQueriesMax == Events::kListedMax, "they share a parameter");

// clang-format off
constexpr Path kOperationsPaths[] = {
    Spec("/cluster/queries", auth::kOperate, "Lists the queries that are running on all nodes.",
         {OnGet(ListQueriesOfAll<OperationsCall::RUNNING_QUERIES>).With("limit.cluster")
              .Returns("ClusterQueries 400")}),
    Spec("/cluster/queries/slow", auth::kOperate,
         "Lists the slowest queries and updates of all nodes in the last hour.",
         {OnGet(ListQueriesOfAll<OperationsCall::SLOW_QUERIES>).With("limit.cluster")
              .Returns("ClusterQueries 400").See("operations.md")}),
    Spec("/cluster/history", auth::kSee,
         "Returns the rates, sums and percentiles of metrics over all nodes, for charts.",
         {OnGet(DrawCharts).Under(kChartRules).With("seconds names.charts node.charts by.charts")
              .Returns("ClusterHistory 400 404").See("metrics.md")}),
    Spec("/nodes/ID/queries/QUERY", auth::kOperate, "Cancels a query that is running on a member.",
         {OnDelete(CancelQueryOfMember).Under(kUndecoded).Returns("Done 400 404 412 504")})
        .In(DatasetScope::kIgnored),
    Spec("/nodes/ID/drain", auth::kSee, auth::kOperate,
         "Takes a member out of service, or puts it back.",
         {OnGet(PassToMember<OperationsCall::DRAIN_STATE>, "Reports whether a member is being drained.")
              .Tolerates("dry-run.change").Returns("Drain 400 404 412 504"),
          OnPost(DrainMember, "Drains a member: it hands over leadership and reports that it is not ready.")
              .With("dry-run.change").Returns("Drained 400 404 412 504"),
          OnDelete(PassToMember<OperationsCall::UNDRAIN>, "Puts a member back into service.")
              .Tolerates("dry-run.change").Returns("Drain 400 404 412 504")}),
    Spec("/nodes/ID/log", auth::kOperate, "Returns the last megabyte of a member's log.",
         {OnGet(PassToMember<OperationsCall::LOG>).Under(kUndecoded).Returns("Text 400 404 412 504")}),
    Spec("/members/changes/ID", auth::kOperate,
         "Cancels a change of a classic cluster's members that `GET /tasks` lists.",
         {OnDelete(UndoMemberChange).With("dry-run.change").Returns("ChangeCancelled 400 404 @commit")
              .See("operations.md")}),
    Spec("/events", auth::kOperate,
         "Lists what has happened in the cluster, with the newest event first.",
         {OnGet(ListEvents).With("limit.cluster before.events").Returns("Events 400").See("operations.md")}),
    Spec("/forecast", auth::kSee,
         "Says when disks, memory and processors run out, and which capacity is idle.",
         {OnGet(MakeForecast).With("add.forecast").Returns("Forecast 400").See("capacity.md")}),
    Spec("/doctor", auth::kOperate, "Flags anomalies, and names their likely causes.",
         {OnGet(AskDoctor).Returns("Diagnosis 400").See("doctor.md")}),
};

constexpr openapi::Parameter kOperationsParameters[] = {
    {"limit.cluster", "query", "integer", "The most rows to list, up to 1000. The default is 100.",
     false, 1, Events::kListedMax},
    {"before.events", "query", "integer", "Lists only the events before this time, in Unix milliseconds.",
     false, 1, INT64_MAX},
    {"names.charts", "query", "string", "Up to 32 metrics, separated by commas. A histogram has no suffix.", true},
    {"node.charts", "query", "integer", "The only node whose samples are wanted.", false, 1},
    {"by.charts", "query", "'node'", "Returns the series of each node in place of the totals."},
    {"add.forecast", "query", "integer", "The number of further nodes whose effect is wanted.",
     false, 1, Forecasts::kAddedNodesMax},
};

constexpr openapi::Response kOperationsResponses[] = {
    {"ClusterQueries", 200, "The body lists the queries, with the longest first.", "application/json=ClusterQueries"},
    {"ClusterHistory", 200, "The body has the series.", "application/json=ClusterHistory"},
    {"Drained", 200, "The body is the state of the draining, or the dry run.", "application/json=Drain|DryRun"},
    {"ChangeCancelled", 200, "The body is the restored membership, or the dry run.", "application/json=Members|DryRun"},
    {"Events", 200, "The body lists the events.", "application/json=Events"},
    {"Forecast", 200, "The body is the forecast.", "application/json=Forecast"},
    {"Diagnosis", 200, "The body lists the findings.", "application/json=Diagnosis"},
};

constexpr openapi::Schema kOperationsSchemas[] = {
    {"UnknownNode", "A member whose part of the answer is missing.", "node:integer error:string"},
    {"ClusterQueries", "The queries of all nodes. `omitted` counts those beyond the limit.",
     "queries:RunningQuery[]|SlowQuery[] omitted:integer unknown:UnknownNode[]"},
    {"ClusterHistory", "Points that are `step_s` seconds apart. The last is at `end`, in Unix seconds.",
     "step_s:integer end:integer unknown:UnknownNode[] series:ClusterSeries[]"},
    {"ClusterSeries",
     "One statistic of a metric. A gauge has its `sum` over the nodes, a counter its `rate` per second, "
     "and both have the `max` of one node. A histogram has its `rate`, its percentiles in seconds, and in "
     "`busy` the observed seconds per second. A missing point is null.",
     "name:string labels:string{} node?:integer statistic:'sum'|'rate'|'max'|'busy'|'p50'|'p90'|'p99' "
     "values:any[]"},
    {"Events", "A page of events. `next_before` is the parameter `before` of the next page, if there is one.",
     "events:Event[] next_before?:integer unknown:UnknownNode[]"},
    {"Event", "Something that has happened, at the time of the node that saw it first.",
     "unix_ms:integer kind:'node'|'member'|'leader'|'shard'|'setting'|'alert'|'disk'|'backup'|'upgrade' "
     "text:string"},
    {"Forecast",
     "The use of resources and its trend. In an elastic cluster, `sizes` describes the whole cluster as it "
     "is and with further nodes.",
     "nodes_wanted?:integer nodes:NodeForecast[] sizes:ClusterSize[] idle:IdleCapacity[] "
     "unknown:UnknownNode[]"},
    {"NodeForecast", "The resources of one node, by its `samples` over `span_s` seconds.",
     "node:integer samples:integer span_s:integer disk?:Resource memory?:Resource processor?:Resource"},
    {"ClusterSize",
     "The cluster with `added` more nodes. Its processors are counted in nodes. `requests_per_second` is "
     "an estimate for small, evenly spread requests.",
     "added:integer nodes:integer disk:Resource processor:Resource requests_per_second?:number"},
    {"Resource",
     "Bytes, or a share of the processors. `peak` is the busiest hour of the last week. The trend is absent "
     "while there are too few samples, and the times are absent unless the use clearly grows.",
     "used:number limit:number peak:number per_day?:number per_day_error?:number window_s?:integer "
     "runs_out_s?:integer earliest_s?:integer latest_s?:integer"},
    {"IdleCapacity", "Capacity that is not needed within 30 days.",
     "resource:'nodes'|'disk'|'memory'|'processor' nodes:integer[] what:string"},
    {"Diagnosis",
     "The findings about so many `nodes`, with the likeliest root cause first. Each node's baselines rest "
     "on at least `learned_s` seconds of samples.",
     "findings:Finding[] nodes:integer learned_s:integer unknown:UnknownNode[]"},
    {"Finding", "An anomaly with its likely cause, the observations behind it, and the next command.",
     "cause:string nodes:integer[] shard?:integer what:string evidence:string[] advice:string command:string"},
};
// clang-format on

constexpr openapi::Placeholder kOperationsPlaceholders[] = {
    openapi::Verbatim("changes", "The id of the change, as `GET /tasks` lists it."),
};

}  // namespace

ApiPart OperationsApi() {
  return {.paths = kOperationsPaths,
          .parameters = kOperationsParameters,
          .responses = kOperationsResponses,
          .schemas = kOperationsSchemas,
          .placeholders = kOperationsPlaceholders,
          .around = OperateUnlessWitness};
}

const Feature kOperationsFeature = {.install = InstallOperations, .api = OperationsApi};

}  // namespace quadraft::node
