// The steps of a move. The next one follows from the move and the shard's configuration alone, so a
// driver that takes over after a crash or an election needs no other state.
#ifndef QUADRAFT_CORE_PLACEMENT_MOVE_STEPS_H_
#define QUADRAFT_CORE_PLACEMENT_MOVE_STEPS_H_

#include <cstdint>
#include <vector>

#include "core/placement/directory.h"

namespace quadraft::placement {

// A shard's committed, non-joint configuration, as its leader knows it.
struct GroupView {
  NodeId leader;
  std::vector<NodeId> voters, learners;
  // The learners that have the data and nearly all of the log.
  std::vector<NodeId> caught_up;
};

struct Step {
  enum class Kind : uint8_t {
    // The target has not created its replica yet.
    kAwaitReplica,
    kAddLearner,
    kAwaitCatchUp,
    // The leader hands over to another voter.
    kHandOver,
    // `add` becomes a voter. If `remove` is set, it leaves in the same joint change.
    kPromote,
    kRemove,
    // These two end the move.
    kDone,
    kUndone,
  };
  Kind kind = Kind::kDone;
  NodeId add, remove;
};

// `target_ready` says whether the target has reported the replica that it created for this move.
Step NextStep(const Move& move, const GroupView& group, bool target_ready);

}  // namespace quadraft::placement

#endif  // QUADRAFT_CORE_PLACEMENT_MOVE_STEPS_H_
