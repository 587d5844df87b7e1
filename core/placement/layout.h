// The placer's working copy of a cluster: which node holds what, as it will be once all moves under
// way have ended. Nodes and shards are named by their positions, so that a plan for a thousand
// nodes needs no look-ups. It is internal to core/placement.
#ifndef QUADRAFT_CORE_PLACEMENT_LAYOUT_H_
#define QUADRAFT_CORE_PLACEMENT_LAYOUT_H_

#include <compare>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "core/placement/directory.h"
#include "core/placement/observations.h"

namespace quadraft::placement {

class Layout {
 public:
  static constexpr size_t kNone = SIZE_MAX;

  struct Node {
    NodeId id;
    NodeState state;
    // Equal numbers mean the same region, the same zone of it, and the same rack of that zone.
    size_t region = 0, zone = 0, rack = 0;
    // The weight relative to the default.
    double weight = 1;
    // The node is being decommissioned, or has the weight zero.
    bool leaving = false;
    std::vector<size_t> shards;
    // The sums over `shards`.
    double size = 0, load = 0;
    // The bytes that moves will add to the disk, and those that they will free.
    uint64_t arriving_bytes = 0, departing_bytes = 0;
    size_t streams = 0;
    // How many shards this node shares with each other node.
    std::map<size_t, size_t> partners;

    bool live() const { return state.liveness == Liveness::kLive; }
    bool accepts() const { return live() && !leaving && !state.draining; }
    double fill() const { return size / weight; }
  };
  struct Shard {
    const ShardRow* row = nullptr;
    ShardState state;
    // The bytes, but at least Policy::tiny_bytes.
    double size = 0;
    std::vector<size_t> voters;
    // The node that would send a snapshot, or kNone if no voter is live.
    size_t sender = kNone;
    // A cut counts as a move here, unless it was cancelled.
    bool moving = false, has_majority = false, all_live = false;
    // A shard that waits for one operation gets no less urgent one.
    bool waiting = false;
  };
  // How well a node suits a copy of a shard, given the other copies. Less is better.
  struct Exposure {
    // How many other copies share the node's region. This is zero in a cluster with one region.
    size_t region = 0;
    // The cluster has a preferred region, and neither the node nor another copy lies in it.
    bool lacks_preferred = false;
    // How many other copies share the node's zone, and how many its rack.
    size_t zone = 0, rack = 0;

    friend auto operator<=>(const Exposure&, const Exposure&) = default;
  };
  // How many other copies of a shard share a node's zone, and how many its rack. Less is better.
  using Crowding = std::pair<size_t, size_t>;

  // The arguments must outlive the layout.
  Layout(const Directory& directory, const Observations& observations, const Policy& policy);

  const std::vector<Node>& nodes() const { return nodes_; }
  const std::vector<Shard>& shards() const { return shards_; }
  // Returns kNone for node zero.
  size_t PositionOf(NodeId node) const;

  bool Holds(size_t node, size_t shard) const;
  // Judges `node` as a place for `shard`, whose copy on `without` does not count.
  Exposure ExposureAt(size_t node, size_t shard, size_t without) const;
  // Returns the part of ExposureAt that does not concern regions.
  Crowding CrowdingAt(size_t node, size_t shard, size_t without) const {
    const Exposure exposure = ExposureAt(node, shard, without);
    return {exposure.zone, exposure.rack};
  }
  // Judges another node in the rack of `node` in the same way.
  Exposure ExposureBeside(size_t node, size_t shard, size_t without) const;
  // Returns true if the disk is not nearly full even after it has taken the shard.
  bool HasRoom(size_t node, size_t shard) const;
  // Returns true if the disk stays full even after the departures that have begun.
  bool IsFull(size_t node) const;
  bool IsBusy(size_t node) const { return nodes_[node].streams >= policy_.streams_max; }
  // Returns true if the copy would give a node more partners than it should have.
  bool AddsPartners(size_t node, size_t shard, size_t without) const;
  // Returns how many further shards `node` shares with the holders of the shard's other copies,
  // except the one on `without`. A copy keeps its copyset best where this sum is high.
  int64_t Affinity(size_t node, size_t shard, size_t without) const;
  // Returns true if the move is running, and its target will never finish the copy.
  bool IsHopeless(const Move& move) const;
  // Returns the best node for a copy that replaces the one on `from`, or kNone if no node can take
  // it. The result is busy only if all nodes that spread the copies equally well are.
  size_t BestTarget(size_t shard, size_t from) const;

  // Moves a copy. Either node may be kNone.
  void Shift(size_t shard, size_t from, size_t to);
  // Shifts the copy, and accounts for the stream and the disk space that this takes.
  void Begin(size_t shard, size_t from, size_t to);
  void BeginCut(size_t shard) { shards_[shard].moving = true; }
  // Marks both shards, and begins to shift the next one onto the nodes of `lower`.
  void BeginMerge(size_t lower);
  void MarkWaiting(size_t shard) { shards_[shard].waiting = true; }

 private:
  void AddNodes(const Directory& directory, const Observations& observations);
  void AddShard(const ShardRow& row, const Observations& observations);

  const Policy& policy_;
  std::vector<Node> nodes_;
  std::vector<Shard> shards_;
  std::map<NodeId, size_t> positions_;
  bool has_regions_ = false, has_preferred_ = false;
};

}  // namespace quadraft::placement

#endif  // QUADRAFT_CORE_PLACEMENT_LAYOUT_H_
