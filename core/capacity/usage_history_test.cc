#include "core/capacity/usage_history.h"

#include <algorithm>
#include <functional>

#include "gtest/gtest.h"

namespace quadraft::capacity {
namespace {

constexpr int64_t kEpoch = 20'000 * kDaySeconds;

// Samples `value` of the days since kEpoch every ten minutes.
UsageHistory HistoryOf(Quantity quantity, int64_t days,
                       const std::function<double(double)>& value) {
  UsageHistory history;
  for (int64_t second = 0; second <= days * kDaySeconds; second += 600) {
    Usage usage;
    usage[quantity] = value(static_cast<double>(second) / kDaySeconds);
    history.Add(kEpoch + second, usage);
  }
  return history;
}

double DaysUntil(const std::optional<Trend>& trend, double limit) {
  const std::optional<RunOut> when = WhenReached(trend.value(), limit);
  return when ? when->expected_s / kDaySeconds : -1;
}

TEST(UsageHistoryTest, SteadyGrowthIsForecastExactly) {
  const UsageHistory history = HistoryOf(Quantity::kDisk, 10, [](double day) { return 100 + day; });
  const auto trend = history.LevelTrend(Quantity::kDisk, kEpoch + 10 * kDaySeconds);
  EXPECT_NEAR(DaysUntil(trend, 150), 40, 0.1);
  EXPECT_EQ(DaysUntil(trend, 105), 0);
  EXPECT_EQ(DaysUntil(trend, 1e9), -1);
}

TEST(UsageHistoryTest, ASwingWithoutGrowthNeverRunsOut) {
  const UsageHistory history = HistoryOf(
      Quantity::kDisk, 20, [](double day) { return 100 + 10 * (day - static_cast<int>(day)); });
  EXPECT_EQ(DaysUntil(history.LevelTrend(Quantity::kDisk, kEpoch + 20 * kDaySeconds), 150), -1);
}

TEST(UsageHistoryTest, ANewRateIsFollowedAfterAFewDays) {
  const UsageHistory history =
      HistoryOf(Quantity::kDisk, 30, [](double day) { return day + 4 * std::max(0.0, day - 25); });
  EXPECT_NEAR(DaysUntil(history.LevelTrend(Quantity::kDisk, kEpoch + 30 * kDaySeconds), 100), 10,
              1);
}

TEST(UsageHistoryTest, ProcessorsRunOutInTheBusiestHour) {
  const UsageHistory history = HistoryOf(Quantity::kProcessor, 20, [](double day) {
    const double time_of_day = day - static_cast<int>(day);
    return time_of_day > 0.4 && time_of_day < 0.6 ? 0.4 + day / 100 : 0.05;
  });
  const int64_t now = kEpoch + 20 * kDaySeconds;
  EXPECT_NEAR(history.Peak(Quantity::kProcessor, now), 0.595, 0.01);
  EXPECT_NEAR(DaysUntil(history.PeakTrend(Quantity::kProcessor, now), 1), 40, 2);
}

TEST(UsageHistoryTest, AQuantityWithoutSamplesHasNoTrend) {
  const UsageHistory history = HistoryOf(Quantity::kDisk, 1, [](double day) { return day; });
  EXPECT_FALSE(history.LevelTrend(Quantity::kMemory, kEpoch + kDaySeconds));
  EXPECT_FALSE(history.PeakTrend(Quantity::kDisk, kEpoch + kDaySeconds));
}

TEST(UsageHistoryTest, OldSamplesAreAveragedAndBounded) {
  const UsageHistory history = HistoryOf(Quantity::kDisk, 130, [](double day) { return day; });
  EXPECT_EQ(history.samples().size(), UsageHistory::kSamplesMax);
  EXPECT_LT(history.samples().front().unix_s, kEpoch + 30 * kDaySeconds);
}

TEST(UsageHistoryTest, AClockThatJumpsAheadLosesNoHistory) {
  UsageHistory history = HistoryOf(Quantity::kDisk, 10, [](double day) { return 100 + day; });
  Usage usage;
  usage[Quantity::kDisk] = 110;
  history.Add(kEpoch + 4000 * kDaySeconds, usage);
  EXPECT_NEAR(DaysUntil(history.LevelTrend(Quantity::kDisk, kEpoch + 10 * kDaySeconds), 150), 40,
              1);
}

}  // namespace
}  // namespace quadraft::capacity
