#include "node/http/monitoring_handler.h"

#include <algorithm>
#include <charconv>
#include <set>
#include <utility>

#include "absl/strings/numbers.h"
#include "core/base/build_info.h"
#include "node/api/responses.h"
#include "node/base/errors.h"
#include "node/base/json.h"
#include "node/cluster/upgrade.h"
#include "node/monitor/gauges.h"
#include "sparql/protocol/form.h"

namespace quadraft::node {
namespace {

constexpr uint64_t kSecondsMax = kHistoryKept / seconds(1);
constexpr Duration kPreparedPollInterval = milliseconds(5);

struct HistoryRequest {
  Duration length = seconds(3600);
  std::set<std::string, std::less<>> names;
};

StatusOr<HistoryRequest> DecodeHistoryRequest(std::string_view query) {
  QR_ASSIGN_OR_RETURN(const sparql::FormFields fields, sparql::DecodeForm(query));
  HistoryRequest request;
  for (const auto& [name, value] : fields) {
    if (name == "seconds") {
      uint64_t length = 0;
      const auto parsed = std::from_chars(value.data(), value.data() + value.size(), length);
      if (parsed.ec != std::errc() || parsed.ptr != value.data() + value.size() || length == 0 ||
          length > kSecondsMax) {
        return InvalidArgument("seconds=", value, ": a number from 1 to ", kSecondsMax,
                               ", as samples are kept for a day");
      }
      request.length = seconds(static_cast<int64_t>(length));
    } else if (name == "names") {
      std::string_view rest = value;
      while (!rest.empty()) {
        const size_t comma = std::min(rest.find(','), rest.size());
        if (comma > 0) request.names.emplace(rest.substr(0, comma));
        rest.remove_prefix(std::min(comma + 1, rest.size()));
      }
    } else {
      return InvalidArgument("/metrics/history takes seconds=NUMBER and names=NAME,NAME; not ",
                             name);
    }
  }
  return request;
}

StatusOr<NodeId> DecodeNodeToStop(std::string_view query, NodeId self) {
  QR_ASSIGN_OR_RETURN(const sparql::FormFields fields, sparql::DecodeForm(query));
  if (fields.empty()) return self;
  const auto& [name, value] = fields.front();
  if (fields.size() > 1 || name != "node")
    return InvalidArgument("/stopz takes one parameter, node=NUMBER, or none for this node");
  uint64_t node = 0;
  if (!absl::SimpleAtoi(value, &node) || node == 0)
    return InvalidArgument("node=", value, ": give the number of a node, from 1");
  return NodeId(node);
}

Task<void> SendJson(Task<StatusOr<std::string>> work, std::string accept,
                    http::ResponseWriter writer) {
  StatusOr<std::string> json = co_await std::move(work);
  if (!json.ok()) co_return RespondError(writer, json.status(), accept);
  RespondJson(writer, *std::move(json));
}

std::string SessionsJson(uint64_t open, uint64_t outcomes) {
  JsonObject sessions;
  sessions.Add("open", open);
  sessions.Add("outcomes", outcomes);
  return sessions.Text();
}

// The names differ from those of the dataset's totals, for scripts that search the text.
std::string LocalJson(const Shards& shards, bool reads_all) {
  const LocalHoldings holdings = HoldingsOf(shards);
  JsonObject local;
  local.Add("replicas", holdings.replicas);
  if (reads_all) local.Add("held_quads", shards.quad_count());
  local.Add("held_sessions", holdings.sessions);
  if (const auto& change = shards.directory().repartition)
    local.Add("partitioner_change", uint64_t{change->id});
  return local.Text();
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
// count. This calls `then` when the updates that are prepared now have ended, or at kTotalsTimeout.
Task<void> AfterPreparedUpdates(Env& env, const Shards& shards, Closure then) {
  const MonotonicTime deadline = env.clock().Now() + kTotalsTimeout;
  std::set<txn::TransactionId> awaited = PreparedOnNode(shards);
  while (!awaited.empty() && env.clock().Now() < deadline) {
    co_await Sleep(env.executor(), kPreparedPollInterval);
    const std::set<txn::TransactionId> prepared = PreparedOnNode(shards);
    std::erase_if(awaited, [&](const txn::TransactionId& id) { return !prepared.contains(id); });
  }
  then();
}

}  // namespace

void MonitoringHandler::Live(http::Request, http::ResponseWriter writer) {
  SendResponse(writer, TextResponse(200, "ok\n"));
}

void MonitoringHandler::Version(http::Request, http::ResponseWriter writer) {
  SendResponse(writer, TextResponse(200, StrCat(ThisBuild().version, "\n")));
}

void MonitoringHandler::Ready(http::Request, http::ResponseWriter writer) {
  SendResponse(writer, ReadyResponse());
}

http::Response MonitoringHandler::ReadyResponse() {
  std::string_view leaving;
  if (parts_.upgrade != nullptr && parts_.upgrade->IsAboutToFinalize() &&
      parts_.shards.system().leader())
    leaving = "the new cluster is still agreeing on its formats";
  if (parts_.draining.on())
    leaving = "an operator drains this node: `quadraft node undrain` ends that";
  // A follower's reads wait for entries that it cannot store.
  const bool exhausted = IsExhausted(SpaceOn(parts_.env.disk()).value_or(DiskSpace()));
  if (parts_.shards.LacksRoomForDirectory() || (exhausted && !parts_.shards.system().leads()))
    leaving = "the disk is full, so this node cannot follow the system group: make room on it";
  if (parts_.lifecycle.leaving) leaving = "this node is ending";
  http::Response response =
      Readiness(parts_.replicas, !parts_.lifecycle.failed, leaving, &parts_.shards, &startup_);
  if (parts_.services == nullptr) return response;
  for (const auto& service : *parts_.services) {
    if (!service->AddReadiness(&response.body)) response.status = 503;
  }
  return response;
}

void MonitoringHandler::CanStop(http::Request request, http::ResponseWriter writer) {
  const StatusOr<NodeId> node = DecodeNodeToStop(request.query, parts_.id);
  if (!node.ok()) return RespondError(writer, node.status(), AcceptOf(request));
  parts_.tasks.Spawn(SendCanStop(*node, std::move(writer)));
}

Task<void> MonitoringHandler::SendCanStop(NodeId node, http::ResponseWriter writer) {
  const Status safe = co_await parts_.cluster_view.stop_check().Check(node);
  std::string text = StrCat("node ", node, " can stop: ");
  if (absl::IsFailedPrecondition(safe)) {
    text = StrCat("node ", node, " cannot stop now:\n", Message(safe));
  } else if (!safe.ok()) {
    text = StrCat("node ", parts_.id, " cannot tell whether node ", node,
                  " can stop: ", Message(safe));
  } else if (parts_.replicas.raft(kSystemGroup).configuration().IsMember(node)) {
    text += "every group keeps a majority without it";
  } else {
    text += "it is not a member of this cluster";
  }
  SendResponse(writer, TextResponse(safe.ok() ? 200 : 503, text + "\n"));
}

void MonitoringHandler::StatusJson(http::Request request, http::ResponseWriter writer) {
  // The count and the digest tell of every quad.
  const bool reads_all = parts_.access.CheckReadsAll(request.by).ok();
  Closure respond = [this, reads_all, writer = std::move(writer)]() mutable {
    const Shards& shards = parts_.shards;
    if (shards.coverage() != Shards::Coverage::kWholeDataset)
      return parts_.tasks.Spawn(SendElasticStatus(reads_all, std::move(writer)));
    const LocalHoldings local = HoldingsOf(shards);
    const DatasetTotals totals{shards.quad_count(), shards.content_digest(), local.sessions,
                               local.outcomes};
    RespondJson(writer, StatusText(totals, reads_all));
  };
  // The totals of an elastic cluster are a snapshot read, which waits for such updates itself.
  if (parts_.shards.coverage() == Shards::Coverage::kAssignedShards || !reads_all) return respond();
  parts_.tasks.Spawn(AfterPreparedUpdates(parts_.env, parts_.shards, std::move(respond)));
}

Task<void> MonitoringHandler::SendElasticStatus(bool reads_all, http::ResponseWriter writer) {
  std::optional<DatasetTotals> totals;
  // Without a leader there is no timestamp, and the operator should not wait for the rest.
  if (KnowsDirectoryLeader(parts_.shards, parts_.replicas))
    totals = co_await TotalsOfDataset(parts_.env, parts_.snapshots, parts_.tasks);
  RespondJson(writer, StatusText(totals, reads_all));
}

std::string MonitoringHandler::StatusText(const std::optional<DatasetTotals>& totals,
                                          bool reads_all) const {
  const auto status = parts_.replicas.status(kSystemGroup);
  const auto leader = parts_.replicas.leader(kSystemGroup);
  JsonObject body;
  body.Add("node", parts_.id.value());
  body.Add("role", raft::RoleName(status.role));
  if (status.witness) body.AddRaw("witness", "true");
  body.Add("lease", status.lease ? "valid" : "none");
  if (leader) body.Add("leader", leader->value());
  body.Add("term", status.term.value());
  body.Add("commit_index", status.commit.value());
  body.Add("applied_index", status.applied.value());
  body.Add("last_index", status.last.value());
  body.Add("shards", uint64_t{parts_.shards.size()});
  if (totals && reads_all) {
    body.Add("quads", totals->quads);
    body.Add("digest", totals->digest.ToHex());
  }
  if (parts_.shards.coverage() == Shards::Coverage::kAssignedShards)
    body.AddRaw("local", LocalJson(parts_.shards, reads_all));
  body.AddRaw("groups", GroupsJson(parts_.replicas));
  body.Add("version", ThisBuild().version);
  if (!ThisBuild().commit.empty()) body.Add("commit", ThisBuild().commit);
  if (const std::string id = parts_.backups.ClusterId(); !id.empty()) body.Add("cluster", id);
  if (parts_.machine != nullptr) {
    const MachineStats machine = parts_.machine();
    if (!machine.tls_groups.empty()) body.Add("tls_groups", machine.tls_groups);
    if (!machine.peer_groups.empty()) body.Add("peer_groups", machine.peer_groups);
  }
  body.AddRaw("different_settings", parts_.comparison.Json());  // Of other nodes.
  if (totals) body.AddRaw("sessions", SessionsJson(totals->sessions, totals->outcomes));
  if (parts_.services != nullptr) {
    for (const auto& service : *parts_.services) {
      service->AddStatus(&body);
      if (reads_all) service->AddStatusOfData(&body);
    }
  }
  return body.Text();
}

void MonitoringHandler::ClusterPage(http::Request request, http::ResponseWriter writer) {
  parts_.tasks.Spawn(parts_.cluster_view.Serve(std::move(request), std::move(writer)));
}

void MonitoringHandler::MetricsText(http::Request, http::ResponseWriter writer) {
  SendResponse(writer,
               TextResponse(200, PrometheusText(parts_.metrics, parts_.monitoring.GaugesNow()),
                            "text/plain; version=0.0.4; charset=utf-8"));
}

void MonitoringHandler::MetricsHistoryPage(http::Request request, http::ResponseWriter writer) {
  const std::string accept = AcceptOf(request);
  if (!parts_.remembers_metrics) {
    return RespondError(writer, NotFound("this node keeps no samples of its metrics"), accept);
  }
  auto asked = DecodeHistoryRequest(request.query);
  if (!asked.ok()) return RespondError(writer, asked.status(), accept);
  parts_.tasks.Spawn(
      SendHistory(parts_.monitoring.history().Range(asked->length, std::move(asked->names)),
                  std::move(writer)));
}

Task<void> MonitoringHandler::SendHistory(HistoryRange range, http::ResponseWriter writer) {
  // A day of all series takes tens of milliseconds to write down. The worker has its own share of
  // everything: the flow may end before it.
  const auto text = std::make_shared<std::string>();
  Closure work = [text, range = std::move(range)] { *text = range.Json(); };
  co_await RunOffloaded(parts_.env.executor(), std::move(work));
  SendResponse(writer, TextResponse(200, std::move(*text), "application/json"));
}

void MonitoringHandler::LogPage(http::Request request, http::ResponseWriter writer) {
  if (!parts_.recent_log)
    return RespondError(writer, NotFound("this node keeps no lines of its log"),
                        http::Find(request.headers, "accept"));
  SendResponse(writer, TextResponse(200, parts_.recent_log(), "text/plain; charset=utf-8"));
}

void MonitoringHandler::AlertsPage(http::Request request, http::ResponseWriter writer) {
  std::string accept(http::Find(request.headers, "accept"));
  parts_.tasks.Spawn(SendJson(parts_.monitoring.AnswerAlerts(std::move(request)), std::move(accept),
                              std::move(writer)));
}

}  // namespace quadraft::node
