// What an operator says about placement when starting a node.
#ifndef QUADRAFT_NODE_PLACEMENT_OPTIONS_H_
#define QUADRAFT_NODE_PLACEMENT_OPTIONS_H_

#include <cstdint>

#include "core/env/time.h"
#include "core/placement/directory.h"

namespace quadraft::node {

struct PlacementOptions {
  // If this is not zero, a new cluster is founded as an elastic one with so many copies of a shard.
  uint32_t replicas = 0;
  placement::Locality locality;
  // How often the node reports to the leader of the system group, and how often that leader plans.
  Duration report_interval = seconds(1);
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_PLACEMENT_OPTIONS_H_
