#include "store/state/snapshot_sorter.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "store/testing/memory_env.h"

namespace quadraft::store {
namespace {

using KeyedTexts = std::vector<std::pair<uint64_t, std::string>>;

class SnapshotSorterTest : public testing::Test {
 protected:
  static constexpr uint64_t kRecords = 300, kKeyEnd = 1u << 30;

  // Some records are empty, and some are larger than the memory.
  SnapshotSorterTest() {
    Random random(3, "records");
    for (uint64_t n = 0; n < kRecords; ++n) {
      const size_t size = random.OneIn(100) ? 5000 : random.Below(60);
      input_.emplace_back(random.Below(1000) * kRecords + n,
                          std::string(size, static_cast<char>('a' + n % 26)));
    }
    sorted_ = input_;
    std::sort(sorted_.begin(), sorted_.end());
  }

  // Makes as many passes as the sorter asks for, and counts them.
  KeyedTexts Sort(size_t memory_bytes = 4096) {
    SnapshotSortOptions options{.memory_bytes = memory_bytes, .disk = &env_.disk()};
    KeyedTexts output;
    passes_ = 0;
    for (uint64_t from = 0; from < kKeyEnd && passes_ <= kRecords; ++passes_) {
      SnapshotSorter sorter(options, from, kKeyEnd);
      for (const auto& [key, text] : input_) {
        if (sorter.Takes(key)) sorter.Add(key, text);
        while (sorter.full()) sorter.MakeRoom();
      }
      sorter.Finish();
      while (const auto record = sorter.Next()) output.emplace_back(record->key, record->bytes);
      from = sorter.end();
      if (sorter.disk_failed()) options.disk = nullptr;
    }
    return output;
  }

  MemoryEnv env_;
  KeyedTexts input_, sorted_;
  uint64_t passes_ = 0;
};

TEST_F(SnapshotSorterTest, SmallInputDoesNotTouchTheDisk) {
  EXPECT_EQ(Sort(1u << 20), sorted_);
  EXPECT_EQ(passes_, 1u);
  EXPECT_EQ(env_.memory_disk().calls(), 0u);
}

TEST_F(SnapshotSorterTest, LargeInputTakesOnePassAndLeavesNoFile) {
  EXPECT_EQ(Sort(), sorted_);
  EXPECT_EQ(passes_, 1u);
  EXPECT_GT(env_.memory_disk().calls(), 10u);
  EXPECT_EQ(env_.memory_disk().total_bytes(), 0u);
}

TEST_F(SnapshotSorterTest, ThousandsOfTimesTheMemoryStillTakeOnePass) {
  constexpr uint64_t kMany = 20'011;
  input_.clear();
  for (uint64_t n = 0; n < kMany; ++n) input_.emplace_back(n * 7919 % kMany, std::string(100, 'x'));
  const KeyedTexts output = Sort(/*memory_bytes=*/512);
  EXPECT_EQ(output.size(), kMany);
  EXPECT_TRUE(std::ranges::is_sorted(output));
  EXPECT_EQ(passes_, 1u);
}

TEST_F(SnapshotSorterTest, NearlyFullDiskIsLeftAlone) {
  constexpr uint64_t kTotal = 1u << 30;
  env_.memory_disk().set_space({.total_bytes = kTotal, .free_bytes = 3 * ReserveFor(kTotal)});
  EXPECT_EQ(Sort(), sorted_);
  EXPECT_GT(passes_, 3u);
  EXPECT_EQ(env_.memory_disk().calls(), 0u);
}

TEST_F(SnapshotSorterTest, EveryFailingCallOnlyCostsPasses) {
  ASSERT_EQ(Sort(), sorted_);
  const uint64_t calls = env_.memory_disk().calls();
  for (uint64_t call = 1; call <= calls; ++call) {
    env_.memory_disk().FailOnly(call);
    ASSERT_EQ(Sort(), sorted_) << "call " << call;
    ASSERT_GT(passes_, 1u) << "call " << call;
  }
}

}  // namespace
}  // namespace quadraft::store
