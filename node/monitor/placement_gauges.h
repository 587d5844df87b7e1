// The rows of /metrics that only the nodes of an elastic cluster have (docs/metrics.md).
#ifndef QUADRAFT_NODE_MONITOR_PLACEMENT_GAUGES_H_
#define QUADRAFT_NODE_MONITOR_PLACEMENT_GAUGES_H_

#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "node/base/metrics.h"
#include "node/monitor/verdict.h"
#include "node/placement/controller.h"
#include "node/shard/shards.h"

namespace quadraft::node {

void AddPlacementGauges(const Shards& shards, const PlacementSummary& summary,
                        std::vector<Gauge>* out);

void AddVerdictGauges(const Verdict& verdict, std::vector<Gauge>* out);

// Keeps counters from falling. Many are sums over the local replicas, so they would fall when a
// replica leaves, and Prometheus would take that for a restart and count the whole rest again.
class MonotonicCounters {
 public:
  // Adds to each counter what it has lost in all earlier calls. What the other replicas have
  // counted between the two calls around a fall may be lost.
  void Adjust(std::vector<Gauge>* gauges);

 private:
  struct Counter {
    double last = 0, lost = 0;
  };
  // The key is the name with the labels.
  std::map<std::pair<std::string_view, std::string>, Counter> counters_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_MONITOR_PLACEMENT_GAUGES_H_
