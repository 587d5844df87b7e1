#include "core/privacy/coarsen.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstddef>
#include <string>

#include "core/base/strings.h"

namespace quadraft::privacy {
namespace {

constexpr size_t kStepDigitsMax = 15, kRoundedDigitsMax = 18, kExponentDigitsMax = 4;

constexpr std::array<std::string_view, 16> kNumericTypes = {"integer",
                                                            "decimal",
                                                            "double",
                                                            "float",
                                                            "long",
                                                            "int",
                                                            "short",
                                                            "byte",
                                                            "unsignedLong",
                                                            "unsignedInt",
                                                            "unsignedShort",
                                                            "unsignedByte",
                                                            "positiveInteger",
                                                            "negativeInteger",
                                                            "nonNegativeInteger",
                                                            "nonPositiveInteger"};

// Returns the local name of the term's datatype if that is one of XSD, and otherwise nothing.
std::string_view XsdTypeOf(const rdf::Term& term) {
  if (!term.is_literal() || !term.datatype.starts_with(rdf::kXsd)) return {};
  return std::string_view(term.datatype).substr(rdf::kXsd.size());
}

bool IsDecimalDigit(char c) { return c >= '0' && c <= '9'; }

std::string_view TakeDigits(std::string_view* rest) {
  const std::string_view digits = rest->substr(0, rest->find_first_not_of("0123456789"));
  rest->remove_prefix(digits.size());
  return digits;
}

bool TakeOneOf(std::string_view characters, std::string_view* rest) {
  if (rest->empty() || characters.find(rest->front()) == std::string_view::npos) return false;
  rest->remove_prefix(1);
  return true;
}

// Returns true if the sign is a minus.
bool TakeSign(std::string_view* rest) {
  const bool negative = rest->starts_with('-');
  TakeOneOf("+-", rest);
  return negative;
}

// The digits must fit. No digits give zero.
int64_t ValueOfDigits(std::string_view digits) {
  int64_t value = 0;
  std::from_chars(digits.data(), digits.data() + digits.size(), value);
  return value;
}

// Returns the greatest integer that is not above the number times ten to the power of `decimals`.
std::optional<int64_t> ScaledFloor(std::string_view text, int decimals) {
  const bool negative = TakeSign(&text);
  std::string digits(TakeDigits(&text));
  int64_t kept = static_cast<int64_t>(digits.size()) + decimals;
  if (TakeOneOf(".", &text)) digits += TakeDigits(&text);
  if (digits.empty()) return std::nullopt;
  if (TakeOneOf("eE", &text)) {
    const bool shrinks = TakeSign(&text);
    const std::string_view exponent = TakeDigits(&text);
    if (exponent.empty() || exponent.size() > kExponentDigitsMax) return std::nullopt;
    kept += shrinks ? -ValueOfDigits(exponent) : ValueOfDigits(exponent);
  }
  if (!text.empty()) return std::nullopt;
  const auto whole = static_cast<size_t>(std::max<int64_t>(kept, 0));
  const bool has_rest = digits.find_first_not_of('0', whole) != std::string::npos;
  digits.resize(whole, '0');
  digits.erase(0, digits.find_first_not_of('0'));
  if (digits.size() > kRoundedDigitsMax) return std::nullopt;
  const int64_t value = ValueOfDigits(digits);
  return negative ? -value - (has_rest ? 1 : 0) : value;
}

}  // namespace

std::optional<rdf::Term> CoarsenDate(const rdf::Term& term, DateUnit unit) {
  constexpr std::string_view kShape = "0000-00-00";
  constexpr size_t kYear = 4, kMonth = 7, kDay = 10;
  const std::string_view type = XsdTypeOf(term);
  size_t length = 0;
  if (type == "dateTime" || type == "dateTimeStamp" || type == "date") length = kDay;
  if (type == "gYearMonth") length = kMonth;
  if (type == "gYear") length = kYear;
  const std::string& text = term.value;
  if (length == 0 || text.size() < length || IsDecimalDigit(text[length])) return std::nullopt;
  for (size_t i = 0; i < length; ++i) {
    if (kShape[i] == '-' ? text[i] != '-' : !IsDecimalDigit(text[i])) return std::nullopt;
  }
  if (unit != DateUnit::kDay) length = std::min(length, unit == DateUnit::kMonth ? kMonth : kYear);
  std::string kept = text.substr(0, length);
  if (unit == DateUnit::kDecade) kept.back() = '0';
  const std::string_view kept_type =
      length == kDay ? "date" : (length == kMonth ? "gYearMonth" : "gYear");
  return rdf::Term::Literal(kept, StrCat(rdf::kXsd, kept_type));
}

std::optional<RoundingStep> ParseRoundingStep(std::string_view text) {
  const std::string_view whole = TakeDigits(&text);
  const bool has_point = TakeOneOf(".", &text);
  const std::string_view fraction = TakeDigits(&text);
  if (!text.empty() || whole.empty() || has_point == fraction.empty() ||
      whole.size() + fraction.size() > kStepDigitsMax)
    return std::nullopt;
  const RoundingStep step{ValueOfDigits(StrCat(whole, fraction)),
                          static_cast<int>(fraction.size())};
  if (step.units == 0) return std::nullopt;
  return step;
}

std::optional<rdf::Term> CoarsenNumber(const rdf::Term& term, RoundingStep step) {
  if (std::ranges::find(kNumericTypes, XsdTypeOf(term)) == kNumericTypes.end()) return std::nullopt;
  const std::optional<int64_t> scaled = ScaledFloor(term.value, step.decimals);
  if (!scaled) return std::nullopt;
  const int64_t rounded = *scaled - (*scaled % step.units + step.units) % step.units;
  if (step.decimals == 0) return rdf::Term::Literal(StrCat(rounded), rdf::kXsdInteger);
  std::string digits = StrCat(rounded < 0 ? -rounded : rounded);
  const auto decimals = static_cast<size_t>(step.decimals);
  if (digits.size() <= decimals) digits.insert(0, decimals + 1 - digits.size(), '0');
  digits.insert(digits.size() - decimals, 1, '.');
  return rdf::Term::Literal(StrCat(rounded < 0 ? "-" : "", digits), rdf::kXsdDecimal);
}

}  // namespace quadraft::privacy
