#include "store/runs/run_cursor.h"

#include "gtest/gtest.h"

namespace quadraft::store {
namespace {

uint64_t DistinctSubjects(uint64_t rows, uint64_t rows_per_subject, int calls = 1) {
  RecentRun run;
  for (uint64_t i = 0; i < rows; ++i)
    run.rows[static_cast<size_t>(Permutation::kSpog)].push_back(
        {{i / rows_per_subject, i, 1, 1}, 1});
  uint64_t sum = 0;
  for (int i = 0; i < calls; ++i) sum += RunCursor(run, Permutation::kSpog, {}).Distinct().value();
  return sum / calls;
}

TEST(RunCursorTest, CountsFewRecentValuesExactly) {
  EXPECT_EQ(DistinctSubjects(0, 1), 0U);
  EXPECT_EQ(DistinctSubjects(1000, 3), 334U);
  EXPECT_EQ(DistinctSubjects(50'001, 1000), 51U);
}

// If each call reads all rows, this test runs into its timeout.
TEST(RunCursorTest, EstimatesManyRecentValuesFromSamples) {
  EXPECT_NEAR(DistinctSubjects(1'500'000, 3, /*calls=*/50'000), 500'000, 1000);
}

}  // namespace
}  // namespace quadraft::store
