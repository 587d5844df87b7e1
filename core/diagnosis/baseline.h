// Learns what is usual for one quantity of a node, and judges its last half minute against that.
//
//   const std::optional<proto::Sign> sign = SignOf(mean_sync_times);
//   if (sign && IsAbove(*sign, {.ratio = 4, .gap = 0.003})) ...
#ifndef QUADRAFT_CORE_DIAGNOSIS_BASELINE_H_
#define QUADRAFT_CORE_DIAGNOSIS_BASELINE_H_

#include <cstddef>
#include <optional>
#include <span>

#include "core/proto/operations.pb.h"

namespace quadraft::diagnosis {

// The recent value is the median of so many samples, so a single spike is no anomaly.
inline constexpr size_t kRecentSamples = 3;
// The baseline leaves out so many of the newest samples, in which a fault may have begun.
inline constexpr size_t kUnlearnedSamples = 6;
// With fewer samples there is no baseline.
inline constexpr size_t kBaselineSamplesMin = 9;

// `values` has one element for each sample, with the newest last and NaN where there is none.
// Returns nothing unless most of the recent samples have a value.
std::optional<proto::Sign> SignOf(std::span<const double> values);

struct Margin {
  // The recent value must be so many times the usual one, and exceed it by `gap`.
  double ratio = 1, gap = 0;
};
// It must also exceed the usual value by so many times the spread.
inline constexpr double kSpreadsMin = 6;

// Returns false if the sign has no baseline.
bool IsAbove(const proto::Sign& sign, Margin margin);

}  // namespace quadraft::diagnosis

#endif  // QUADRAFT_CORE_DIAGNOSIS_BASELINE_H_
