// Arithmetic on the digits of decimal numbers of any length. It serves the integers and decimals
// that do not fit a Decimal, and the results that Decimal's operations cannot hold.
//
//   const std::optional<DecimalText> a = DecimalText::Parse("-0012.50");
//   const std::optional<std::string> square = MultiplyTexts(*a, *a);  // "156.25"
//
// The time of every function is linear in the length of its operands.
#ifndef QUADRAFT_SPARQL_FUNCTIONS_DECIMAL_TEXT_H_
#define QUADRAFT_SPARQL_FUNCTIONS_DECIMAL_TEXT_H_

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace quadraft::sparql {

// A result with more significant digits is rounded to this many, with ties going to the even digit.
inline constexpr int64_t kResultDigitsMax = 100;
// A result that is not zero lies in [10^-kResultExponentMax, 10^kResultExponentMax). Anything else
// is an overflow or an underflow (err:FOAR0002).
inline constexpr int64_t kResultExponentMax = 10'000;
// A quotient that does not terminate has at least this many significant digits.
inline constexpr int64_t kQuotientDigitsMin = 34;

// The digits of a number. It points into the text that it was parsed from.
struct DecimalText {
  bool negative = false;      // This is false for zero.
  std::string_view whole;     // It has no leading zeros, so it is empty below 1.
  std::string_view fraction;  // It has no trailing zeros.

  // Accepts exactly the lexical forms of xsd:decimal.
  static std::optional<DecimalText> Parse(std::string_view text);

  bool is_zero() const { return whole.empty() && fraction.empty(); }
  DecimalText Negated() const { return {!negative && !is_zero(), whole, fraction}; }
  // Returns the canonical form, as Decimal::ToString does.
  std::string ToString() const;
  // Returns the nearest double, which may be zero or infinite.
  double ToDouble() const;
};

// The comparison is exact, and reads no more digits than the shorter number has.
std::strong_ordering CompareTexts(const DecimalText& a, const DecimalText& b);

enum class RoundingMode : uint8_t { kFloor, kCeiling, kTruncate, kHalfCeiling, kHalfEven };

// Rounds to a multiple of 10^-places, and returns the canonical form.
std::string RoundText(const DecimalText& number, int64_t places, RoundingMode mode);

// These return the canonical form of the result, or nullopt if it is out of range.
std::optional<std::string> AddTexts(const DecimalText& a, const DecimalText& b);
std::optional<std::string> MultiplyTexts(const DecimalText& a, const DecimalText& b);

// Also returns nullopt if `b` is zero. A quotient that terminates within kResultDigitsMax digits is
// exact. Any other is rounded to kDivisionDigits places or to kQuotientDigitsMin significant
// digits, whichever keeps more.
std::optional<std::string> DivideTexts(const DecimalText& a, const DecimalText& b);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_FUNCTIONS_DECIMAL_TEXT_H_
