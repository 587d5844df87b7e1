// Runs the steps of a change of the partitioner on the replicas of its sources and targets
// (docs/adr/0050-repartitioning.md). The driver chooses one replica of each source, which then
// sends rounds (copy_round.h) for as long as the driver keeps asking about them. The targets have
// the cursors, so any other replica can go on, and two that copy at once do no harm.
#ifndef QUADRAFT_NODE_PLACEMENT_COPIER_H_
#define QUADRAFT_NODE_PLACEMENT_COPIER_H_

#include <cstdint>
#include <map>
#include <memory>

#include "core/proto/placement.pb.h"
#include "node/placement/context.h"

namespace quadraft::node {

class ReplicaSteps;

class Copier {
 public:
  // A copy ends if the driver has not asked about it for this long.
  static constexpr Duration kCopyKept = seconds(10);
  // A step waits this long for a seal. The caller's own timeout is longer.
  static constexpr Duration kSealWait = milliseconds(500);
  // A copy has caught up if its last round was this short, or had at most this many bytes. It then
  // pauses for that time between two rounds.
  static constexpr Duration kShortRound = milliseconds(500);
  static constexpr uint64_t kShortRoundBytes = 1u << 20;

  Copier(PlacementContext& context, ReplicaSteps& steps) : context_(context), steps_(steps) {}

  // Runs OLDEST_KEPT or COPY. Returns FailedPrecondition if this replica lacks the versions.
  Task<Status> RunAtSource(proto::ReplicaStep step, proto::ReplicaStepReply* reply);
  // Runs IMPORT. This node must lead the step's group. Returns Aborted if the import is refused.
  Task<Status> RunAtTarget(proto::ReplicaStep step, proto::ReplicaStepReply* reply);

 private:
  struct Job;
  using JobPtr = std::shared_ptr<Job>;

  // Returns Unavailable unless this node's directory has the change, and the group a replica here.
  StatusOr<Shard*> ReplicaFor(const proto::ReplicaStep& step) const;
  bool IsWanted(const Job& job) const;
  Task<void> Run(JobPtr job);
  Task<Status> CopyRounds(JobPtr job);
  Task<Status> Seal(JobPtr job);
  StatusOr<std::shared_ptr<const Partitioner>> PartitionerOf(const placement::Repartition& change);

  PlacementContext& context_;
  ReplicaSteps& steps_;
  std::map<GroupId, JobPtr> jobs_;
  // The jobs share the new partitioner, which may be large.
  std::weak_ptr<const Partitioner> partitioner_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_PLACEMENT_COPIER_H_
