// What faults may see of an elastic cluster, and what they may ask its operator to do. A request
// travels to a node like any client's, so it may be refused or lost.
#ifndef QUADRAFT_SIM_FAULTS_PLACEMENT_H_
#define QUADRAFT_SIM_FAULTS_PLACEMENT_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "core/base/ids.h"
#include "core/env/random.h"

namespace quadraft::sim {

// Where one shard lies, by the newest directory that any node has applied.
struct ShardPlace {
  // Zero means that no running node leads the shard.
  NodeId leader;
  std::vector<NodeId> voters;
  // The nodes that could take a replica, and have none.
  std::vector<NodeId> targets;
  bool moving = false;

  bool HasVoter(NodeId node) const { return std::ranges::find(voters, node) != voters.end(); }
};

// Shards are named by their position in the directory.
class Placement {
 public:
  virtual ~Placement() = default;

  // Returns zero until the cluster has a directory.
  virtual size_t CountShards() = 0;
  virtual ShardPlace Find(size_t shard) = 0;
  // Returns true if `node` runs and has a replica of the shard, even an empty one.
  virtual bool HasReplica(NodeId node, size_t shard) = 0;
  // Returns a number that changes whenever `node` takes a step of a move or of the growth.
  // It is zero while the node is down.
  virtual uint64_t StepOf(NodeId node) = 0;

  // These two are asked once.
  virtual void Move(size_t shard, NodeId from, NodeId to) = 0;
  virtual void CancelMove(size_t shard) = 0;

  // These three are asked until they are done. The first two return the node, or zero if there is
  // no node to add or none to spare.
  virtual NodeId Join() = 0;
  virtual NodeId Decommission(Random& random) = 0;
  // This comes too late for a node that has left already.
  virtual void Recommission(NodeId node) = 0;
};

}  // namespace quadraft::sim

#endif  // QUADRAFT_SIM_FAULTS_PLACEMENT_H_
