// The loop of the system group's leader. In each round it brings the directory up to date with the
// reports, asks the placer for a plan, begins that plan, and tends the system group's own members.
#ifndef QUADRAFT_NODE_PLACEMENT_BALANCER_H_
#define QUADRAFT_NODE_PLACEMENT_BALANCER_H_

#include <deque>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/placement/placer.h"
#include "node/placement/context.h"
#include "node/placement/cutter.h"
#include "node/placement/grower.h"
#include "node/placement/mover.h"
#include "node/placement/replica_steps.h"
#include "node/placement/reports.h"

namespace quadraft::node {

class Balancer {
 public:
  // Leaders are not moved again for so many intervals, so that the reports show the last transfers.
  static constexpr int kTransferPauseIntervals = 3;
  // The growth of the data is measured over so many samples, one in ten intervals.
  static constexpr size_t kGrowthSamplesMax = 60;
  static constexpr int kGrowthSampleIntervals = 10;

  Balancer(PlacementContext& context, PlacementReports& reports, ReplicaSteps& steps, Mover& mover,
           Cutter& cutter, Grower& grower, proto::PlacementTotals& totals)
      : context_(context),
        reports_(reports),
        steps_(steps),
        mover_(mover),
        cutter_(cutter),
        grower_(grower),
        totals_(totals) {}

  // Start this once the cluster is elastic or about to be. It never ends.
  Task<void> Run();

 private:
  Task<Status> Round();
  void Reconcile(placement::Directory& directory) const;
  Task<Status> BeginPlan(placement::Plan plan, placement::Directory basis);
  // These two change `directory`, and add a line for the log about each change to `lines`.
  void BeginMoves(const placement::Plan& plan, placement::Directory& directory,
                  std::vector<std::string>* lines) const;
  Status BeginCuts(const placement::Plan& plan, placement::Directory& directory,
                   std::vector<std::string>* lines) const;
  void TransferLeaders(const placement::Plan& plan);
  void CorrectAddresses();
  // Sends the step once, unless the shard has such an errand under way.
  Task<void> RunErrand(ShardId shard, proto::ReplicaStep step);
  Task<Status> TendSystemGroup();
  NodeId EmptiedNode() const;
  NodeId BetterSystemLeader(const placement::Observations& seen,
                            const std::vector<NodeId>& wanted) const;
  void Summarize(const placement::Plan& plan, const placement::Observations& seen);
  void ForecastGrowth(const placement::Observations& seen);

  PlacementContext& context_;
  PlacementReports& reports_;
  ReplicaSteps& steps_;
  Mover& mover_;
  Cutter& cutter_;
  Grower& grower_;
  proto::PlacementTotals& totals_;
  std::set<ShardId> errands_;
  MonotonicTime next_transfers_;
  // The bytes of one copy of all shards, oldest first.
  std::deque<std::pair<MonotonicTime, double>> growth_;
  // The last failure of a round, which is logged only once.
  Status failure_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_PLACEMENT_BALANCER_H_
