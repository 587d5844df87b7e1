// Restarts the nodes of an elastic cluster one after the other, as the manual says, and judges that
// no shard stops because of it. Each node needs snapshots when it returns.
#ifndef QUADRAFT_SIM_EXPLORE_ROLLING_TRIAL_H_
#define QUADRAFT_SIM_EXPLORE_ROLLING_TRIAL_H_

#include "core/base/status.h"
#include "sim/cluster/cluster.h"
#include "sim/explore/operator_client.h"
#include "sim/explore/scenario.h"

namespace quadraft::sim {

struct RollingTrial {
  World& world;
  Cluster& cluster;
  OperatorClient& client;
  // The operator asks /stopz before it stops a node. Otherwise it waits for /readyz of the node
  // that it has started, as a StatefulSet does.
  bool asks_stopz = false;
};

// All nodes must run, and no fault may be under way. All of them are ready again afterwards.
Status RunRollingRestart(const RollingTrial& trial, RunClock& clock);

}  // namespace quadraft::sim

#endif  // QUADRAFT_SIM_EXPLORE_ROLLING_TRIAL_H_
