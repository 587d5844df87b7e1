// Lets a node monitor itself. It reads the gauges, keeps samples of all metrics, has the alerting
// rules evaluated over them, and exports the traces. Use it on the event loop only.
#ifndef QUADRAFT_NODE_MONITOR_MONITORING_H_
#define QUADRAFT_NODE_MONITOR_MONITORING_H_

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "node/base/metrics_history.h"
#include "node/base/traces.h"
#include "node/monitor/placement_gauges.h"
#include "node/monitor/watched_parts.h"

namespace quadraft::alerts {
class AlertsPage;
class Engine;
struct Config;
}  // namespace quadraft::alerts

namespace quadraft::node {

// All but the last of these fields are those of NodeOptions.
struct MonitoringOptions {
  std::string cluster_name;
  bool remembers_metrics = false;
  std::shared_ptr<const alerts::Config> alerts;
  TraceOptions traces;
};

class Monitoring {
 public:
  Monitoring(WatchedParts parts, MonitoringOptions options);
  ~Monitoring();

  // Call this once the node serves requests. It takes the first sample at once.
  void Start();
  void FollowAlerts(std::shared_ptr<const alerts::Config> config);

  std::vector<Gauge> GaugesNow() const;
  const WatchedParts& parts() const { return parts_; }
  const MetricsHistory& history() const { return history_; }
  // Returns the configuration that is in force, or null if this node has no alerts.
  std::shared_ptr<const alerts::Config> alerts_config() const;
  // Answers as alerts::AlertsPage::Answer does. Returns NotFound if this node has no alerts.
  Task<StatusOr<std::string>> AnswerAlerts(http::Request request);

 private:
  // Sleeps until `after` past the next multiple of kSampleInterval on the wall clock.
  Task<void> SleepUntilNext(Duration after);
  void TakeSample();
  Task<void> KeepSampling();
  Task<void> KeepEvaluating();

  const WatchedParts parts_;
  const MonitoringOptions options_;
  MetricsHistory history_;
  mutable MonotonicCounters counters_;
  // The engine and the page are null without NodeOptions::alerts.
  std::unique_ptr<alerts::Engine> alerts_;
  std::unique_ptr<alerts::AlertsPage> alerts_page_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_MONITOR_MONITORING_H_
