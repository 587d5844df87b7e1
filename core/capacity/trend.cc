#include "core/capacity/trend.h"

#include <algorithm>
#include <cmath>
#include <utility>
#include <vector>

#include "core/capacity/statistics.h"

namespace quadraft::capacity {
namespace {

// A window is averaged down to so many points, because the work grows with their square.
constexpr int64_t kFittedPointsMax = 120;
// The level is this quantile of the recent points, once the trend is taken out of them.
constexpr double kSwingQuantile = 0.9;
// A short window may fit well by luck, so it wins only if its error is so many times smaller.
constexpr double kShorterWindowMargin = 10;
// Rates change in ways that their past does not show, so the bounds allow for at least this factor.
constexpr double kRateChangeFactor = 1.4;

// The time is in seconds from now, and so is at most zero.
struct Mean {
  double time = 0, value = 0;
};

// Samples are denser near the present, so equal stretches of time get one point each.
std::vector<Mean> Averaged(std::span<const Point> points, int64_t now_s) {
  const int64_t begin = points.front().unix_s;
  const int64_t stretch = (points.back().unix_s - begin) / kFittedPointsMax + 1;
  std::vector<Mean> means;
  double count = 0;
  int64_t last = -1;
  for (const Point& point : points) {
    if (const int64_t number = (point.unix_s - begin) / stretch; number != last) {
      means.emplace_back();
      count = 0;
      last = number;
    }
    count += 1;
    Mean& mean = means.back();
    mean.time += (static_cast<double>(point.unix_s - now_s) - mean.time) / count;
    mean.value += (point.value - mean.value) / count;
  }
  return means;
}

// Only pairs that are far apart count. Most close ones have no bulk load between them, so they
// would leave the loads out of the growth.
double MedianSlope(std::span<const Mean> means) {
  std::vector<double> slopes;
  for (size_t i = 0; i < means.size(); ++i) {
    for (size_t j = i + std::max<size_t>(1, means.size() / 2); j < means.size(); ++j)
      slopes.push_back((means[j].value - means[i].value) / (means[j].time - means[i].time));
  }
  return Median(std::move(slopes));
}

// Returns where a line of this slope through each point stands now.
std::vector<double> Detrended(std::span<const Mean> means, double slope) {
  std::vector<double> levels;
  levels.reserve(means.size());
  for (const Mean& mean : means) levels.push_back(mean.value - slope * mean.time);
  return levels;
}

Trend FitWindow(std::span<const Mean> means) {
  const size_t recent = std::max<size_t>(1, means.size() / 3);
  const std::span<const Mean> early = means.first(means.size() - recent), late = means.last(recent);
  const double early_slope = MedianSlope(early);
  const double early_level = Median(Detrended(early, early_slope));
  std::vector<double> misses = Detrended(late, early_slope);
  for (double& miss : misses) miss = std::fabs(miss - early_level);

  Trend trend{.per_second = MedianSlope(means), .error = Median(std::move(misses))};
  const double length = means.back().time - means.front().time;
  trend.level = Quantile(Detrended(late, trend.per_second), kSwingQuantile);
  trend.per_second_error = trend.error / (length / 3);
  trend.window_s = std::llround(length);
  return trend;
}

}  // namespace

std::optional<Trend> FitTrend(std::span<const Point> points, int64_t now_s,
                              const Windows& windows) {
  std::optional<Trend> best;
  const auto end = std::ranges::upper_bound(points, now_s, {}, &Point::unix_s);
  for (const int64_t length : windows.lengths_s) {
    const auto begin = std::ranges::upper_bound(points, now_s - length, {}, &Point::unix_s);
    if (begin >= end) continue;
    const std::vector<Mean> means = Averaged({begin, end}, now_s);
    if (means.size() < windows.points_min) continue;
    const Trend trend = FitWindow(means);
    if (!best || trend.per_second_error <= kShorterWindowMargin * best->per_second_error)
      best = trend;
    if (begin == points.begin()) break;
  }
  return best;
}

std::optional<RunOut> WhenReached(const Trend& trend, double limit) {
  const double room = limit - trend.level;
  if (room <= 0) return RunOut();
  if (trend.per_second <= trend.per_second_error) return std::nullopt;
  if (room / trend.per_second > kHorizonSeconds) return std::nullopt;
  const double fastest =
      std::max(trend.per_second + trend.per_second_error, trend.per_second * kRateChangeFactor);
  const double slowest =
      std::min(trend.per_second - trend.per_second_error, trend.per_second / kRateChangeFactor);
  return RunOut{.expected_s = room / trend.per_second,
                .earliest_s = room / fastest,
                .latest_s = std::min(kHorizonSeconds, room / slowest)};
}

}  // namespace quadraft::capacity
