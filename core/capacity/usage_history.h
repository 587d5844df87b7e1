// Keeps what a node has used over the last months, in a few thousand samples. Older samples are
// averaged: they are a minute apart for six hours, ten minutes for a week, and an hour after that.
//
//   history.Add(now_s, usage);
//   const std::optional<Trend> trend = history.LevelTrend(Quantity::kDisk, now_s);
//
// The samples stay in the order of their times even if the wall clock jumps, and only their number
// limits their age. A clock that is wrong for a while therefore loses no history.
#ifndef QUADRAFT_CORE_CAPACITY_USAGE_HISTORY_H_
#define QUADRAFT_CORE_CAPACITY_USAGE_HISTORY_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <vector>

#include "core/capacity/trend.h"

namespace quadraft::capacity {

// Files store the values in this order, so new quantities go to the end.
enum class Quantity : uint8_t {
  // The bytes of the disk that updates can no longer use, whatever has filled them.
  kDisk,
  kMemory,
  // The share of the processors that is in use, from 0 to 1.
  kProcessor,
  kRequests,
  // These two are the data bytes and the busy nodes of placement::Capacity.
  kClusterDisk,
  kClusterProcessor,
};
inline constexpr size_t kQuantities = 6;

// A quantity that was not measured is NaN.
class Usage {
 public:
  Usage() { values_.fill(std::numeric_limits<double>::quiet_NaN()); }
  double& operator[](Quantity quantity) { return values_.at(static_cast<size_t>(quantity)); }
  double operator[](Quantity quantity) const { return values_.at(static_cast<size_t>(quantity)); }

 private:
  std::array<double, kQuantities> values_{};
};

class UsageHistory {
 public:
  // This is enough for about a hundred days.
  static constexpr size_t kSamplesMax = 3600;

  struct Sample {
    int64_t unix_s = 0;
    Usage usage;
    // The sample is the mean of so many.
    uint32_t weight = 1;
  };

  // Adds a sample, and averages those that have grown old by its time.
  void Add(int64_t unix_s, const Usage& usage);
  // Adds a stored sample as it is.
  void Restore(const Sample& sample);
  const std::vector<Sample>& samples() const { return samples_; }

  // Returns the trend of a quantity that accumulates, such as the data on a disk.
  std::optional<Trend> LevelTrend(Quantity quantity, int64_t now_s) const;
  // Returns the trend of each day's busiest hour, for a quantity that follows the time of day. It
  // needs four days of samples.
  std::optional<Trend> PeakTrend(Quantity quantity, int64_t now_s) const;
  // Returns the mean of the busiest hour of the last week, or zero if there is no sample.
  double Peak(Quantity quantity, int64_t now_s) const;

 private:
  // Returns the mean of each hour, counted back from `now_s`, with the oldest first.
  std::vector<Point> HourlyMeans(Quantity quantity, int64_t now_s) const;

  std::vector<Sample> samples_;
};

}  // namespace quadraft::capacity

#endif  // QUADRAFT_CORE_CAPACITY_USAGE_HISTORY_H_
