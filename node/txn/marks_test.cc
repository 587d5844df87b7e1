#include "node/txn/marks.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <optional>

#include "node/txn/changes.h"
#include "sparql/protocol/errors.h"

namespace quadraft::node {
namespace {

class MarksTest : public testing::Test {
 protected:
  static WallTime Second(int64_t second) { return {second * 1'000'000}; }
  void Add(int64_t second, int64_t needed_from = 0) {
    last_ = last_.Next();
    ASSERT_EQ(records_.Apply(marks_.Add(last_, Second(second), Second(needed_from))), OkStatus());
  }
  int64_t SecondResolved(int64_t second) const {
    return marks_.AtOrBefore(Second(second)).value().time.unix_us / 1'000'000;
  }

  txn::RecordTable records_;
  const Marks marks_{records_};
  Timestamp last_;
};

TEST_F(MarksTest, ResolvesToTheLastMarkAtOrBeforeATime) {
  ASSERT_EQ(records_.Apply({{"formats", "16"}, {"setting/history", "5"}}), OkStatus());
  EXPECT_EQ(marks_.Newest(), std::nullopt);
  Add(9);
  Add(100);
  EXPECT_EQ(marks_.Resolve(Second(99), Second(200))->at, Timestamp(1));
  EXPECT_EQ(marks_.Resolve(Second(100), Second(200))->at, Timestamp(2));
  EXPECT_TRUE(absl::IsInvalidArgument(marks_.Resolve(Second(300), Second(200)).status()));
  for (const int64_t early : {8, -5}) {
    const Status gone = marks_.Resolve(Second(early), Second(200)).status();
    EXPECT_EQ(sparql::HttpStatusFor(gone), 410);
    EXPECT_EQ(OldestLeft(gone), Timestamp(1));
  }
}

TEST_F(MarksTest, FullTableDropsExpiredMarksFirst) {
  const auto count = static_cast<int64_t>(Marks::kMarksMax);
  for (int64_t second = 1; second <= count + 10; ++second) Add(second, second - 300);
  EXPECT_EQ(marks_.size(), Marks::kMarksMax);
  EXPECT_EQ(marks_.Oldest()->time, Second(11));
}

TEST_F(MarksTest, ThinningKeepsTheOldestTheRecentAndTheLastBeforeAPause) {
  const auto count = static_cast<int64_t>(Marks::kMarksMax);
  for (int64_t second = 1; second <= 200; ++second) Add(second);
  for (int64_t second = 1; second <= count; ++second) Add(100'000 + second);
  EXPECT_EQ(marks_.size(), Marks::kMarksMax);
  EXPECT_EQ(marks_.Oldest()->time, Second(1));
  EXPECT_EQ(SecondResolved(50'000), 200);
  for (int64_t second = count - 1000; second <= count; ++second)
    ASSERT_EQ(SecondResolved(100'000 + second), 100'000 + second);
}

}  // namespace
}  // namespace quadraft::node
