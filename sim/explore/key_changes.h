// An operator who rotates the data keys at drawn times while the faults go on, and may also turn
// encryption off and on. The run's checkers judge what the sweeps do to the data.
//
//   KeyChanges changes(&world, &cluster, /*toggles=*/true, {});
//   changes.Start();
//   changes.Stop();
//   QR_RETURN_IF_ERROR(AwaitSweeps(clock, cluster, core));
#ifndef QUADRAFT_SIM_EXPLORE_KEY_CHANGES_H_
#define QUADRAFT_SIM_EXPLORE_KEY_CHANGES_H_

#include <string>
#include <vector>

#include "sim/cluster/cluster.h"
#include "sim/explore/operator_process.h"
#include "sim/explore/scenario.h"

namespace quadraft::sim {

class KeyChanges {
 public:
  // `world` and `cluster` outlive this object, which outlives the world's last event.
  KeyChanges(World* world, Cluster* cluster, bool toggles, std::vector<std::string> authorizations);

  void Start();
  void Stop() { stopped_ = true; }

 private:
  void AskLater();

  World& world_;
  const Cluster& cluster_;
  const bool toggles_;
  Random& random_;
  OperatorProcess sender_;
  bool stopped_ = false;
};

// It is a violation if a sweep of an unharmed node among `nodes` does not end, or if an encrypted
// folder then has plain text.
Status AwaitSweeps(RunClock& clock, const Cluster& cluster, const std::vector<NodeId>& nodes);

}  // namespace quadraft::sim

#endif  // QUADRAFT_SIM_EXPLORE_KEY_CHANGES_H_
