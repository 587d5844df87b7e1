// The last report of each node, in the memory of the system group's leader. Nothing of it is
// durable: a new leader begins with none, and counts silence from that moment.
#ifndef QUADRAFT_NODE_PLACEMENT_REPORTS_H_
#define QUADRAFT_NODE_PLACEMENT_REPORTS_H_

#include <map>

#include "core/placement/observations.h"
#include "core/placement/shard_history.h"
#include "node/placement/context.h"
#include "node/placement/shard_sizes.h"

namespace quadraft::node {

class PlacementReports {
 public:
  // A node is silent once it has missed so many reports.
  static constexpr int kMissedReportsMax = 5;

  // What all reports say about one shard.
  struct ShardFacts {
    // The report of the live leader with the highest term, or else of a voter, preferably a live
    // one. It may be null.
    const proto::ReplicaReport* best = nullptr;
    // The newest committed configuration that any replica knows. It may be null.
    const proto::GroupMembers* members = nullptr;
    NodeId leader;
    // The largest voter's size, which does not change with the leader.
    uint64_t bytes = 0;
    // These are sums over all replicas.
    uint64_t reads = 0, writes = 0;
    double reads_per_second = 0, writes_per_second = 0;
  };

  explicit PlacementReports(PlacementContext& context) : context_(context) {}

  // Forgets all reports if the leadership is new, and takes note of members that came or left.
  // Call it on the leader before the others.
  void FollowTerm();
  // Reports of nodes that are no members are dropped.
  void Put(NodeId node, proto::PlacementReport report);

  // Pointers into the reports are valid until the caller's next wait. These two may return null.
  const proto::PlacementReport* Of(NodeId node) const;
  const proto::ReplicaReport* Of(NodeId node, GroupId group) const;
  // The result has an entry for each shard of the directory.
  std::map<GroupId, ShardFacts> Facts() const;
  // Returns how much of its snapshot a voter of the shard has sent to `to`, from 0 to 1.
  double ShareSent(const placement::ShardRow& row, NodeId to) const;

  bool AllReported() const;
  // Returns true once every member has reported, or has had the time to.
  bool Complete() const;
  Duration SilenceOf(NodeId node) const;
  // Returns true if the node has had the time for kMissedReportsMax reports, and has sent none.
  bool IsOverdue(NodeId node) const { return SilenceOf(node) > SilenceLimit(); }
  placement::Liveness LivenessOf(NodeId node) const;
  placement::Observations Observe() const;
  // Returns what the live nodes have last said about their replicas.
  HealthFacts Health() const;
  ShardsHealth JudgeAllShards() const;
  // Notes which shards are hot or small now, so that Observe can say for how long they have been.
  void Remember();
  placement::Policy policy() const;

 private:
  struct Received {
    MonotonicTime at;
    proto::PlacementReport report;
  };
  ShardMeasures MeasuresOf(const placement::ShardRow& row, const ShardFacts& facts) const;
  void AddJoins(placement::Observations* seen) const;
  void AddAccesses(const placement::ShardRow& row, placement::ShardState* state) const;
  Duration SilenceLimit() const { return kMissedReportsMax * context_.options.report_interval; }

  PlacementContext& context_;
  RaftTerm term_;
  MonotonicTime leading_since_;
  std::map<NodeId, Received> received_;
  // The silence of a member that has not reported counts from when this leader first saw it.
  std::map<NodeId, MonotonicTime> awaited_since_;
  placement::ShardHistory history_;
};

void EncodeBucketRate(const placement::BucketRate& rate, proto::BucketRate* out);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_PLACEMENT_REPORTS_H_
