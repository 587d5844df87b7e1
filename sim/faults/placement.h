// What faults may see of an elastic cluster, and what they may ask its operator to do. A request
// travels to a node like any client's, so it may be refused or lost.
#ifndef QUADRAFT_SIM_FAULTS_PLACEMENT_H_
#define QUADRAFT_SIM_FAULTS_PLACEMENT_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "core/base/ids.h"
#include "core/env/random.h"
#include "core/shard/bucket.h"

namespace quadraft::sim {

// Where one shard lies, by the newest directory that any node has applied.
struct ShardPlace {
  GroupId group;
  BucketRange buckets;
  // Zero means that no running node leads the shard.
  NodeId leader;
  std::vector<NodeId> voters;
  // The nodes that could take a replica, and have none.
  std::vector<NodeId> targets;
  bool moving = false;
  // A split or a merge of the shard has begun.
  bool cutting = false;

  bool HasVoter(NodeId node) const { return std::ranges::find(voters, node) != voters.end(); }
};

// How far a node has got with a cut for which it holds a frozen replica.
enum class FrozenStage : uint8_t {
  kNone,
  // The system group has not decided the cut.
  kUndecided,
  // The cut is decided, and the node still runs the frozen replica.
  kDecided,
};

// A shard is named by any of its buckets, so a name stays valid through splits and merges.
class Placement {
 public:
  virtual ~Placement() = default;

  // Returns zero until the cluster has a directory. Until then no shard may be named.
  virtual size_t CountShards() = 0;
  // Returns the first bucket of a shard that is drawn evenly.
  virtual uint32_t AnyShard(Random& random) = 0;
  virtual ShardPlace Find(uint32_t shard) = 0;
  // Returns true if `node` runs and has a replica of the shard, even an empty one.
  virtual bool HasReplica(NodeId node, uint32_t shard) = 0;
  // Returns a number that changes whenever `node` takes a step of a move, a cut or the growth.
  // It is zero while the node is down.
  virtual uint64_t StepOf(NodeId node) = 0;
  virtual FrozenStage StageOf(NodeId node) = 0;

  // These four are asked once.
  virtual void Move(uint32_t shard, NodeId from, NodeId to) = 0;
  // Cancels the shard's cut, or else its move.
  virtual void Cancel(uint32_t shard) = 0;
  // Without `at`, the cluster chooses the first bucket of the upper half.
  virtual void Split(uint32_t shard, std::optional<uint32_t> at) = 0;
  virtual void Merge(uint32_t shard, uint32_t neighbour) = 0;

  // Asks once for one of the example partitioners, which `choice` selects.
  virtual void Repartition(uint64_t choice, size_t shards) {}
  virtual void CancelRepartition() {}
  virtual bool IsRepartitioning() { return false; }
  // Returns a number that changes with the partitioner.
  virtual uint64_t Generation() { return 0; }

  // These three are asked until they are done. The first two return the node, or zero if there is
  // no node to add or none to spare.
  virtual NodeId Join() = 0;
  virtual NodeId Decommission(Random& random) = 0;
  // This comes too late for a node that has left already.
  virtual void Recommission(NodeId node) = 0;
};

}  // namespace quadraft::sim

#endif  // QUADRAFT_SIM_FAULTS_PLACEMENT_H_
