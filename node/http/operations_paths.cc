// The paths with which one node shows and controls all members, and their description.
#include "node/http/api_parts.h"
#include "node/http/operations_handler.h"

namespace quadraft::node {
namespace {

// clang-format off
constexpr Path kOperationsPaths[] = {
    Path("/cluster/queries", auth::kOperate, "Lists the queries that are running on all nodes.",
         {OnGet().With("limit.cluster").Returns("ClusterQueries 400")})
        .StreamedBy<&OperationsHandler::QueriesPage>(),
    Path("/cluster/queries/slow", auth::kOperate,
         "Lists the slowest queries and updates of all nodes in the last hour.",
         {OnGet().With("limit.cluster").Returns("ClusterQueries 400").See("operations.md")})
        .StreamedBy<&OperationsHandler::QueriesPage>(),
    Path("/cluster/history", auth::kSee,
         "Returns the rates, sums and percentiles of metrics over all nodes, for charts.",
         {OnGet().With("seconds names.charts node.charts by.charts")
              .Returns("ClusterHistory 400 404").See("metrics.md")})
        .StreamedBy<&OperationsHandler::HistoryPage>(),
    Path("/nodes/ID/queries/QUERY", auth::kOperate, "Cancels a query that is running on a member.",
         {OnDelete().Returns("Done 400 404 412 504")})
        .In(DatasetScope::kIgnored).StreamedBy<&OperationsHandler::CancelQuery>(),
    Path("/nodes/ID/drain", auth::kSee, auth::kOperate,
         "Takes a member out of service, or puts it back.",
         {OnGet("Reports whether a member is being drained.").Returns("Drain 400 404 412 504"),
          OnPost("Drains a member: it hands over leadership and reports that it is not ready.")
              .With("dry-run.change").Returns("Drained 400 404 412 504"),
          OnDelete("Puts a member back into service.").Returns("Drain 400 404 412 504")})
        .StreamedBy<&OperationsHandler::DrainPage>(),
    Path("/nodes/ID/log", auth::kOperate, "Returns the last megabyte of a member's log.",
         {OnGet().Returns("Text 400 404 412 504")}).StreamedBy<&OperationsHandler::LogPage>(),
    Path("/members/changes/ID", auth::kOperate,
         "Cancels a change of a classic cluster's members that `GET /tasks` lists.",
         {OnDelete().With("dry-run.change").Returns("ChangeCancelled 400 404 @commit")
              .See("operations.md")}).StreamedBy<&OperationsHandler::CancelMemberChange>(),
    Path("/events", auth::kOperate,
         "Lists what has happened in the cluster, with the newest event first.",
         {OnGet().With("limit.cluster before.events").Returns("Events 400").See("operations.md")})
        .StreamedBy<&OperationsHandler::EventsPage>(),
    Path("/forecast", auth::kSee,
         "Says when disks, memory and processors run out, and which capacity is idle.",
         {OnGet().With("add.forecast").Returns("Forecast 400").See("capacity.md")})
        .StreamedBy<&OperationsHandler::ForecastPage>(),
    Path("/doctor", auth::kOperate, "Flags anomalies, and names their likely causes.",
         {OnGet().Returns("Diagnosis 400").See("doctor.md")})
        .StreamedBy<&OperationsHandler::DoctorPage>(),
};

constexpr openapi::Parameter kOperationsParameters[] = {
    {"limit.cluster", "query", "integer", "The most rows to list, up to 1000. The default is 100."},
    {"before.events", "query", "integer", "Lists only the events before this time, in Unix milliseconds."},
    {"names.charts", "query", "string", "Up to 32 metrics, separated by commas. A histogram has no suffix.", true},
    {"node.charts", "query", "integer", "The only node whose samples are wanted."},
    {"by.charts", "query", "'node'", "Returns the series of each node in place of the totals."},
    {"add.forecast", "query", "integer", "The number of further nodes whose effect is wanted."},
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
     "an upper bound for requests like the present ones.",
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
    {"changes", "The id of the change, as `GET /tasks` lists it."},
};

}  // namespace

ApiPart OperationsApi() {
  return {.paths = kOperationsPaths,
          .parameters = kOperationsParameters,
          .responses = kOperationsResponses,
          .schemas = kOperationsSchemas,
          .placeholders = kOperationsPlaceholders};
}

}  // namespace quadraft::node
