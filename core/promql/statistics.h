// What aggregations make of the values of many series, and the *_over_time functions of those of
// one. There is at least one value; `parameter` is the quantile, and means nothing to the others.
#ifndef QUADRAFT_CORE_PROMQL_STATISTICS_H_
#define QUADRAFT_CORE_PROMQL_STATISTICS_H_

#include <algorithm>
#include <cmath>
#include <limits>
#include <numeric>
#include <vector>

namespace quadraft::promql {

inline constexpr double kNaN = std::numeric_limits<double>::quiet_NaN();
inline constexpr double kInfinity = std::numeric_limits<double>::infinity();

using Values = std::vector<double>;
using Statistic = double (*)(const Values& values, double parameter);

// A strict weak order, in which NaN is less than every number.
inline bool Less(double a, double b) { return std::isnan(a) ? !std::isnan(b) : a < b; }

inline double One(const Values&, double) { return 1; }
inline double Last(const Values& values, double) { return values.back(); }
inline double Count(const Values& values, double) { return static_cast<double>(values.size()); }
inline double Sum(const Values& values, double) {
  return std::accumulate(values.begin(), values.end(), 0.0);
}
inline double Mean(const Values& values, double) { return Sum(values, 0) / Count(values, 0); }
inline double Max(const Values& values, double) {
  return *std::max_element(values.begin(), values.end(), Less);
}
inline double Min(const Values& values, double) {
  return *std::max_element(values.begin(), values.end(),
                           [](double a, double b) { return Less(-a, -b); });
}

inline double Variance(const Values& values, double) {
  const double mean = Mean(values, 0);
  double squares = 0;
  for (const double value : values) squares += (value - mean) * (value - mean);
  return squares / Count(values, 0);
}
inline double Deviation(const Values& values, double) { return std::sqrt(Variance(values, 0)); }

inline double Quantile(const Values& values, double quantile) {
  if (!(quantile >= 0 && quantile <= 1)) return quantile * kInfinity;
  Values sorted = values;
  std::sort(sorted.begin(), sorted.end(), Less);
  const double rank = quantile * (Count(values, 0) - 1);
  const auto below = static_cast<size_t>(rank);
  const double weight = rank - std::floor(rank);
  return sorted[below] * (1 - weight) + sorted[std::min(below + 1, sorted.size() - 1)] * weight;
}

}  // namespace quadraft::promql

#endif  // QUADRAFT_CORE_PROMQL_STATISTICS_H_
