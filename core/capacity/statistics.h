// Robust statistics for forecasts and baselines. A few outliers change none of these.
#ifndef QUADRAFT_CORE_CAPACITY_STATISTICS_H_
#define QUADRAFT_CORE_CAPACITY_STATISTICS_H_

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <utility>
#include <vector>

namespace quadraft::capacity {

// Returns the value below which `share` of the values lie, interpolated between its neighbours.
// `values` must not be empty, and `share` must be from 0 to 1.
inline double Quantile(std::vector<double> values, double share) {
  const double position = share * static_cast<double>(values.size() - 1);
  const auto below = values.begin() + static_cast<ptrdiff_t>(position);
  std::nth_element(values.begin(), below, values.end());
  if (below + 1 == values.end()) return *below;
  const double above = *std::min_element(below + 1, values.end());
  return *below + (above - *below) * (position - std::floor(position));
}

inline double Median(std::vector<double> values) { return Quantile(std::move(values), 0.5); }

// Returns the median absolute deviation from `median`, scaled so that it equals the standard
// deviation of normally distributed values.
inline double Spread(std::vector<double> values, double median) {
  constexpr double kNormalScale = 1.4826;
  for (double& value : values) value = std::fabs(value - median);
  return kNormalScale * Median(std::move(values));
}

}  // namespace quadraft::capacity

#endif  // QUADRAFT_CORE_CAPACITY_STATISTICS_H_
