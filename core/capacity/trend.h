// Fits a straight line to the use of a resource, and says when that line reaches a limit.
//
//   const std::optional<Trend> trend = FitTrend(points, now_s, kLevelWindows);
//   const std::optional<RunOut> when = WhenReached(*trend, disk_bytes);
//
// The slope is the median of the slopes between distant points (after Theil and Sen), which ignores
// compactions and other short swings. Its error comes from a backtest: a line through the first two
// thirds of a window predicts the last third. The longest window wins unless a shorter one has far
// less error, so a trend that has clearly changed is followed once it is a few days old.
#ifndef QUADRAFT_CORE_CAPACITY_TREND_H_
#define QUADRAFT_CORE_CAPACITY_TREND_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

namespace quadraft::capacity {

inline constexpr int64_t kHourSeconds = 3600, kDaySeconds = 24 * kHourSeconds;

struct Point {
  int64_t unix_s = 0;
  double value = 0;
};

struct Trend {
  // The height that the recent swings reach now. The limit is first hit by such a swing.
  double level = 0;
  double per_second = 0, per_second_error = 0;
  // The median distance between the backtest's prediction and the truth.
  double error = 0;
  // The line rests on the points of so many seconds.
  int64_t window_s = 0;
};

struct Windows {
  // The lengths to choose from, ascending.
  std::span<const int64_t> lengths_s;
  // A window with fewer points is not used.
  size_t points_min = 0;
};
// A window is at least three days long, so that a nightly job is part of the trend.
inline constexpr int64_t kLevelLengths[] = {3 * kDaySeconds, 7 * kDaySeconds, 14 * kDaySeconds,
                                            30 * kDaySeconds, 90 * kDaySeconds};
inline constexpr Windows kLevelWindows = {kLevelLengths, 6};
// These are for one point a day. They are at least two weeks long, so that weekends do not count as
// a decline.
inline constexpr int64_t kDailyLengths[] = {14 * kDaySeconds, 28 * kDaySeconds, 91 * kDaySeconds};
inline constexpr Windows kDailyWindows = {kDailyLengths, 4};

// `points` must ascend in time. Returns nothing if no window that ends at `now_s` has enough.
std::optional<Trend> FitTrend(std::span<const Point> points, int64_t now_s, const Windows& windows);

// These are seconds from now. The two bounds allow for the slope's error and for a change of rate.
struct RunOut {
  double expected_s = 0, earliest_s = 0, latest_s = 0;
};
// A limit that is further away than this counts as never reached.
inline constexpr double kHorizonSeconds = 10.0 * 365 * kDaySeconds;

// Returns nothing if the slope does not exceed its error, or if the limit lies beyond the horizon.
// A limit that the level has passed already is reached at once.
std::optional<RunOut> WhenReached(const Trend& trend, double limit);

}  // namespace quadraft::capacity

#endif  // QUADRAFT_CORE_CAPACITY_TREND_H_
