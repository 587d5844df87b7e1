// Drives the moves of the directory on the leader of the system group, with one coroutine for each.
// It inspects the shard, takes the step that core/placement/move_steps.h names, and repeats.
#ifndef QUADRAFT_NODE_PLACEMENT_MOVER_H_
#define QUADRAFT_NODE_PLACEMENT_MOVER_H_

#include <deque>
#include <map>
#include <string>
#include <string_view>

#include "core/placement/move_steps.h"
#include "node/placement/context.h"
#include "node/placement/replica_steps.h"
#include "node/placement/reports.h"

namespace quadraft::node {

class Mover {
 public:
  static constexpr size_t kEndedMax = 100;
  // While a move waits, its pauses double from the first of these to the second.
  static constexpr Duration kPauseMin = milliseconds(5), kPauseMax = milliseconds(250);
  // A move that has not advanced for this long says what it waits for.
  static constexpr Duration kStalledAfter = seconds(10);

  struct Progress {
    std::string_view stage = "starting";
    // Why the last step failed, or why the move has stalled. Otherwise it is empty.
    std::string error;
  };
  struct Ended {
    ShardId shard;
    placement::Move move;
    bool done = false;
    int64_t ended_unix_s = 0;
  };

  Mover(PlacementContext& context, PlacementReports& reports, ReplicaSteps& steps)
      : context_(context), reports_(reports), steps_(steps) {}

  // Begins to drive each move of the directory that has no driver.
  void DriveAll();
  Progress ProgressOf(uint64_t move) const;
  // The last moves that this node has ended, oldest first.
  const std::deque<Ended>& ended() const { return ended_; }

 private:
  // Returns the move while this node leads in `term` and the move is in the shard's row.
  std::optional<placement::Move> Current(ShardId shard, uint64_t id, RaftTerm term) const;
  Task<void> Drive(ShardId shard, uint64_t id, RaftTerm term);
  // Returns a text that changes whenever the move advances, as far as the reports show that.
  std::string Milestone(ShardId shard, const placement::Move& move);
  std::string WhyStalled(ShardId shard, const placement::Move& move) const;
  // Returns true if the next step can follow at once.
  Task<StatusOr<bool>> Advance(ShardId shard, uint64_t id, RaftTerm term);
  Task<Status> Finish(ShardId shard, placement::Move move, proto::GroupMembers members, bool done);

  PlacementContext& context_;
  PlacementReports& reports_;
  ReplicaSteps& steps_;
  // The moves that have a driver, by their ids.
  std::map<uint64_t, Progress> driven_;
  std::deque<Ended> ended_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_PLACEMENT_MOVER_H_
