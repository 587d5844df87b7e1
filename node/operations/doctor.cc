#include "node/operations/doctor.h"

#include <algorithm>
#include <cstdint>
#include <limits>
#include <map>
#include <utility>
#include <vector>

#include "core/diagnosis/diagnosis.h"
#include "core/env/executor.h"
#include "node/keys/keys.h"
#include "node/monitor/verdict.h"
#include "node/operations/forecast_page.h"
#include "node/update/shape_checks.h"

namespace quadraft::node {
namespace {

Json FindingJson(const diagnosis::Finding& finding) {
  Json out = {{"cause", diagnosis::NameOf(finding.cause)}, {"nodes", finding.nodes}};
  if (finding.shard != ShardId()) out["shard"] = finding.shard;
  out["what"] = finding.what;
  out["evidence"] = finding.evidence;
  out["advice"] = finding.advice;
  out["command"] = finding.command;
  return out;
}

// Each of these gauges is above zero while a feature waits for an operator. They follow from the
// cluster metadata, so the node that asks knows them for the whole cluster.
struct StopGauge {
  std::string_view name, evidence, command;
};
constexpr StopGauge kStopGauges[] = {
    {"quadraft_sagas_paused", "Sagas are paused until `quadraft saga resume`.",
     "quadraft saga list --state unfinished"},
    {"quadraft_triggers_stopped", "Some triggers can start no saga.", "quadraft trigger list"},
    {"quadraft_merge_graphs_stopped", "Some mergeable graphs wait for `quadraft merge rejoin`.",
     "quadraft merge status"},
};

// This names no dataset, because not every operator may know of it.
std::vector<diagnosis::StoppedFeature> StoppedFeatures(const Services& services,
                                                       const StatusOr<bool>& lost_shapes) {
  std::vector<diagnosis::StoppedFeature> stopped;
  std::vector<Gauge> gauges;
  for (const auto& service : services) service->AddGauges(&gauges);
  for (const StopGauge& stop : kStopGauges) {
    const auto gauge = std::ranges::find(gauges, stop.name, &Gauge::name);
    if (gauge != gauges.end() && gauge->value > 0)
      stopped.push_back({std::string(stop.evidence), std::string(stop.command)});
  }
  if (!lost_shapes.ok()) {
    stopped.push_back({"Shapes may have been lost, and could not be read.", "quadraft doctor"});
  } else if (*lost_shapes) {
    stopped.push_back({"A dataset has lost shapes, and refuses updates until you store them again.",
                       "quadraft dataset list"});
  }
  return stopped;
}

// Asks for the forecasts that GET /forecast shows, so that the two pages agree.
Task<std::map<NodeId, double>> SecondsUntilFull(const OperationsContext& context,
                                                MemberCalls& calls, std::vector<NodeId> nodes) {
  const auto ask = [&calls](NodeId node) {
    return calls.Ask(node, MemberCalls::RequestOf(MemberCalls::Request::FORECAST),
                     Doctor::kTimeout);
  };
  const auto replies = co_await AskEach<MemberCalls::Reply>(context.tasks, nodes, ask);
  std::map<NodeId, double> left;
  for (const auto& [node, reply] : replies) {
    if (!reply.ok()) continue;
    const proto::ResourceUse& disk = reply->forecast().disk();
    if (const auto when = RunOutOf(disk, disk.limit())) left[node] = when->expected_s;
  }
  co_return left;
}

}  // namespace

Task<StatusOr<std::string>> Doctor::Page() {
  const uint64_t seen = examined_.count();
  if (examining_) {
    co_await examined_.After(seen, context_.Now() + 5 * kTimeout);
    if (examined_.count() == seen) co_return Unavailable("the examination has not ended; retry");
  } else if (seen == 0 || context_.Now() >= shared_until_) {
    examining_ = true;
    StatusOr<std::string> result = co_await Examine();
    result_ = std::move(result);
    examining_ = false;
    examined_.Notify();
  }
  co_return result_;
}

Task<StatusOr<std::string>> Doctor::Examine() {
  // A former member would report its own isolation as faults of the cluster.
  QR_CO_RETURN_IF_ERROR(context_.shards.system().CheckIsMember());
  // An ordinary election is over within this time.
  constexpr Duration kElectionTime = seconds(1);
  const bool had_leader = context_.replicas.leader(kSystemGroup).has_value();
  if (!had_leader) co_await Sleep(context_.env.executor(), kElectionTime);
  MemberCalls::Request request = MemberCalls::RequestOf(MemberCalls::Request::SIGNS);
  QR_CO_ASSIGN_OR_RETURN(const MemberCalls::Replies replies,
                         co_await calls_.AskAll(std::move(request), kTimeout));
  const Verdict verdict = VerdictOfReports(context_);
  diagnosis::ClusterSigns signs{
      .can_split = !context_.shards.directory().shards.empty(),
      .has_leader = had_leader || context_.replicas.leader(kSystemGroup).has_value(),
      .lost_shards = context_.placement.summary().shards_without_majority,
      .hot_load = static_cast<double>(context_.settings.Number("shard-load")),
      .learners_to_promote = LearnersToPromote(context_),
      .under_replicated_shards = verdict.shards.under_replicated_count,
      .restoring = verdict.restoring};
  std::vector<NodeId> answering;
  int64_t calls = 0, learned_s = std::numeric_limits<int64_t>::max();
  for (const auto& [node, reply] : replies) {
    if (absl::IsDeadlineExceeded(reply.status())) signs.silent.insert(node);
    if (!reply.ok()) continue;
    answering.push_back(node);
    signs.nodes[node] = reply->signs();
    calls += reply->signs().peers_size();
    learned_s = std::min<int64_t>(learned_s, reply->signs().learned_s());
  }
  signs.seconds_until_full = co_await SecondsUntilFull(context_, calls_, answering);
  signs.failing_master_keys = co_await keys_.FailingMasterKeys(std::move(answering));
  const StatusOr<bool> lost_shapes =
      co_await context_.mutations.shapes().AnyDamaged(context_.Now() + kTimeout);
  if (context_.services != nullptr)
    signs.stopped = StoppedFeatures(*context_.services, lost_shapes);
  // Reading the shapes would wait for a lost shard, which is the more urgent finding.
  if (signs.has_leader && signs.lost_shards == 0) {
    signs.unenforced_shapes =
        co_await context_.mutations.shapes().Unenforced(context_.Now() + kTimeout);
  }
  shared_until_ = context_.Now() + std::max(kSharedFor, calls * kSharedForEachCall);
  co_return JsonText({{"findings", JsonLines(diagnosis::Diagnose(signs), FindingJson)},
                      {"nodes", signs.nodes.size()},
                      {"learned_s", learned_s},
                      {"unknown", UnknownNodeRows(replies)}});
}

}  // namespace quadraft::node
