#include "sparql/workload/shape_table.h"

#include <gtest/gtest.h>

#include "core/base/strings.h"
#include "sparql/parser/parser.h"

namespace quadraft::sparql {
namespace {

class ShapeTableTest : public testing::Test {
 protected:
  static Query Numbered(size_t shape) {
    return ParseQuery(StrCat("ASK { ?s <x:", shape, "> 1 }"), {}).value();
  }
  void Count(size_t shape, uint64_t time_us) {
    table_.End(table_.Begin(Numbered(shape)), {.calls = 1, .time_us = time_us});
  }
  ShapeCounts CountsOf(size_t shape) const {
    const auto found = table_.entries().find(ShapeIdOf(Numbered(shape)));
    return found == table_.entries().end() ? ShapeCounts() : found->second.counts;
  }

  ShapeTable table_;
};

TEST_F(ShapeTableTest, AddsSumsAndKeepsMaxima) {
  for (const uint64_t value : {5, 3}) {
    ShapeCounts counts;
    for (const ShapeCounter& counter : kShapeCounters) counts.*counter.field = value;
    table_.End(table_.Begin(Numbered(0)), counts);
  }
  static_assert(sizeof(ShapeCounts) == kShapeCounters.size() * sizeof(uint64_t));
  for (const ShapeCounter& counter : kShapeCounters)
    EXPECT_EQ(CountsOf(0).*counter.field, counter.name.starts_with("max_") ? 5u : 8u);
}

TEST_F(ShapeTableTest, CostlyAndRunningShapesSurviveAFloodAndNoCallIsLost) {
  Count(0, 100'000);
  const ShapeTable::Ticket running = table_.Begin(Numbered(1));
  for (size_t shape = 2; shape < 5000; ++shape) {
    Count(shape, 100);
    ASSERT_LE(table_.entries().size(), ShapeTable::kShapesMax);
  }
  table_.End(running, {.calls = 1});
  EXPECT_EQ(CountsOf(0).calls, 1u);
  EXPECT_EQ(CountsOf(1).calls, 1u);
  EXPECT_EQ(table_.entries().size() + table_.evicted().calls, 5000u);
}

TEST_F(ShapeTableTest, NewWorkloadDisplacesAnOldOne) {
  for (size_t shape = 0; shape < ShapeTable::kShapesMax; ++shape) Count(shape, 1000);
  for (int round = 0; round < 3; ++round) {
    for (size_t shape = 2000; shape < 2500; ++shape) Count(shape, 10);
  }
  for (size_t shape = 2000; shape < 2500; ++shape) ASSERT_EQ(CountsOf(shape).calls, 3u);
}

TEST_F(ShapeTableTest, TableOfRunningShapesDoesNotGrow) {
  for (size_t shape = 0; shape < ShapeTable::kShapesMax; ++shape) table_.Begin(Numbered(shape));
  Count(5000, 7);
  EXPECT_EQ(table_.entries().size(), ShapeTable::kShapesMax);
  EXPECT_EQ(table_.evicted().time_us, 7u);
}

TEST_F(ShapeTableTest, RunningQueryDoesNotBringItsShapeBackAfterClear) {
  const ShapeTable::Ticket running = table_.Begin(Numbered(0));
  table_.Clear();
  table_.End(running, {.calls = 1});
  table_.End({}, {.calls = 1});
  EXPECT_TRUE(table_.entries().empty());
  EXPECT_EQ(table_.evicted().calls, 0u);
}

}  // namespace
}  // namespace quadraft::sparql
