// The model passes with each seed, and fails with each planted bug for one of the same seeds. Pass
// --gtest_random_seed to try other seeds without a bug.
#include <gtest/gtest.h>

#include "core/base/mutant.h"
#include "store/companions/companion_model_testing.h"

namespace quadraft::store {
namespace {

constexpr uint64_t kSeeds = 4;
constexpr int kSteps = 150;

Status RunSeedsFrom(uint64_t first) {
  for (uint64_t seed = first; seed < first + kSeeds; ++seed)
    QR_RETURN_IF_ERROR(CompanionModel::Run(seed, kSteps));
  return OkStatus();
}

TEST(CompanionModelTest, SearchesEqualBruteForceAndNoKeyIsLeft) {
  const Status status = RunSeedsFrom(kSeeds * static_cast<uint64_t>(GTEST_FLAG_GET(random_seed)));
  EXPECT_TRUE(status.ok()) << ToString(status);
}

class CompanionMutantTest : public testing::TestWithParam<const char*> {};

TEST_P(CompanionMutantTest, IsKilled) {
  SetActiveMutants({GetParam()});
  const Status status = RunSeedsFrom(0);
  SetActiveMutants({});
  EXPECT_TRUE(absl::IsInternal(status)) << ToString(status);
  GTEST_LOG_(INFO) << GetParam() << ": " << ToString(status);
}

INSTANTIATE_TEST_SUITE_P(Bugs, CompanionMutantTest,
                         testing::Values("companion-of-old-definition",
                                         "companion-swept-under-share", "erasure-keeps-word",
                                         "half-companion-visible", "inline-string-not-indexed",
                                         "merge-loses-posting", "unindexed-run-skipped"));

}  // namespace
}  // namespace quadraft::store
