// The inputs of the placer besides the directory: what the nodes have reported, and the policy.
#ifndef QUADRAFT_CORE_PLACEMENT_OBSERVATIONS_H_
#define QUADRAFT_CORE_PLACEMENT_OBSERVATIONS_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "core/base/ids.h"
#include "core/env/time.h"
#include "core/shard/bucket.h"

namespace quadraft::placement {

enum class Liveness : uint8_t {
  kLive,
  // The node has missed some reports. It gets nothing new, and keeps what it has.
  kSilent,
  // The node has been silent for so long that its replicas are rebuilt elsewhere.
  kDead,
};

struct NodeState {
  Liveness liveness = Liveness::kSilent;
  bool draining = false;
  // Leaders go to the voters with the highest priority.
  uint32_t priority = 0;
  // A total of zero means that the size of the disk is not known.
  uint64_t disk_total_bytes = 0;
  // How much may still be written before the node refuses updates.
  uint64_t disk_free_bytes = 0;
  // The node lies in the region in which every shard should have a copy.
  bool preferred = false;
  // How busy the node's processors have been of late, from 0 to 1.
  double processor_share = 0;
};

// The reads and writes per second whose subjects have one of these buckets.
struct BucketRate {
  BucketRange buckets;
  double per_second = 0;
};

struct ShardState {
  // The size of one replica.
  uint64_t bytes = 0;
  // Reads and writes per second.
  double load = 0;
  // Zero means that no leader is known.
  NodeId leader;
  uint64_t quads = 0;
  // The accesses whose subjects are known. The spans of different replicas overlap.
  std::vector<BucketRate> accesses;

  // ShardHistory sets the rest. The shard has been hot for Policy::split_after, or small and quiet
  // for Policy::merge_after.
  bool stays_hot = false, stays_small = false;
  // A cut has just produced the shard, so its load is not known yet.
  bool measuring = false;
  // A cut of the shard has failed or was cancelled within Policy::failed_cut_pause.
  bool cut_failed = false;
};

// A node without an entry is silent, and a shard without one is empty and idle.
struct Observations {
  std::map<NodeId, NodeState> nodes;
  std::map<ShardId, ShardState> shards;
  // The queries per second that name two shards together. The lower id is first.
  std::map<std::pair<ShardId, ShardId>, double> joins;

  NodeState Of(NodeId node) const {
    const auto found = nodes.find(node);
    return found == nodes.end() ? NodeState() : found->second;
  }
  ShardState Of(ShardId shard) const {
    const auto found = shards.find(shard);
    return found == shards.end() ? ShardState() : found->second;
  }
  bool IsLive(NodeId node) const { return Of(node).liveness == Liveness::kLive; }
  // A leader steps down soon after it has lost its majority. So a shard that has one is not lost,
  // even if its other voters are silent: only their reports may be cut off.
  bool HasLiveLeader(ShardId shard) const {
    const auto found = shards.find(shard);
    return found != shards.end() && IsLive(found->second.leader);
  }
};

struct Policy {
  // The number of copies of each shard, from 1.
  uint32_t replicas = 3;
  // The most snapshots that one node sends and receives at a time.
  size_t streams_max = 2;
  // The most moves, and the most leader transfers, that one plan begins.
  size_t operations_max = 64;
  // A node should share its shards with about so many others. That bounds its idle heartbeats, and
  // the number of pairs of failures that stop a shard.
  size_t partners = 12;
  // Smaller shards count as this large, so they are balanced by their number.
  uint64_t tiny_bytes = uint64_t{1} << 20;
  // Differences in load below so many requests per second do not matter.
  double quiet_load = 100;
  // Two shards that fewer queries per second name together need not share their nodes.
  double joined_load = 20;

  // A shard with more quads is split.
  uint64_t shard_quads = 10'000'000;
  // A shard with more quads is split while the nodes have fewer than `replicas_per_node` replicas
  // on average. A merge that could be undone in that way leaves `replicas_per_node_merged`.
  uint64_t spread_quads = 100'000;
  size_t replicas_per_node = 4, replicas_per_node_merged = 6;
  // No shard is split once the nodes have so many replicas on average.
  size_t replicas_per_node_max = 1024;
  // A shard with at most so many requests per second is never hot.
  double hot_load = 500;
  bool splits_for_load = true;
  // A dataset with fewer quads is not split for load, unless `shard_quads` is lower still.
  uint64_t tiny_dataset_quads = 10'000;
  // The most cuts that the placer runs at a time. A large cluster has one for every three nodes.
  size_t cuts_max = 4;
  Duration split_after = seconds(10), merge_after = seconds(3600);
  Duration measuring_time = seconds(3), failed_cut_pause = seconds(60);

  // The cluster wants enough nodes to keep their mean processor share at this. With zero, the
  // number of nodes that it wants does not follow the load.
  double target_processor_share = 0.6;
};

}  // namespace quadraft::placement

#endif  // QUADRAFT_CORE_PLACEMENT_OBSERVATIONS_H_
