#include "sparql/workload/shape_survey.h"

#include <gtest/gtest.h>

#include <functional>

#include "core/base/strings.h"
#include "sparql/parser/parser.h"

namespace quadraft::sparql {
namespace {

class ShapeSurveyTest : public testing::Test {
 protected:
  // May replace the answer of a node in a round, which counts from 1.
  using Fault = std::function<void(int round, uint64_t node, StatusOr<std::string>* answer)>;

  static Query Numbered(uint64_t shape) {
    return ParseQuery(StrCat("ASK { ?s <x:", shape, "> ?o . ?o <x:q> 1 }"), {}).value();
  }
  void Count(size_t table, uint64_t shape, uint64_t time_us, uint64_t moved_bytes = 0) {
    tables_[table].End(tables_[table].Begin(Numbered(shape)),
                       {.calls = 1, .time_us = time_us, .moved_bytes = moved_bytes});
  }
  // The nodes 1, 5, 9 and so on all answer from the first table.
  ShapeReport Survey(uint64_t node_count, ShapeSurveyOptions options, const Fault& fault = {}) {
    std::set<NodeId> nodes;
    for (uint64_t node = 1; node <= node_count; ++node) nodes.insert(NodeId(node));
    ShapeSurvey survey(nodes, options);
    for (int round = 1;; ++round) {
      const auto requests = survey.NextRound();
      if (requests.empty()) return survey.Finish();
      for (const auto& [node, request] : requests) {
        auto answer = AnswerShapeRequest(request, &tables_[(node.value() - 1) % tables_.size()]);
        bytes_ += request.size() + answer.value().size();
        if (fault) fault(round, node.value(), &answer);
        survey.Take(node, answer);
      }
    }
  }

  std::array<ShapeTable, 4> tables_;
  size_t bytes_ = 0;
};

TEST_F(ShapeSurveyTest, FindsTheShapeThatIsCostliestOnlyInSum) {
  for (size_t table = 0; table < 4; ++table) {
    Count(table, table, 100, table);
    Count(table, 9, 40);
  }
  const ShapeReport report = Survey(4, {.limit = 1});
  ASSERT_EQ(report.rows.size(), 1u);
  EXPECT_EQ(report.rows[0].shape, DescribeShape(Numbered(9)));
  EXPECT_EQ(report.rows[0].counts, (ShapeCounts{.calls = 4, .time_us = 160}));
  EXPECT_EQ(report.rows[0].nodes, 4u);
  EXPECT_EQ(report.total, (ShapeCounts{.calls = 8, .time_us = 560, .moved_bytes = 6}));
  EXPECT_FALSE(report.approximate);

  tables_[0].Begin(Numbered(77));
  const ShapeReport moved = Survey(4, {.sort = FindShapeSort("moved")});
  ASSERT_EQ(moved.rows.size(), 5u);
  for (size_t i = 0; i < 3; ++i) EXPECT_EQ(moved.rows[i].shape, DescribeShape(Numbered(3 - i)));
  EXPECT_FALSE(moved.approximate);
}

TEST_F(ShapeSurveyTest, NamesExactlyTheNodesThatTheCountsLack) {
  for (size_t table = 0; table < 4; ++table) Count(table, 0, 10);
  Count(3, 1, 500);
  const ShapeReport report = Survey(4, {}, [](int round, uint64_t node, auto* answer) {
    EXPECT_FALSE(round > 1 && node == 2);
    if (node == 2) *answer = Unimplemented("older");
    if (node == 3) *answer = std::string("nonsense");
    if ((node == 4 && round == 2) || round == 3) *answer = DeadlineExceeded("silent");
  });
  EXPECT_EQ(report.nodes, 1u);
  ASSERT_EQ(report.missing.size(), 3u);
  EXPECT_TRUE(absl::IsUnimplemented(report.missing.at(NodeId(2))));
  EXPECT_TRUE(absl::IsDataLoss(report.missing.at(NodeId(3))));
  ASSERT_EQ(report.rows.size(), 1u);
  EXPECT_EQ(report.rows[0].counts.time_us, 10u);
  EXPECT_EQ(report.total.time_us, 10u);
  EXPECT_FALSE(report.rows[0].shape.has_value());
}

TEST_F(ShapeSurveyTest, ThousandFullNodesSendLittleAndCountsStayComplete) {
  for (size_t table = 0; table < 4; ++table) {
    for (uint64_t shape = 1; shape < 1000; ++shape) Count(table, shape, 1000 * shape);
    Count(table, 0, table == 0 ? 9'000'000 : 1);
  }
  const ShapeReport report = Survey(1000, {});
  ASSERT_EQ(report.rows.size(), 20u);
  EXPECT_EQ(report.rows[0].counts.time_us, uint64_t{250} * 9'000'003);
  EXPECT_EQ(report.rows[19].shape, DescribeShape(Numbered(981)));
  EXPECT_FALSE(report.approximate);
  EXPECT_LT(bytes_, 2'000'000u);
}

TEST_F(ShapeSurveyTest, SaysWhenACostlierShapeMayBeUnlisted) {
  for (size_t table = 0; table < 4; ++table) {
    for (uint64_t shape = 1; shape <= 100; ++shape) Count(table, 1000 * table + shape, 10);
    Count(table, 0, 9);
  }
  EXPECT_TRUE(Survey(1000, {}).approximate);
  const ShapeReport smaller = Survey(100, {});
  EXPECT_FALSE(smaller.approximate);
  EXPECT_EQ(smaller.rows.at(0).id, ShapeIdOf(Numbered(0)));
}

TEST_F(ShapeSurveyTest, ReportsEvictedCallsUntilAReset) {
  for (uint64_t shape = 0; shape <= ShapeTable::kShapesMax; ++shape) Count(1, shape, 1);
  EXPECT_EQ(Survey(2, {}).evicted.calls, 100u);
  EXPECT_EQ(Survey(2, {}).total.calls, 1001u);
  EXPECT_EQ(Survey(2, {.reset = true}).nodes, 2u);
  EXPECT_EQ(Survey(2, {}).total, ShapeCounts());
}

TEST_F(ShapeSurveyTest, RefusesDamagedAndUnknownMessages) {
  Count(0, 0, 1);
  const auto ask = [&](std::string_view bytes) { return AnswerShapeRequest(bytes, &tables_[0]); };
  const std::string request =
      EncodeShapeRequest({.kind = ShapeRequest::Kind::kDescribe, .ids = {ShapeIdOf(Numbered(0))}});
  const std::string reply = ask(request).value();
  for (size_t size = 0; size < request.size(); ++size)
    EXPECT_FALSE(ask(request.substr(0, size)).ok());
  for (size_t size = 0; size < reply.size(); ++size)
    EXPECT_FALSE(DecodeShapeReply(reply.substr(0, size)).ok());
  // The reply ends with the four indexes of its join and the flag `truncated`.
  for (size_t back = 2; back <= 5; ++back) {
    std::string damaged = reply;
    damaged[reply.size() - back] = 3;
    EXPECT_FALSE(DecodeShapeReply(damaged).ok());
  }
  EXPECT_TRUE(DecodeShapeReply(reply + "a later addition").ok());
  EXPECT_TRUE(absl::IsUnimplemented(ask(EncodeShapeRequest({.sort = "later"})).status()));
}

}  // namespace
}  // namespace quadraft::sparql
