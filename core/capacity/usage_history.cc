#include "core/capacity/usage_history.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <utility>

namespace quadraft::capacity {
namespace {

// A day with samples in fewer hours may have missed its busiest one.
constexpr int kHoursOfDayMin = 20;

// Returns the stretch of time within which samples of this age are averaged.
int64_t ResolutionAt(int64_t age_s) {
  if (age_s > 7 * kDaySeconds) return kHourSeconds;
  return age_s > 6 * kHourSeconds ? 600 : 1;
}

void Absorb(const UsageHistory::Sample& later, UsageHistory::Sample* mean) {
  mean->weight += later.weight;
  const double share = static_cast<double>(later.weight) / mean->weight;
  mean->unix_s += std::llround(static_cast<double>(later.unix_s - mean->unix_s) * share);
  for (size_t i = 0; i < kQuantities; ++i) {
    const double value = later.usage[static_cast<Quantity>(i)];
    double& sum = mean->usage[static_cast<Quantity>(i)];
    if (!std::isnan(value)) sum = std::isnan(sum) ? value : sum + (value - sum) * share;
  }
}

}  // namespace

void UsageHistory::Restore(const Sample& sample) {
  samples_.insert(std::ranges::upper_bound(samples_, sample.unix_s, {}, &Sample::unix_s), sample);
  if (samples_.size() > kSamplesMax) samples_.erase(samples_.begin());
}

void UsageHistory::Add(int64_t unix_s, const Usage& usage) {
  size_t kept = 0;
  for (const Sample& sample : samples_) {
    const int64_t resolution = ResolutionAt(unix_s - sample.unix_s);
    if (kept > 0 && resolution > 1 &&
        samples_[kept - 1].unix_s / resolution == sample.unix_s / resolution) {
      Absorb(sample, &samples_[kept - 1]);
    } else {
      samples_[kept++] = sample;
    }
  }
  samples_.resize(kept);
  Restore({.unix_s = unix_s, .usage = usage});
}

std::optional<Trend> UsageHistory::LevelTrend(Quantity quantity, int64_t now_s) const {
  std::vector<Point> points;
  for (const Sample& sample : samples_) {
    if (!std::isnan(sample.usage[quantity]))
      points.push_back({sample.unix_s, sample.usage[quantity]});
  }
  return FitTrend(points, now_s, kLevelWindows);
}

std::vector<Point> UsageHistory::HourlyMeans(Quantity quantity, int64_t now_s) const {
  std::map<int64_t, std::pair<double, double>> sums_and_weights;
  for (const Sample& sample : samples_) {
    if (sample.unix_s > now_s || std::isnan(sample.usage[quantity])) continue;
    const int64_t hours_ago = (now_s - sample.unix_s) / kHourSeconds;
    auto& [sum, weight] = sums_and_weights[now_s - hours_ago * kHourSeconds];
    sum += sample.usage[quantity] * sample.weight;
    weight += sample.weight;
  }
  std::vector<Point> means;
  means.reserve(sums_and_weights.size());
  for (const auto& [end, sum] : sums_and_weights) means.push_back({end, sum.first / sum.second});
  return means;
}

std::optional<Trend> UsageHistory::PeakTrend(Quantity quantity, int64_t now_s) const {
  struct Day {
    Point peak;
    int hours = 0;
  };
  std::map<int64_t, Day> days;
  for (const Point& hour : HourlyMeans(quantity, now_s)) {
    Day& day = days[-((now_s - hour.unix_s) / kDaySeconds)];
    if (day.hours++ == 0 || hour.value > day.peak.value) day.peak = hour;
  }
  std::vector<Point> peaks;
  for (const auto& [number, day] : days) {
    if (day.hours >= kHoursOfDayMin) peaks.push_back(day.peak);
  }
  return FitTrend(peaks, now_s, kDailyWindows);
}

double UsageHistory::Peak(Quantity quantity, int64_t now_s) const {
  double peak = 0;
  for (const Point& hour : HourlyMeans(quantity, now_s)) {
    if (hour.unix_s > now_s - 7 * kDaySeconds) peak = std::max(peak, hour.value);
  }
  return peak;
}

}  // namespace quadraft::capacity
