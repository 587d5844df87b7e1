#include "core/placement/move_steps.h"

#include <string>

#include "gtest/gtest.h"

namespace quadraft::placement {
namespace {

// Runs the move, which is cancelled before step number `cancel_at`. Returns the steps and the final
// voters.
std::string Trace(Move move, uint64_t voters, int cancel_at = -1, uint64_t stray = 0) {
  GroupView group{.leader = NodeId(1)};
  for (uint64_t node = 1; node <= voters; ++node) group.voters.emplace_back(node);
  if (stray != 0) group.learners.emplace_back(stray);
  std::string trace;
  bool ready = false;
  for (int i = 0; i < 20; ++i) {
    move.cancelled = move.cancelled || i == cancel_at;
    const Step step = NextStep(move, group, ready);
    constexpr std::string_view kNames[] = {"create",  "learn",  "copy", "hand-over",
                                           "promote", "remove", "done", "undone"};
    StrAppend(&trace, kNames[static_cast<size_t>(step.kind)], " ");
    using enum Step::Kind;
    if (step.kind == kDone || step.kind == kUndone) break;
    if (step.kind == kAwaitReplica) ready = true;
    if (step.kind == kAddLearner) group.learners.push_back(step.add);
    if (step.kind == kAwaitCatchUp) group.caught_up = group.learners;
    if (step.kind == kHandOver) group.leader = group.voters.back();
    if (step.kind == kPromote) {
      std::erase(group.learners, step.add);
      group.voters.push_back(step.add);
    }
    EXPECT_NE(step.remove, group.leader);
    std::erase(group.voters, step.remove);
    std::erase(group.learners, step.remove);
  }
  for (const NodeId node : group.voters) StrAppend(&trace, node);
  return trace + (group.learners.empty() ? "" : " and learners");
}

constexpr Move kOneToFour{.id = 1, .from = NodeId(1), .to = NodeId(4)};

TEST(MoveStepsTest, SourceLeavesOnlyAfterTheTargetHasCaughtUp) {
  EXPECT_EQ(Trace(kOneToFour, 3), "create learn copy hand-over promote done 234");
  EXPECT_EQ(Trace(kOneToFour, 1), "create learn copy promote hand-over remove done 4");
}

TEST(MoveStepsTest, AddsAndDropsCopies) {
  EXPECT_EQ(Trace({.to = NodeId(4)}, 3), "create learn copy promote done 1234");
  EXPECT_EQ(Trace({.from = NodeId(1)}, 3), "hand-over remove done 23");
  EXPECT_EQ(Trace({.from = NodeId(1)}, 1), "undone 1");
  EXPECT_EQ(Trace({.from = NodeId(7)}, 3, -1, 7), "remove done 123");
}

TEST(MoveStepsTest, CancellingRemovesTheLearnerUnlessItVotesAlready) {
  EXPECT_EQ(Trace(kOneToFour, 3, 1), "create undone 123");
  EXPECT_EQ(Trace(kOneToFour, 3, 4), "create learn copy hand-over remove undone 123");
  EXPECT_EQ(Trace(kOneToFour, 3, 5), "create learn copy hand-over promote done 234");
  EXPECT_EQ(Trace({.from = NodeId(2)}, 3, 0), "undone 123");
}

}  // namespace
}  // namespace quadraft::placement
