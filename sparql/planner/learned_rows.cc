#include "sparql/planner/learned_rows.h"

#include <algorithm>
#include <cmath>
#include <span>

namespace quadraft::sparql {
namespace {

// Scales count as equal within this ratio, because products are rounded.
constexpr double kEqualScaleRatio = 1.001;
// Observations predict nothing if a typical one is farther than this from their median.
constexpr double kSpreadMax = 8;
// An empty result counts as this much. An estimate of zero would make all later joins look free.
constexpr double kEmptyValue = 0.5;

double RatioBetween(double a, double b) { return a > b ? a / b : b / a; }

// Uses no logarithm, because C libraries round it differently, and plans must be reproducible.
double GeometricMedian(std::span<double> values) {
  std::ranges::sort(values);
  return std::sqrt(values[(values.size() - 1) / 2] * values[values.size() / 2]);
}

struct MedianFit {
  double median = 0;
  double spread = 1, error = 1;  // These are the median and the product of the ratios to it.
};

MedianFit FitMedian(std::span<double> values) {
  MedianFit fit{.median = GeometricMedian(values)};
  for (double& value : values) {
    value = RatioBetween(value, fit.median);
    fit.error *= value;
  }
  fit.spread = GeometricMedian(values);
  return fit;
}

}  // namespace

const Observation* Observations::Find(uint32_t instance, double scale) const {
  for (const Observation& seen : std::span(seen_).first(count_)) {
    if (seen.instance == instance && RatioBetween(seen.scale, scale) < kEqualScaleRatio)
      return &seen;
  }
  return nullptr;
}

bool Observations::Has(const Observation& observation) const {
  const Observation* const seen = Find(observation.instance, observation.scale);
  if (seen == nullptr) return false;
  if (observation.at_least) return seen->value >= observation.value;
  return !seen->at_least && seen->value == observation.value;
}

void Observations::Add(const Observation& observation) {
  if (Has(observation)) return;
  const Observation* const same = Find(observation.instance, observation.scale);
  if (same != nullptr || count_ == kObservationsMax) {
    std::shift_left(seen_.begin() + (same == nullptr ? 0 : same - seen_.data()), seen_.end(), 1);
    --count_;
  }
  seen_[count_++] = observation;
  Fit();
}

// The rows of a join usually grow with those of its constants, and the number of groups may not.
void Observations::Fit() {
  const auto all = std::span(seen_).first(count_);
  at_least_ = std::ranges::all_of(all, &Observation::at_least);
  std::array<double, kObservationsMax> values{}, shares{};
  size_t count = 0;
  for (const Observation& seen : all) {
    if (seen.at_least && !at_least_) continue;
    values[count] = std::max<double>(kEmptyValue, seen.value);
    shares[count] = values[count] / seen.scale;
    ++count;
  }
  const MedianFit constant = FitMedian(std::span(values).first(count));
  const MedianFit proportional = FitMedian(std::span(shares).first(count));
  proportional_ = proportional.error <= constant.error * kEqualScaleRatio;
  const MedianFit& best = proportional_ ? proportional : constant;
  median_ = best.spread <= kSpreadMax ? std::optional(best.median) : std::nullopt;
}

double Observations::Predict(uint32_t instance, double scale, double estimate) const {
  if (const Observation* const seen = Find(instance, scale))
    return std::max<double>(seen->at_least ? estimate : kEmptyValue, seen->value);
  if (!median_) return estimate;
  return std::max(at_least_ ? estimate : kEmptyValue, *median_ * (proportional_ ? scale : 1));
}

void LearnedRows::Add(uint64_t key, const Observation& observation) {
  if (Find(key) == nullptr) {
    if (results_.size() == kLearnedResultsMax)
      results_.erase(std::ranges::min_element(results_, {}, &Result::added_at));
    results_.insert(std::ranges::lower_bound(results_, key, {}, &Result::key), Result{.key = key});
  }
  Result& result = *std::ranges::lower_bound(results_, key, {}, &Result::key);
  result.added_at = ++additions_;
  result.rows.Add(observation);
}

const Observations* LearnedRows::Find(uint64_t key) const {
  const auto found = std::ranges::lower_bound(results_, key, {}, &Result::key);
  return found != results_.end() && found->key == key ? &found->rows : nullptr;
}

}  // namespace quadraft::sparql
