#include "node/base/metrics_history.h"

#include <gtest/gtest.h>

#include <cmath>
#include <limits>
#include <nlohmann/json.hpp>

#include "core/base/strings.h"

namespace quadraft::node {
namespace {

constexpr int64_t kStart = 1'798'675'200;  // A multiple of ten.

WallTime At(int64_t unix_s) { return {unix_s * 1'000'000}; }
nlohmann::json Read(const HistoryRange& range) { return nlohmann::json::parse(range.Json()); }

TEST(HistoryColumnTest, GivesBackJustWhatItGot) {
  const std::vector<double> values = {0,
                                      1,
                                      1,
                                      2.5,
                                      -7,
                                      1e300,
                                      1e-300,
                                      123456789012345678.0,
                                      0.1,
                                      0.1 + 1e-17,
                                      0.30000000000000004,
                                      1e12,
                                      -0.0,
                                      0.0,
                                      3};
  history_internal::Column column;
  // With a gap before each but the first.
  for (size_t i = 0; i < values.size(); ++i) column.Add(2 * i, values[i]);
  const std::vector<double> read = column.Values();
  ASSERT_EQ(read.size(), 2 * values.size() - 1);
  for (size_t i = 0; i < read.size(); ++i) {
    if (i % 2 == 1) {
      EXPECT_TRUE(std::isnan(read[i])) << i;
    } else {
      EXPECT_EQ(read[i], values[i / 2]) << i;
      EXPECT_EQ(std::signbit(read[i]), std::signbit(values[i / 2])) << i;
    }
  }
}

TEST(MetricsHistoryTest, AnswersWithAValueEachTenSeconds) {
  MetricsHistory history;
  for (int i = 0; i < 4; ++i) {
    ASSERT_TRUE(history.Begin(At(kStart + int64_t{10} * i + 3)));
    history.Add("queries_total", "counter", "", i * i);
    if (i != 2) history.Add("lag", "gauge", "{peer=\"2\",why=\"a \\\"b\\\", c=\\\\\"}", i + 0.5);
    EXPECT_FALSE(history.Begin(At(kStart + int64_t{10} * i + 9))) << "one sample each ten seconds";
  }
  history.Begin(At(kStart + 60));  // The loop stood still meanwhile.
  history.Add("queries_total", "counter", "", std::numeric_limits<double>::infinity());

  const nlohmann::json all = Read(history.Range(seconds(3600), {}));
  EXPECT_EQ(all["step_s"], 10);
  EXPECT_EQ(all["end"], kStart + 60);
  ASSERT_EQ(all["series"].size(), 2u);
  EXPECT_EQ(all["series"][0],
            nlohmann::json::parse(
                R"({"name": "lag", "type": "gauge", "labels": {"peer": "2", "why": "a \"b\", c=\\"},
                                                       "values": [0.5, 1.5, null, 3.5, null, null, null]})"));
  EXPECT_EQ(
      all["series"][1],
      nlohmann::json::parse(
          R"({"name": "queries_total", "type": "counter", "labels": {}, "values": [0, 1, 4, 9, null, null, null]})"));

  const nlohmann::json some = Read(history.Range(seconds(50), {"queries_total", "unknown"}));
  ASSERT_EQ(some["series"].size(), 1u);
  EXPECT_EQ(some["series"][0]["values"], nlohmann::json::parse("[4, 9, null, null, null]"));
}

TEST(MetricsHistoryTest, LongRangesHaveTheNewestValueOfEachStep) {
  MetricsHistory history;
  for (int64_t i = 1; i <= 8640; ++i) {
    ASSERT_TRUE(history.Begin(At(kStart + int64_t{10} * i)));
    history.Add("n", "counter", "", static_cast<double>(i));
  }
  const nlohmann::json day = Read(history.Range(kHistoryKept, {}));
  const int64_t step = day["step_s"], end = day["end"];
  EXPECT_EQ(step, 90);
  EXPECT_EQ(end % step, 0) << "so that a chart does not flicker when it is asked for anew";
  EXPECT_GT(end, kStart + 86'400 - step);
  const auto values = day["series"][0]["values"].get<std::vector<int64_t>>();
  EXPECT_EQ(values.size(), 960u);
  for (size_t i = 0; i < values.size(); ++i)
    ASSERT_EQ(kStart + 10 * values[i], end - step * static_cast<int64_t>(values.size() - 1 - i));
  EXPECT_EQ(Read(history.Range(seconds(10'000), {}))["series"][0]["values"].size(), 1000u);
}

TEST(MetricsHistoryTest, KeepsADayOrWhatFits) {
  MetricsHistory history;
  for (int64_t i = 1; i <= int64_t{3} * 8640; ++i) {
    history.Begin(At(kStart + int64_t{10} * i));
    history.Add("same", "gauge", "", 1);
  }
  EXPECT_LT(history.bytes(), 50'000u);
  EXPECT_GE(Read(history.Range(kHistoryKept, {}))["series"][0]["values"].size(), 959u);

  // Many series of which each value is new.
  size_t most = 0;
  for (int64_t i = int64_t{3} * 8640 + 1; i <= int64_t{4} * 8640; ++i) {
    history.Begin(At(kStart + int64_t{10} * i));
    for (int n = 0; n < 300; ++n)
      history.Add(StrCat("n", n), "gauge", "", std::sin(static_cast<double>(i * n + 1)));
    most = std::max(most, history.bytes());
  }
  EXPECT_LE(most, kHistoryBytesMax);
  EXPECT_GT(most, kHistoryBytesMax * 3 / 4);
  const nlohmann::json left = Read(history.Range(kHistoryKept, {"n7"}));
  EXPECT_GT(left["series"][0]["values"].size() * left["step_s"].get<size_t>(), 5 * 3600u)
      << "hours are left of the day";
}

TEST(MetricsHistoryTest, WaitsForAClockThatIsSetBack) {
  MetricsHistory history;
  const auto add = [&](int64_t unix_s) {
    const bool begun = history.Begin(At(unix_s));
    if (begun) history.Add("n", "gauge", "", 1);
    return begun;
  };
  EXPECT_TRUE(add(kStart));
  EXPECT_TRUE(add(kStart + 10));
  EXPECT_FALSE(add(kStart - 30));
  EXPECT_TRUE(add(kStart + 20));
  EXPECT_EQ(Read(history.Range(seconds(60), {}))["series"][0]["values"].size(), 3u);
  EXPECT_TRUE(add(kStart - 3600)) << "an hour without samples would be worse than a new beginning";
  EXPECT_EQ(Read(history.Range(seconds(60), {}))["series"][0]["values"].size(), 1u);
}

TEST(MetricsHistoryTest, WithoutASample) {
  EXPECT_EQ(Read(MetricsHistory().Range(seconds(60), {})),
            nlohmann::json::parse(R"({"step_s": 10, "end": 0, "series": []})"));
}

}  // namespace
}  // namespace quadraft::node
