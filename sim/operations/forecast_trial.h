// Scores the forecast on one seed. It generates the use of a disk over 10 to 40 days, with daily
// and weekly cycles, compactions, bulk loads and a rate that may change. The node's own code makes
// a forecast from those samples, and the generator then goes on until the disk is really full. The
// data grows if the seed is even, and only swings if it is odd.
#ifndef QUADRAFT_SIM_OPERATIONS_FORECAST_TRIAL_H_
#define QUADRAFT_SIM_OPERATIONS_FORECAST_TRIAL_H_

#include <cstdint>
#include <optional>

#include "core/capacity/trend.h"

namespace quadraft::sim {

// A forecast for a disk that does not grow is a false alarm if it lies within this time.
inline constexpr double kForecastAlarmSeconds = 180.0 * capacity::kDaySeconds;

struct ForecastOutcome {
  std::optional<capacity::RunOut> forecast;
  // This is absent if the data does not grow.
  std::optional<double> full_after_s;
};

ForecastOutcome RunForecastTrial(uint64_t seed);

}  // namespace quadraft::sim

#endif  // QUADRAFT_SIM_OPERATIONS_FORECAST_TRIAL_H_
