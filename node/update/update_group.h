// Evaluates small updates one after another at one snapshot, so that one transaction can commit
// them all. Each sees the writes of those before it, and has its own rights, limits and counts.
#ifndef QUADRAFT_NODE_UPDATE_UPDATE_GROUP_H_
#define QUADRAFT_NODE_UPDATE_UPDATE_GROUP_H_

#include <memory>
#include <string>
#include <vector>

#include "node/update/quad_counts.h"
#include "node/update/update_evaluation.h"

namespace quadraft::node {

struct GroupMember {
  ChangePtr change;
  // This is null if everything is allowed.
  std::shared_ptr<const auth::Rights> rights;
  std::string blank_prefix;
  sparql::QueryLimits limits;
};

struct UpdateGroup {
  // The net writes and all reads. Only its `effect` is set.
  Evaluated together;
  // The counts of the first update, and then of each member that is part of the group.
  std::vector<QuadCounts> counts;
};

// Returns true if the change may be the first of a group or a member.
bool MayJoinGroup(const Change& change);

// A commit has only the net writes of its group. So if a member deletes a quad that an earlier one
// has inserted, or the reverse, no reader of changes sees either write.
enum class Undoing : uint8_t { kAllowed, kEndsGroup };

// `first` was evaluated at `view`, which no rights restrict. The group ends before a member that
// fails, that shapes must validate, or whose writes would make it larger than `bytes_max`. Any
// thread may call this.
StatusOr<UpdateGroup> EvaluateGroup(const Evaluated& first, const std::vector<GroupMember>& members,
                                    std::shared_ptr<const store::ReadView> view, size_t bytes_max,
                                    Undoing undoing = Undoing::kAllowed);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_UPDATE_UPDATE_GROUP_H_
