// Directed tests for the planted bugs in the order of a run table's files and their list.
#include <gtest/gtest.h>

#include <cstdint>

#include "core/base/mutant.h"
#include "store/kv/run_table_testing.h"

namespace quadraft::store {
namespace {

constexpr uint64_t kPowerCuts = 16;

// Returns after how many power cuts the store has either all of the table or nothing of it.
uint64_t SurvivedPowerCuts(bool removes) {
  uint64_t survived = 0;
  for (uint64_t seed = 1; seed <= kPowerCuts; ++seed) {
    RunTableStore store(seed);
    EXPECT_EQ(store.Open(), OkStatus());
    EXPECT_EQ(store.Add(1, /*sync=*/true), OkStatus());
    EXPECT_EQ(removes ? store.Remove(1) : OkStatus(), OkStatus());
    store.CutPower();
    survived += store.Open().ok() && store.Has(1).ok() ? 1 : 0;
  }
  return survived;
}

TEST(RunTableMutantTest, FilesAreDurableBeforeTheirList) {
  EXPECT_EQ(SurvivedPowerCuts(/*removes=*/false), kPowerCuts);
  SetActiveMutants({"run-table-not-synced"});
  EXPECT_LT(SurvivedPowerCuts(/*removes=*/false), kPowerCuts);
  SetActiveMutants({});
}

TEST(RunTableMutantTest, FilesOutlastTheirList) {
  EXPECT_EQ(SurvivedPowerCuts(/*removes=*/true), kPowerCuts);
  SetActiveMutants({"run-table-removed-early"});
  EXPECT_LT(SurvivedPowerCuts(/*removes=*/true), kPowerCuts);
  SetActiveMutants({});
}

}  // namespace
}  // namespace quadraft::store
