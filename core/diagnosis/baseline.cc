#include "core/diagnosis/baseline.h"

#include <algorithm>
#include <cmath>
#include <iterator>
#include <vector>

#include "core/capacity/statistics.h"

namespace quadraft::diagnosis {
namespace {

std::vector<double> KnownValues(std::span<const double> values) {
  std::vector<double> known;
  std::ranges::copy_if(values, std::back_inserter(known),
                       [](double value) { return std::isfinite(value); });
  return known;
}

}  // namespace

std::optional<proto::Sign> SignOf(std::span<const double> values) {
  const std::vector<double> recent =
      KnownValues(values.last(std::min(values.size(), kRecentSamples)));
  if (2 * recent.size() < kRecentSamples) return std::nullopt;
  proto::Sign sign;
  // The mean of two samples would let one spike through.
  sign.set_recent(recent.size() == 2 ? std::ranges::min(recent) : capacity::Median(recent));
  const std::vector<double> earlier =
      KnownValues(values.first(values.size() - std::min(values.size(), kUnlearnedSamples)));
  if (earlier.size() < kBaselineSamplesMin) return sign;
  sign.set_usual(capacity::Median(earlier));
  sign.set_spread(capacity::Spread(earlier, sign.usual()));
  return sign;
}

bool IsAbove(const proto::Sign& sign, Margin margin) {
  const double gap = std::max(margin.gap, kSpreadsMin * sign.spread());
  return sign.has_usual() && sign.recent() > margin.ratio * sign.usual() &&
         sign.recent() > sign.usual() + gap;
}

}  // namespace quadraft::diagnosis
