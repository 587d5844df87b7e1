// The paths that show how a node and its cluster are: health, status, metrics, the log and alerts.
#include <set>
#include <utility>

#include "absl/strings/str_split.h"
#include "core/base/build_info.h"
#include "node/cluster/settings_comparison.h"
#include "node/cluster/upgrade.h"
#include "node/http/handlers.h"
#include "node/monitor/cluster_view.h"
#include "node/monitor/gauges.h"
#include "node/monitor/holdings.h"
#include "node/monitor/monitoring.h"

namespace quadraft::node {
namespace {

constexpr Duration kPreparedPollInterval = milliseconds(5);

// The names differ from those of the dataset's totals, for scripts that search the text.
Json LocalJson(const Shards& shards, bool reads_all) {
  const LocalHoldings holdings = HoldingsOf(shards);
  Json local = {{"replicas", holdings.replicas}};
  if (reads_all) local["held_quads"] = shards.quad_count();
  local["held_sessions"] = holdings.sessions;
  if (const auto& change = shards.directory().repartition) local["partitioner_change"] = change->id;
  return local;
}

// Returns the transactions that are prepared on this node, in shards whose leader can end them.
std::set<txn::TransactionId> PreparedOnNode(const Shards& shards) {
  std::set<txn::TransactionId> prepared;
  for (const Shards::Part& part : shards.all()) {
    if (!part.shard->is_local() || !part.shard->leader()) continue;
    const txn::TransactionTable& table = part.shard->state().transactions();
    if (!table.has_prepared()) continue;
    for (const txn::TransactionHead& head : table.Unfinished()) {
      if (table.FindPrepared(head.id) != nullptr) prepared.insert(head.id);
    }
  }
  return prepared;
}

// An update of several shards is acknowledged once it is prepared everywhere, before its quads
// count. This returns when the updates that are prepared now have ended, or at kTotalsTimeout.
Task<void> AwaitPreparedUpdates(Env& env, const Shards& shards) {
  const MonotonicTime deadline = env.clock().Now() + kTotalsTimeout;
  std::set<txn::TransactionId> awaited = PreparedOnNode(shards);
  while (!awaited.empty() && env.clock().Now() < deadline) {
    co_await Sleep(env.executor(), kPreparedPollInterval);
    const std::set<txn::TransactionId> prepared = PreparedOnNode(shards);
    std::erase_if(awaited, [&](const txn::TransactionId& id) { return !prepared.contains(id); });
  }
}

// `totals` is absent if they are not known.
std::string StatusText(const Front& node, const std::optional<DatasetTotals>& totals,
                       bool reads_all) {
  const auto status = node.replicas.status(kSystemGroup);
  const auto leader = node.replicas.leader(kSystemGroup);
  Json body = {{"node", node.self}, {"role", raft::RoleName(status.role)}};
  if (status.witness) body["witness"] = true;
  if (status.removed || node.shards.has_left()) body["left"] = true;
  body["lease"] = status.lease ? "valid" : "none";
  if (leader) body["leader"] = *leader;
  body["term"] = status.term;
  body["commit_index"] = status.commit;
  body["applied_index"] = status.applied;
  body["last_index"] = status.last;
  body["shards"] = node.shards.size();
  if (totals && reads_all) {
    body["quads"] = totals->quads;
    body["digest"] = totals->digest.ToHex();
  }
  if (node.shards.coverage() == Shards::Coverage::kAssignedShards)
    body["local"] = LocalJson(node.shards, reads_all);
  body["groups"] = RawJson(GroupsJson(node.replicas));
  body["version"] = ThisBuild().version;
  if (!ThisBuild().commit.empty()) body["commit"] = ThisBuild().commit;
  if (const std::string id = node.backups.ClusterId(); !id.empty()) body["cluster"] = id;
  if (node.machine != nullptr) {
    const MachineStats machine = node.machine();
    if (!machine.tls_groups.empty()) body["tls_groups"] = machine.tls_groups;
    if (!machine.peer_groups.empty()) body["peer_groups"] = machine.peer_groups;
  }
  body["different_settings"] = RawJson(node.comparison.Json());
  if (totals) body["sessions"] = {{"open", totals->sessions}, {"outcomes", totals->outcomes}};
  JsonObject page;
  AddMembers(&page, body);
  for (const auto& service : node.services.hooks()) {
    service->AddStatus(&page);
    if (reads_all) service->AddStatusOfData(&page);
  }
  return page.Text();
}

}  // namespace

http::Response ReadyResponseOf(Front& node) {
  std::string_view leaving;
  if (node.upgrade.IsAboutToFinalize() && node.system.leader())
    leaving = "the new cluster is still agreeing on its formats";
  if (node.draining.on())
    leaving = "an operator drains this node: `quadraft node undrain` ends that";
  // A follower's reads wait for entries that it cannot store.
  const bool exhausted = IsExhausted(SpaceOn(node.env.disk()).value_or(DiskSpace()));
  if (node.shards.LacksRoomForDirectory() || (exhausted && !node.system.leads()))
    leaving = "the disk is full, so this node cannot follow the system group: make room on it";
  if (node.lifecycle.leaving) leaving = "this node is ending";
  http::Response response =
      Readiness(node.replicas, !node.lifecycle.failed, leaving, &node.shards, &node.startup);
  for (const auto& service : node.services.hooks()) {
    if (!service->AddReadiness(&response.body)) response.status = 503;
  }
  return response;
}

HttpAnswer ShowReadiness(const Call& call) { co_return ReadyResponseOf(call.Get<Front>()); }

HttpAnswer ShowLiveness(const Call&) { co_return TextResponse(200, "ok\n"); }

HttpAnswer ShowVersion(const Call&) {
  co_return TextResponse(200, StrCat(ThisBuild().version, "\n"));
}

HttpAnswer CheckCanStop(const Call& call) {
  const Front& front = call.Get<Front>();
  const NodeId node(call.Number("node", front.self.value()));
  const Status safe = co_await front.cluster_view.stop_check().Check(node);
  std::string text = StrCat("node ", node, " can stop: ");
  if (absl::IsFailedPrecondition(safe)) {
    text = StrCat("node ", node, " cannot stop now:\n", Message(safe));
  } else if (!safe.ok()) {
    text = StrCat("node ", front.self, " cannot tell whether node ", node,
                  " can stop: ", Message(safe));
  } else if (front.replicas.raft(kSystemGroup).configuration().IsMember(node)) {
    text += "every group keeps a majority without it";
  } else {
    text += "it is not a member of this cluster";
  }
  co_return TextResponse(safe.ok() ? 200 : 503, text + "\n");
}

HttpAnswer ShowStatus(const Call& call) {
  const Front& node = call.Get<Front>();
  const Shards& shards = node.shards;
  // The count and the digest tell of every quad.
  const bool reads_all = call.MayReadAll();
  // The totals of an elastic cluster are a snapshot read, which waits for such updates itself.
  if (shards.coverage() != Shards::Coverage::kAssignedShards && reads_all)
    co_await AwaitPreparedUpdates(node.env, shards);
  std::optional<DatasetTotals> totals;
  if (shards.coverage() == Shards::Coverage::kWholeDataset) {
    const LocalHoldings local = HoldingsOf(shards);
    totals =
        DatasetTotals{shards.quad_count(), shards.content_digest(), local.sessions, local.outcomes};
  } else if (KnowsDirectoryLeader(shards, node.replicas)) {
    // Without a leader there is no timestamp, and the operator should not wait for the rest.
    totals = co_await TotalsOfDataset(node.env, node.snapshots, node.tasks);
  }
  co_return JsonTextResponse(StatusText(node, totals, reads_all));
}

HttpAnswer ShowCluster(const Call& call) {
  co_return JsonTextResponse(co_await call.Get<Front>().cluster_view.JsonFor(call.by()));
}

HttpAnswer ListTasks(const Call& call) {
  const Front& node = call.Get<Front>();
  JobsShown jobs;
  if (call.Text("jobs") == "all") jobs.which = JobsShown::Which::kAll;
  if (call.Text("jobs") == "failing") jobs.which = JobsShown::Which::kFailing;
  // A witness keeps no accounts, so it would take every user for a reader of all graphs.
  jobs.with_errors =
      !node.storage.is_witness() && call.MayReadAll() && call.Check(auth::kOperate).ok();
  co_return JsonTextResponse(co_await node.cluster_view.Tasks(jobs));
}

HttpAnswer ShowMetrics(const Call& call) {
  const Front& node = call.Get<Front>();
  co_return TextResponse(200, PrometheusText(node.metrics, node.monitoring.GaugesNow()),
                         "text/plain; version=0.0.4; charset=utf-8");
}

HttpAnswer ShowMetricsHistory(const Call& call) {
  const Front& node = call.Get<Front>();
  if (!node.remembers_metrics) co_return NotFound("this node keeps no samples of its metrics");
  std::set<std::string, std::less<>> names;
  for (const std::string& list : call.Texts("names")) {
    for (const absl::string_view name : absl::StrSplit(list, ',', absl::SkipEmpty()))
      names.emplace(name);
  }
  HistoryRange range =
      node.monitoring.history().Range(seconds(call.Number("seconds", 3600)), std::move(names));
  // A day of all series takes tens of milliseconds to write down. The worker has its own share of
  // everything: the flow may end before it.
  const auto text = std::make_shared<std::string>();
  Closure work = [text, range = std::move(range)] { *text = range.Json(); };
  co_await RunOffloaded(node.env.executor(), std::move(work));
  co_return TextResponse(200, std::move(*text), "application/json");
}

HttpAnswer ShowLog(const Call& call) {
  const auto& recent_log = call.Get<Front>().recent_log;
  if (!recent_log) co_return NotFound("this node keeps no lines of its log");
  co_return TextResponse(200, recent_log());
}

HttpAnswer ServeAlerts(const Call& call) {
  co_return JsonTextResponse(
      co_await call.Get<Front>().monitoring.AnswerAlerts(std::move(call.request)));
}

}  // namespace quadraft::node
