// Compares what the nodes of an elastic cluster say in /cluster, /metrics and /alerts with the
// simulator's knowledge of which nodes run. `quadraft status` and the console print /cluster.
#ifndef QUADRAFT_SIM_EXPLORE_VERDICT_CHECKER_H_
#define QUADRAFT_SIM_EXPLORE_VERDICT_CHECKER_H_

#include <set>
#include <string>

#include "core/base/status.h"
#include "sim/cluster/cluster.h"
#include "sim/explore/operator_client.h"
#include "sim/explore/scenario.h"

namespace quadraft::sim {

class VerdictChecker {
 public:
  // /cluster and the metrics of every running node are right this long after a change.
  static constexpr Duration kVerdictDelay = seconds(8);
  // The alerts are pending, or have ended, at most this much later. Nodes take a sample every ten
  // seconds, and one of them stands in after two rounds without a leader.
  static constexpr Duration kAlertDelay = seconds(45);

  // The nodes must evaluate the standard rules. All three outlive this object.
  VerdictChecker(World& world, Cluster& cluster, OperatorClient& client)
      : world_(world), cluster_(cluster), client_(client) {}

  // Call this after nodes have stopped or started, while no other fault is under way.
  Status Check(RunClock& clock);

 private:
  struct Truth {
    bool has_leader = false, system_lacks_voter = false;
    std::set<uint64_t> lost, under_replicated;
    bool available() const { return has_leader && lost.empty(); }
  };

  Truth TruthAt(NodeId node) const;
  StatusOr<std::string> Get(RunClock& clock, NodeId node, std::string path);
  Status CheckClusterPage(RunClock& clock, NodeId node);
  Status CheckMetrics(RunClock& clock, NodeId node);
  Status CheckAlerts(RunClock& clock, NodeId node);

  World& world_;
  Cluster& cluster_;
  OperatorClient& client_;
};

}  // namespace quadraft::sim

#endif  // QUADRAFT_SIM_EXPLORE_VERDICT_CHECKER_H_
