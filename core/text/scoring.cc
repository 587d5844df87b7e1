#include "core/text/scoring.h"

#include <algorithm>
#include <cmath>
#include <numbers>

namespace quadraft::text {

// With number = m × 2^e and z = (m - 1) / (m + 1), it is e ln 2 + 2 (z + z³/3 + z⁵/5 + ...).
double NaturalLog(double number) {
  int exponent = 0;
  double mantissa = std::frexp(number, &exponent);
  if (mantissa < std::numbers::sqrt2 / 2) {
    mantissa *= 2;
    --exponent;
  }
  const double z = (mantissa - 1) / (mantissa + 1);
  // As |z| is below 0.172, later members of the series are below the precision of a double.
  constexpr int kLastPower = 23;
  double series = 0;
  for (int power = kLastPower; power > 0; power -= 2) series = series * z * z + 1.0 / power;
  return exponent * std::numbers::ln2 + 2 * z * series;
}

std::vector<size_t> CountedMatchers(const Query& query) {
  std::vector<size_t> scored;
  ForEachScoredTerm(query.root, [&](const Clause& term) { scored.push_back(*term.matcher); });
  std::ranges::sort(scored);
  scored.erase(std::unique(scored.begin(), scored.end()), scored.end());
  // The weight of a single word cancels out.
  if (scored.size() == 1) return {};
  std::erase_if(scored, [&](size_t matcher) { return !query.matchers[matcher].is_word(); });
  return scored;
}

Weights::Weights(const Query& query, std::span<const size_t> counted,
                 std::span<const uint64_t> sums)
    : rarities_(query.matchers.size(), 1) {
  for (size_t i = 0; i < counted.size(); ++i) {
    const auto all = static_cast<double>(sums[0]);
    const auto with_word = static_cast<double>(std::min(sums[i + 1], sums[0]));
    rarities_[counted[i]] = NaturalLog(1 + (all - with_word + 0.5) / (with_word + 0.5));
  }
  ForEachScoredTerm(query.root, [this](const Clause& term) { total_ += Of(term); });
}

}  // namespace quadraft::text
