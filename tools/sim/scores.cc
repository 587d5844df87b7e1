#include "tools/sim/scores.h"

#include <cmath>
#include <iostream>
#include <map>
#include <string>
#include <vector>

#include "core/capacity/statistics.h"
#include "sim/operations/doctor_trial.h"
#include "sim/operations/forecast_trial.h"

namespace quadraft::sim {
namespace {

constexpr uint64_t kNamedPercentMin = 80, kFalseAlarmPercentMax = 2;
constexpr double kMedianErrorMax = 0.25;

struct Tally {
  uint64_t hits = 0, runs = 0;

  void Add(bool hit) {
    hits += hit ? 1 : 0;
    ++runs;
  }
  std::string Text() const { return StrCat(hits, "/", runs); }
  bool IsRare() const { return 100 * hits <= kFalseAlarmPercentMax * runs; }
};

}  // namespace

bool ScoreDoctor(uint64_t first_seed, uint64_t seeds) {
  std::map<std::string, Tally> by_cause;
  Tally named, alarms;
  for (uint64_t seed = first_seed; seed - first_seed < seeds; ++seed) {
    const StatusOr<DoctorOutcome> run = RunDoctorTrial(seed);
    if (!run.ok()) {
      std::cout << "VIOLATION seed=" << seed << " " << Message(run.status()) << '\n';
      return false;
    }
    const bool right = run->named_first == run->injected;
    if (!right || seeds == 1)
      std::cout << "seed=" << seed << " injected=" << run->injected << " " << run->diagnosis
                << '\n';
    if (run->injected.empty()) {
      alarms.Add(!right);
    } else {
      named.Add(right);
      by_cause[run->injected].Add(right);
    }
  }
  for (const auto& [cause, tally] : by_cause) std::cout << cause << "=" << tally.Text() << " ";
  std::cout << "named_first=" << named.Text() << " false_alarms=" << alarms.Text() << '\n';
  return 100 * named.hits >= kNamedPercentMin * named.runs && alarms.IsRare();
}

bool ScoreForecasts(uint64_t first_seed, uint64_t seeds) {
  Tally foreseen, within_bounds, alarms;
  std::vector<double> errors;
  for (uint64_t seed = first_seed; seed - first_seed < seeds; ++seed) {
    const auto [forecast, truth] = RunForecastTrial(seed);
    if (!truth) {
      alarms.Add(forecast && forecast->expected_s < kForecastAlarmSeconds);
      continue;
    }
    foreseen.Add(forecast.has_value());
    // A growing disk without a forecast counts as wholly wrong.
    errors.push_back(forecast ? std::fabs(forecast->expected_s - *truth) / *truth : 1);
    within_bounds.Add(forecast && forecast->earliest_s <= *truth && *truth <= forecast->latest_s);
  }
  const double median = errors.empty() ? 0 : capacity::Median(errors);
  const double high = errors.empty() ? 0 : capacity::Quantile(errors, 0.9);
  std::cout << "foreseen=" << foreseen.Text() << " median_error=" << std::lround(100 * median)
            << "% p90_error=" << std::lround(100 * high)
            << "% within_bounds=" << within_bounds.Text() << " false_alarms=" << alarms.Text()
            << '\n';
  return median <= kMedianErrorMax && alarms.IsRare();
}

}  // namespace quadraft::sim
