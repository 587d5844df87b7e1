#include "sim/operations/forecast_trial.h"

#include <cstdlib>

#include "core/capacity/usage_history.h"
#include "core/env/random.h"

namespace quadraft::sim {
namespace {

using capacity::kDaySeconds;
using capacity::kHourSeconds;

constexpr int64_t kUsageStepSeconds = 600;

// The use of a disk in bytes, step by step.
class DiskUse {
 public:
  explicit DiskUse(uint64_t seed) : random_(seed), grows_(seed % 2 == 0) {
    data_ = 1e9 * Between(20, 400);
    per_day_ = grows_ ? data_ * Between(3, 30) / 1000 : 0;
    daily_swing_ = Between(0, 90) / 100;
    weekend_share_ = Between(20, 100) / 100;
    garbage_max_ = data_ * Between(1, 8) / 100;
    compact_every_s_ = kHourSeconds * random_.Between(2, 24);
    now_s_ = kUsageStepSeconds * random_.Between(3'000'000, 3'100'000);
  }

  int64_t now_s() const { return now_s_; }
  double per_day() const { return per_day_; }
  bool grows() const { return grows_; }
  double Between(int64_t low, int64_t high) {
    return static_cast<double>(random_.Between(low, high));
  }

  double Step() {
    now_s_ += kUsageStepSeconds;
    constexpr int64_t kStepsPerDay = kDaySeconds / kUsageStepSeconds;
    // About once a month the rate changes for good, and once in two weeks a load brings two days'
    // data.
    if (random_.OneIn(30 * kStepsPerDay)) per_day_ *= Between(70, 150) / 100;
    if (random_.OneIn(14 * kStepsPerDay)) data_ += 2 * per_day_;
    const double from_noon = static_cast<double>(std::abs(now_s_ % kDaySeconds - kDaySeconds / 2));
    double pace = 1 + daily_swing_ * (1 - 4 * from_noon / kDaySeconds);
    if (now_s_ / kDaySeconds % 7 >= 5) pace *= weekend_share_;
    data_ += per_day_ / kStepsPerDay * pace * Between(0, 200) / 100;
    const double since_compaction =
        static_cast<double>(now_s_ % compact_every_s_) / static_cast<double>(compact_every_s_);
    return data_ + garbage_max_ * since_compaction * Between(80, 100) / 100;
  }

 private:
  Random random_;
  const bool grows_;
  double data_ = 0, per_day_ = 0, daily_swing_ = 0, weekend_share_ = 0, garbage_max_ = 0;
  int64_t compact_every_s_ = 0, now_s_ = 0;
};

}  // namespace

ForecastOutcome RunForecastTrial(uint64_t seed) {
  DiskUse disk(seed);
  capacity::UsageHistory history;
  capacity::Usage usage;
  const int64_t until_s = disk.now_s() + static_cast<int64_t>(disk.Between(10, 40)) * kDaySeconds;
  while (disk.now_s() < until_s) {
    usage[capacity::Quantity::kDisk] = disk.Step();
    history.Add(disk.now_s(), usage);
  }
  const double used = usage[capacity::Quantity::kDisk];
  const double limit = 1.1 * used + disk.per_day() * disk.Between(7, 60);
  ForecastOutcome outcome;
  if (const auto trend = history.LevelTrend(capacity::Quantity::kDisk, until_s))
    outcome.forecast = capacity::WhenReached(*trend, limit);
  if (!disk.grows()) return outcome;
  while (disk.Step() < limit) continue;
  outcome.full_after_s = static_cast<double>(disk.now_s() - until_s);
  return outcome;
}

}  // namespace quadraft::sim
