// A trial of a healthy cluster: one update that takes seconds to cross the links between the nodes.
// It must commit whole, no group may hold an election meanwhile, and no part of it may cross a link
// much more than once.
//
// Links are about ten times slower than 100 Mbit/s, so that a few megabytes take as long as 56 MiB
// take there. The timeouts of the nodes are not scaled.
#ifndef QUADRAFT_SIM_EXPLORE_LARGE_UPDATE_H_
#define QUADRAFT_SIM_EXPLORE_LARGE_UPDATE_H_

#include <cstdint>
#include <vector>

#include "sim/checkers/history.h"
#include "sim/cluster/cluster.h"
#include "sim/explore/operator_client.h"
#include "sim/explore/scenario.h"

namespace quadraft::sim {

struct LargeUpdateTrial {
  World& world;
  const Cluster& cluster;
  const History& committed;
  OperatorClient& client;
  std::vector<NodeId> core;  // The nodes that are in service. They must not move leaders.
  uint64_t bytes = 0;
  uint64_t link_bytes_per_second = 0;
};

// A result that is not OK is a violation, or that of `clock`.
Status RunLargeUpdate(const LargeUpdateTrial& trial, RunClock& clock);

}  // namespace quadraft::sim

#endif  // QUADRAFT_SIM_EXPLORE_LARGE_UPDATE_H_
