#include "node/monitor/monitoring.h"

#include <algorithm>
#include <utility>

#include "absl/strings/numbers.h"
#include "core/base/build_info.h"
#include "node/alerts/page.h"
#include "node/base/detours.h"
#include "node/cluster/settings_comparison.h"
#include "node/monitor/gauges.h"
#include "sparql/exec/memory_pool.h"
#include "sparql/exec/spill_space.h"

namespace quadraft::node {
namespace {

// A timer that is a little early must not miss its slot.
constexpr Duration kSampleAfter = milliseconds(20);
// By then, members whose clocks are a little behind have their samples, too.
constexpr Duration kEvaluateAfter = milliseconds(500);

// Groups and shards have rows of their own in /metrics, by the hundred, and the sums say what
// charts show.
bool IsOfOneGroup(std::string_view labels) {
  return labels.starts_with("{group=") || labels.starts_with("{shard=");
}

void Add(std::vector<Gauge>* out, std::string_view name, std::string_view help, uint64_t value,
         std::string labels = {}) {
  out->push_back({name, help, name.ends_with("_total") ? "counter" : "gauge", std::move(labels),
                  static_cast<double>(value)});
}

void AddAlerts(const alerts::Engine& engine, std::vector<Gauge>* out) {
  for (const alerts::Receiver& receiver : engine.config()->receivers) {
    const alerts::Notifiers::Stats stats = engine.notifiers().StatsOf(receiver.name);
    for (const auto& [outcome, count] :
         {std::pair("delivered", stats.delivered), std::pair("failed", stats.failed)}) {
      Add(out, "quadraft_alert_messages_total",
          "Attempts of this node to send a notification to an alert receiver.", count,
          StrCat("{receiver=\"", receiver.name, "\",outcome=\"", outcome, "\"}"));
    }
  }
  if (!engine.evaluates()) return;
  const auto& all = engine.board().alerts();
  const auto& findings = engine.last_round().evaluation.findings;
  Add(out, "quadraft_alerts_firing", "Alerts that fire; on the node that evaluates the rules.",
      std::count_if(all.begin(), all.end(),
                    [](const auto& entry) { return entry.second.firing(); }));
  Add(out, "quadraft_alert_rules_failing",
      "Rules that could not be evaluated; on the node that evaluates them.",
      std::count_if(findings.begin(), findings.end(),
                    [](const auto& found) { return !found.ok(); }));
  Add(out, "quadraft_digests_differ",
      "Replicas whose quads differ from another replica's at the same index; on the node that "
      "evaluates the "
      "rules.",
      engine.digests().differing().size());
}

void AddTraces(const trace::Tracer::Stats& stats, std::vector<Gauge>* out) {
  for (const auto& [outcome, count] :
       {std::pair("sent", stats.sent), std::pair("lost", stats.lost)})
    Add(out, "quadraft_trace_spans_total",
        "Spans that the collector accepted, and those that were lost.", count,
        StrCat("{outcome=\"", outcome, "\"}"));
}

}  // namespace

Monitoring::Monitoring(WatchedParts parts, MonitoringOptions options)
    : parts_(std::move(parts)), options_(std::move(options)) {
  if (options_.alerts == nullptr) return;
  alerts_ = std::make_unique<alerts::Engine>(alerts::NodeParts{.env = parts_.env,
                                                               .self = parts_.id,
                                                               .cluster = options_.cluster_name,
                                                               .shards = parts_.shards,
                                                               .replicas = parts_.replicas,
                                                               .rpc = parts_.rpc,
                                                               .records = parts_.metadata,
                                                               .history = history_,
                                                               .tasks = parts_.tasks},
                                             options_.alerts);
  alerts_page_ = std::make_unique<alerts::AlertsPage>(*alerts_);
}

Monitoring::~Monitoring() = default;

void Monitoring::Start() {
  if (options_.remembers_metrics || alerts_ != nullptr) parts_.tasks.Spawn(KeepSampling());
  if (alerts_ != nullptr) parts_.tasks.Spawn(KeepEvaluating());
  if (parts_.resources.tracer == nullptr) return;
  parts_.tasks.Spawn(ExportSpans(parts_.env, *parts_.resources.tracer, options_.traces,
                                 {{"service.name", "quadraft"},
                                  {"service.namespace", options_.cluster_name},
                                  {"service.instance.id", alerts::InstanceOf(parts_.id)},
                                  {"service.version", std::string(ThisBuild().version)}}));
}

void Monitoring::FollowAlerts(std::shared_ptr<const alerts::Config> config) {
  alerts_->Follow(std::move(config));
}

std::shared_ptr<const alerts::Config> Monitoring::alerts_config() const {
  return alerts_ == nullptr ? nullptr : alerts_->config();
}

Task<StatusOr<std::string>> Monitoring::AnswerAlerts(http::Request request) {
  if (alerts_ == nullptr) co_return NotFound("this node evaluates no alerts");
  co_return co_await alerts_page_->Answer(std::move(request));
}

std::vector<Gauge> Monitoring::GaugesNow() const {
  const auto log = parts_.storage.log().stats();
  const GaugeSources sources{
      .replicas = parts_.replicas,
      .log = log,
      .log_segment_bytes = parts_.log_segment_bytes,
      .kv = parts_.storage.kv(),
      .shards = parts_.shards,
      .http = parts_.server.stats(),
      .queries_running = parts_.queries.running(),
      .query_memory_bytes = parts_.resources.memory->used_bytes(),
      .spilled_bytes = parts_.resources.spill->used_bytes(),
      .updates_evaluating = parts_.mutations.evaluating(),
      .rpc_calls_pending = parts_.rpc.pending(),
      .detours = parts_.detours == nullptr ? 0 : parts_.detours->Relays().size(),
      .started = parts_.lifecycle.started_at,
      .backups_running = parts_.backups.running(),
      .scrub = parts_.scrub.stats(),
      .disk = parts_.disk_guard.space(),
      .disk_read_only = parts_.disk_guard.read_only(),
      .machine = parts_.machine ? std::optional(parts_.machine()) : std::nullopt,
      .certificate_ends =
          parts_.certificate_ends ? parts_.certificate_ends() : std::map<std::string, int64_t>(),
      .snapshots_reused = parts_.snapshots.reused(),
      .fragment_cache = parts_.resources.fragment_cache->stats(),
      .fragments_running = parts_.resources.served_fragments()};
  std::vector<Gauge> out = Gauges(sources);
  if (const PlacementSummary* const summary = parts_.placement.reported_summary()) {
    counters_.Adjust(&out);
    AddPlacementGauges(parts_.shards, *summary, &out);
    AddVerdictGauges(VerdictOfReports(parts_), &out);
  }
  if (parts_.services != nullptr) {
    for (const auto& service : *parts_.services) service->AddGauges(&out);
  }
  Add(&out, "quadraft_settings_differ",
      "Members whose settings differ from this node's where they must be equal.",
      parts_.comparison.MembersThatDiffer());
  const std::string* const backup =
      parts_.shards.system().state().records().Find(kLastBackupRecord);
  if (uint64_t unix_s = 0; backup != nullptr && absl::SimpleAtoi(*backup, &unix_s))
    Add(&out, "quadraft_backup_last_timestamp_seconds",
        "When the last backup of the cluster was stored, in Unix seconds; missing before the "
        "first.",
        unix_s);
  if (alerts_ != nullptr) AddAlerts(*alerts_, &out);
  if (parts_.resources.tracer != nullptr) AddTraces(parts_.resources.tracer->stats(), &out);
  return out;
}

Task<void> Monitoring::SleepUntilNext(Duration after) {
  const Duration since = microseconds(parts_.env.clock().WallNow().unix_us) % kSampleInterval;
  return Sleep(parts_.env.executor(), kSampleInterval - since + after);
}

void Monitoring::TakeSample() {
  if (!history_.Begin(parts_.env.clock().WallNow())) return;
  EachValue(parts_.metrics, [this](std::string_view name, std::string_view labels, double value) {
    history_.Add(name, "counter", labels, value);
  });
  for (const Gauge& gauge : GaugesNow()) {
    if (!IsOfOneGroup(gauge.labels) || (alerts_ != nullptr && alerts_->config()->Reads(gauge.name)))
      history_.Add(gauge.name, gauge.type, gauge.labels, gauge.value);
  }
}

Task<void> Monitoring::KeepSampling() {
  while (true) {
    TakeSample();
    co_await SleepUntilNext(kSampleAfter);
  }
}

Task<void> Monitoring::KeepEvaluating() {
  while (true) {
    co_await SleepUntilNext(kEvaluateAfter);
    co_await alerts_->Round();
  }
}

}  // namespace quadraft::node
