// Drives the change of the partitioner on the leader of the system group
// (docs/adr/0050-repartitioning.md). Everything that a later leader must know is in the directory
// and in the targets' cursors, and each step can be repeated.
#ifndef QUADRAFT_NODE_PLACEMENT_REPARTITIONER_H_
#define QUADRAFT_NODE_PLACEMENT_REPARTITIONER_H_

#include <cstdint>
#include <string>
#include <string_view>

#include "node/cluster/leader_job.h"
#include "node/placement/context.h"
#include "node/placement/replica_steps.h"
#include "node/placement/reports.h"

namespace quadraft::node {

// A change that is cancelled because the copy differs from the sources has an error that begins so.
inline constexpr std::string_view kCopyDiffers = "the copy differs from the data";

class Repartitioner {
 public:
  // While the change waits, its pauses double from the first of these to the second.
  static constexpr Duration kPauseMin = milliseconds(5), kPauseMax = milliseconds(250);
  // The sources thaw if the change is not decided after this time. Each abandoned attempt adds half
  // a second, up to the second bound, because the seals of a large cluster may need it.
  static constexpr Duration kFreezeTimeout = seconds(2), kFreezeTimeoutMax = seconds(8);
  // The sources serve between two attempts for a time that doubles between these bounds.
  static constexpr Duration kAttemptPause = seconds(1), kAttemptPauseMax = seconds(16);

  struct Progress {
    // This is "starting", "copying", "switching" or "thawing".
    std::string_view stage = "starting";
    // How much of the data the first rounds have copied, from 0 to 1.
    double share = 0;
    uint64_t abandoned_attempts = 0;
    // This has the last failure once the change has not advanced for a second.
    std::string error;
  };

  Repartitioner(PlacementContext& context, PlacementReports& reports, ReplicaSteps& steps);

  Progress progress() const;

 private:
  class Driver;

  Task<StatusOr<Duration>> Step(JobRun& run);

  PlacementContext& context_;
  PlacementReports& reports_;
  ReplicaSteps& steps_;
  const LeaderJob& job_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_PLACEMENT_REPARTITIONER_H_
