#include "core/placement/move_steps.h"

#include <algorithm>

#include "core/base/mutant.h"

namespace quadraft::placement {
namespace {

bool Lists(const std::vector<NodeId>& nodes, NodeId node) {
  return std::find(nodes.begin(), nodes.end(), node) != nodes.end();
}

Step RemoveVoter(const GroupView& group, NodeId node) {
  if (group.leader == node) return {.kind = Step::Kind::kHandOver};
  return {.kind = Step::Kind::kRemove, .remove = node};
}

}  // namespace

Step NextStep(const Move& move, const GroupView& group, bool target_ready) {
  using enum Step::Kind;
  for (const NodeId learner : group.learners) {
    if (learner != move.to || move.cancelled) return {.kind = kRemove, .remove = learner};
  }
  const bool source_votes = Lists(group.voters, move.from);
  if (move.to == NodeId()) {
    if (!source_votes) return {.kind = kDone};
    if (move.cancelled || group.voters.size() == 1) return {.kind = kUndone};
    return RemoveVoter(group, move.from);
  }
  // Once the target votes, the move completes even if it was cancelled.
  if (Lists(group.voters, move.to))
    return source_votes ? RemoveVoter(group, move.from) : Step{.kind = kDone};
  if (move.cancelled) return {.kind = kUndone};
  if (QR_MUTANT("removed-before-added") && source_votes && group.voters.size() > 1)
    return RemoveVoter(group, move.from);
  if (!Lists(group.learners, move.to))
    return {.kind = target_ready ? kAddLearner : kAwaitReplica, .add = move.to};
  if (!Lists(group.caught_up, move.to)) return {.kind = kAwaitCatchUp};
  // An only voter has no successor until the target votes, so it leaves in a later step.
  if (!source_votes || group.voters.size() == 1) return {.kind = kPromote, .add = move.to};
  if (group.leader == move.from) return {.kind = kHandOver};
  return {.kind = kPromote, .add = move.to, .remove = move.from};
}

}  // namespace quadraft::placement
