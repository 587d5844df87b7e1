#include <gtest/gtest.h>

#include "core/base/task.h"

namespace quadraft {
namespace {

Task<int> One() { co_return 1; }

Task<void> AddOnes(int count, int* sum) {
  for (int i = 0; i < count; ++i) *sum += co_await One();
}

// Each await would keep two frames on the stack if the compiler resumed by an ordinary call.
TEST(ColdTaskTest, AwaitingTasksThatEndAtOnceNeedsNoStack) {
  constexpr int kCount = 2'000'000;
  int sum = 0;
  Spawn(AddOnes(kCount, &sum));
  EXPECT_EQ(sum, kCount);
}

}  // namespace
}  // namespace quadraft
