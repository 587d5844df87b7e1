// What an operator says about placement when starting a node.
#ifndef QUADRAFT_NODE_PLACEMENT_OPTIONS_H_
#define QUADRAFT_NODE_PLACEMENT_OPTIONS_H_

#include <cstdint>
#include <optional>

#include "core/env/time.h"
#include "core/placement/directory.h"
#include "core/shard/partitioner.h"

namespace quadraft::node {

struct PlacementOptions {
  // If this is not zero, a new cluster is founded as an elastic one with so many copies of a shard.
  uint32_t replicas = 0;
  placement::Locality locality;
  // How often the node reports to the leader of the system group, and how often that leader plans.
  Duration report_interval = seconds(1);
  // All founders must have the same partitioner. Without one, subjects are hashed.
  std::optional<Partitioner> partitioner;
  // The operator has named a partitioner that could not be read. The node then runs with the one
  // that its cluster has stored, but keeps a cluster without a directory from being founded.
  bool partitioner_is_unreadable = false;

  // Returns zero for the hash partitioner.
  uint64_t PartitionerFingerprint() const {
    if (partitioner_is_unreadable) return UINT64_MAX;
    return partitioner && !partitioner->is_hash() ? Fingerprint64(partitioner->encoded()) : 0;
  }
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_PLACEMENT_OPTIONS_H_
