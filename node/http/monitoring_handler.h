// The paths that show how a node and its cluster are: health, status, metrics, the log and alerts.
#ifndef QUADRAFT_NODE_HTTP_MONITORING_HANDLER_H_
#define QUADRAFT_NODE_HTTP_MONITORING_HANDLER_H_

#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "core/base/task.h"
#include "core/env/env.h"
#include "net/http/server.h"
#include "node/base/lifecycle.h"
#include "node/base/machine_stats.h"
#include "node/cluster/settings_comparison.h"
#include "node/http/readiness.h"
#include "node/monitor/cluster_view.h"
#include "node/monitor/holdings.h"
#include "node/monitor/monitoring.h"

namespace quadraft::node {

class MonitoringHandler {
 public:
  struct Parts {
    Env& env;
    TaskScope& tasks;
    NodeId id;
    const Lifecycle& lifecycle;
    Metrics& metrics;
    replica::ReplicaHost& replicas;
    Shards& shards;
    Access& access;
    SettingsComparison& comparison;
    Draining& draining;
    Backups& backups;
    Monitoring& monitoring;
    ClusterView& cluster_view;
    ReadSnapshots& snapshots;
    bool remembers_metrics = false;
    // Returns the last lines of the log. May be null.
    std::function<std::string()> recent_log;
    // This may be null.
    const Services* services = nullptr;
    // This is null in the simulator.
    std::function<MachineStats()> machine = nullptr;
    // This may be null.
    const class Upgrade* upgrade = nullptr;
  };
  explicit MonitoringHandler(Parts parts) : parts_(std::move(parts)) {}

  void Live(http::Request request, http::ResponseWriter writer);
  void Version(http::Request request, http::ResponseWriter writer);
  void Ready(http::Request request, http::ResponseWriter writer);
  void CanStop(http::Request request, http::ResponseWriter writer);
  void StatusJson(http::Request request, http::ResponseWriter writer);
  void ClusterPage(http::Request request, http::ResponseWriter writer);
  void MetricsText(http::Request request, http::ResponseWriter writer);
  void MetricsHistoryPage(http::Request request, http::ResponseWriter writer);
  void LogPage(http::Request request, http::ResponseWriter writer);
  void AlertsPage(http::Request request, http::ResponseWriter writer);

  // Returns the response of /readyz.
  http::Response ReadyResponse();

 private:
  // `totals` is absent if they are not known.
  std::string StatusText(const std::optional<DatasetTotals>& totals, bool reads_all) const;
  Task<void> SendElasticStatus(bool reads_all, http::ResponseWriter writer);
  Task<void> SendCanStop(NodeId node, http::ResponseWriter writer);
  Task<void> SendHistory(HistoryRange range, http::ResponseWriter writer);

  const Parts parts_;
  StartupProgress startup_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HTTP_MONITORING_HANDLER_H_
