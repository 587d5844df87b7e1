// How a node watches itself: it reads its gauges, keeps samples of all metrics, has the alerting
// rules evaluated over them, and sends off its traces.
//
// Loop only.
#ifndef QUADRAFT_NODE_MONITOR_MONITORING_H_
#define QUADRAFT_NODE_MONITOR_MONITORING_H_

#include <memory>
#include <string>
#include <vector>

#include "node/base/metrics_history.h"
#include "node/base/traces.h"
#include "node/monitor/watched_parts.h"

namespace quadraft::alerts {
class AlertsPage;
class Engine;
struct Config;
}  // namespace quadraft::alerts

namespace quadraft::node {

// The fields are those of NodeOptions.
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

  // Once the node serves. The first sample is taken at once.
  void Start();
  void FollowAlerts(std::shared_ptr<const alerts::Config> config);

  std::vector<Gauge> GaugesNow() const;
  const MetricsHistory& history() const { return history_; }
  // As alerts::AlertsPage::Answer. NotFound: this node has no alerts.
  Task<StatusOr<std::string>> AnswerAlerts(http::Request request);

 private:
  // Until `after` past the next multiple of kSampleInterval on the wall clock.
  Task<void> SleepUntilNext(Duration after);
  void TakeSample();
  Task<void> KeepSampling();
  Task<void> KeepEvaluating();

  const WatchedParts parts_;
  const MonitoringOptions options_;
  MetricsHistory history_;
  std::unique_ptr<alerts::Engine> alerts_;  // Null without NodeOptions::alerts, as is the page.
  std::unique_ptr<alerts::AlertsPage> alerts_page_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_MONITOR_MONITORING_H_
