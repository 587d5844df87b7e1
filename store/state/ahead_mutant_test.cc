// Tests that a large update learns of the small ones that pass it while a worker has its quads, by
// planting the bug that forgets them.
#include <gtest/gtest.h>

#include "core/base/mutant.h"
#include "store/state/replica_testing.h"

namespace quadraft::store {
namespace {

constexpr uint64_t kLargeUpdateQuads = 300;

// A small update inserts the first quad of a large one while the worker runs the job with the given
// number. Returns how many quads the state counts after both, or zero if there is no such job.
uint64_t CountAfterPassing(int job) {
  TestMachine machine({.applied_items_per_slice = 24});
  GraphState& state = *machine.state;
  state.OffloadWorkAhead([] {});
  TestLog log;
  log.Write({.inserts = {NumberedQuad(0)}});
  log.Write({.inserts = NumberedQuads(0, kLargeUpdateQuads)});
  const raft::Entry early{.term = RaftTerm{1}, .payload = log.entries.back().payload};
  while (job > 0) {
    while (state.awaits_workers()) machine.env.RunOne();
    if (state.WorkAhead(early).value()) return 0;
    job -= state.awaits_workers();
  }
  EXPECT_TRUE(state.Apply(std::span(log.entries).first(1)).ok());
  EXPECT_TRUE(log.ApplyTo(state).ok());
  return state.quad_count();
}

int JobsThatMiscount() {
  int wrong = 0;
  for (int job = 1;; ++job) {
    const uint64_t count = CountAfterPassing(job);
    if (count == 0) return wrong;
    wrong += count != kLargeUpdateQuads;
  }
}

TEST(AheadMutantTest, QuadCountsTwiceIfDeferredCorrectionIsLost) {
  EXPECT_EQ(JobsThatMiscount(), 0);
  SetActiveMutants({"deferred-correction-lost"});
  EXPECT_GT(JobsThatMiscount(), 0);
  SetActiveMutants({});
}

}  // namespace
}  // namespace quadraft::store
