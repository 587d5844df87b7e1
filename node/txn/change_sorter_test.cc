#include "node/txn/change_sorter.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <vector>

#include "store/testing/memory_env.h"

namespace quadraft::node {
namespace {

// Returns `each` toggles for each of the timestamps, in the given order.
std::vector<Toggle> TogglesAt(const std::vector<uint64_t>& timestamps, int each) {
  std::vector<Toggle> toggles;
  for (int i = 0; i < each; ++i) {
    for (const uint64_t at : timestamps) {
      const rdf::Term term = rdf::Term::Iri(StrCat("urn:s", i));
      toggles.push_back({Timestamp(at), i % 2 == 0, {term, term, term, term}});
    }
  }
  return toggles;
}

// Sorts in as many passes as it takes, and counts them.
StatusOr<std::vector<Toggle>> Sorted(const store::SnapshotSortOptions& options,
                                     const std::vector<Toggle>& toggles, int* passes) {
  const Timestamp until = std::ranges::max(toggles, {}, &Toggle::at).at;
  std::vector<Toggle> sorted;
  for (Timestamp since; since < until; ++*passes) {
    ChangeSorter sorter(options, since, until);
    std::vector<Toggle> rest = toggles;
    std::erase_if(rest, [since](const Toggle& toggle) { return toggle.at <= since; });
    sorter.Add(rest);
    QR_RETURN_IF_ERROR(sorter.Finish());
    while (true) {
      QR_ASSIGN_OR_RETURN(const std::vector<Toggle> batch, sorter.Next());
      if (batch.empty()) break;
      sorted.insert(sorted.end(), batch.begin(), batch.end());
    }
    since = sorter.complete_through();
  }
  return sorted;
}

int PassesToSort(const store::SnapshotSortOptions& options, std::vector<Toggle> toggles) {
  int passes = 0;
  const auto sorted = Sorted(options, toggles, &passes);
  std::ranges::stable_sort(toggles, {}, &Toggle::at);
  EXPECT_TRUE(sorted.ok() && *sorted == toggles) << sorted.status();
  return passes;
}

TEST(ChangeSorterTest, SortsInOnePassWithADiskAndInSeveralWithout) {
  const std::vector<Toggle> toggles = TogglesAt({9, 3, 7, 1, 8, 2, 6, 4, 5}, 50);
  store::MemoryEnv env;
  EXPECT_EQ(PassesToSort({.memory_bytes = 16'000, .disk = &env.disk()}, toggles), 1);
  EXPECT_GT(PassesToSort({.memory_bytes = 16'000}, toggles), 1);
}

TEST(ChangeSorterTest, JumpsOverLongGapsBetweenTimestamps) {
  EXPECT_LE(PassesToSort({}, TogglesAt({uint64_t{1} << 60, 5, uint64_t{1} << 40}, 3)), 5);
}

TEST(ChangeSorterTest, RefusesOneTimestampThatFindsNoRoom) {
  int passes = 0;
  const auto sorted = Sorted({.memory_bytes = 16'000}, TogglesAt({4}, 1000), &passes);
  EXPECT_TRUE(absl::IsResourceExhausted(sorted.status())) << sorted.status();
}

}  // namespace
}  // namespace quadraft::node
