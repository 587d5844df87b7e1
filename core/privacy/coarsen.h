// Makes dates and numbers less exact, for anonymized exports. Each function returns nullopt for a
// term that is not a valid literal of its kind, so that no other text passes through it.
#ifndef QUADRAFT_CORE_PRIVACY_COARSEN_H_
#define QUADRAFT_CORE_PRIVACY_COARSEN_H_

#include <cstdint>
#include <optional>
#include <string_view>

#include "core/rdf/term.h"

namespace quadraft::privacy {

enum class DateUnit : uint8_t { kDecade, kYear, kMonth, kDay };

// Takes an xsd:dateTime, dateTimeStamp, date, gYearMonth or gYear with a year of four digits. The
// result is a gYear, gYearMonth or date without a time zone, and never more exact than the term.
std::optional<rdf::Term> CoarsenDate(const rdf::Term& term, DateUnit unit);

// The step is `units` divided by ten to the power of `decimals`.
struct RoundingStep {
  int64_t units = 1;
  int decimals = 0;
  friend bool operator==(const RoundingStep&, const RoundingStep&) = default;
};
// Reads a positive decimal number with at most 15 digits, such as "1000" or "0.05".
std::optional<RoundingStep> ParseRoundingStep(std::string_view text);

// Takes a number of any numeric datatype of XSD, and rounds it down to a multiple of the step. The
// arithmetic is exact. The result is an xsd:integer, or an xsd:decimal if the step has decimals.
// A number that would have more than 18 digits gives nullopt.
std::optional<rdf::Term> CoarsenNumber(const rdf::Term& term, RoundingStep step);

}  // namespace quadraft::privacy

#endif  // QUADRAFT_CORE_PRIVACY_COARSEN_H_
