#include "sim/oracle/number.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <limits>
#include <string_view>
#include <utility>

#include "core/base/strings.h"

namespace quadraft::sim::oracle {
namespace {

constexpr std::array<std::string_view, 12> kDerivedIntegers = {"nonPositiveInteger",
                                                               "negativeInteger",
                                                               "long",
                                                               "int",
                                                               "short",
                                                               "byte",
                                                               "nonNegativeInteger",
                                                               "positiveInteger",
                                                               "unsignedLong",
                                                               "unsignedInt",
                                                               "unsignedShort",
                                                               "unsignedByte"};

std::optional<NumberType> TypeOf(const rdf::Term& term) {
  if (!term.is_literal() || !term.datatype.starts_with(rdf::kXsd)) return std::nullopt;
  const std::string_view name = std::string_view(term.datatype).substr(rdf::kXsd.size());
  if (name == "integer") return NumberType::kInteger;
  if (name == "decimal") return NumberType::kDecimal;
  if (name == "float") return NumberType::kFloat;
  if (name == "double") return NumberType::kDouble;
  if (std::find(kDerivedIntegers.begin(), kDerivedIntegers.end(), name) != kDerivedIntegers.end()) {
    return NumberType::kInteger;
  }
  return std::nullopt;
}

// [+-]? digits, with a fraction when `point`; at least one digit.
std::optional<Number> ParseExact(std::string_view text, bool point) {
  Number number;
  const bool negative = text.starts_with('-');
  if (negative || text.starts_with('+')) text.remove_prefix(1);
  bool any = false, after_point = false;
  for (const char c : text) {
    if (c == '.' && point && !after_point) {
      after_point = true;
      continue;
    }
    if (c < '0' || c > '9') return std::nullopt;
    any = true;
    number.digits.push_back(c);
    number.scale += after_point;
  }
  if (!any) return std::nullopt;
  number.digits = WithoutLeadingZeros(number.digits);
  number.negative = negative && !number.digits.empty();
  return number;
}

std::optional<double> ParseReal(std::string_view text) {
  if (text == "INF" || text == "+INF") return std::numeric_limits<double>::infinity();
  if (text == "-INF") return -std::numeric_limits<double>::infinity();
  if (text == "NaN") return std::numeric_limits<double>::quiet_NaN();
  if (text.starts_with('+')) text.remove_prefix(1);
  if (text.empty() || text.find_first_not_of("0123456789.eE+-") != text.npos) return std::nullopt;
  double value = 0;
  const auto parsed = std::from_chars(text.data(), text.data() + text.size(), value);
  if (parsed.ec != std::errc() || parsed.ptr != text.data() + text.size()) return std::nullopt;
  return value;
}

void Trim(Number* number) {
  for (; number->scale > 0 && number->digits.ends_with('0'); --number->scale) number->digits.pop_back();
  if (number->digits.empty()) *number = {.type = number->type};
}

// Gives both numbers the larger of their scales.
void Align(Number* a, Number* b) {
  const int scale = std::max(a->scale, b->scale);
  for (Number* number : {a, b}) {
    number->digits = TimesPowerOfTen(number->digits, scale - number->scale);
    number->scale = scale;
  }
}

// XSD's canonical form: one digit before the point, at least one after it, no plus sign.
std::string RealText(double value, bool single) {
  if (std::isnan(value)) return "NaN";
  if (std::isinf(value)) return value > 0 ? "INF" : "-INF";
  char buffer[64];
  const auto end = single
                       ? std::to_chars(buffer, buffer + 64, static_cast<float>(value),
                                       std::chars_format::scientific)
                       : std::to_chars(buffer, buffer + 64, value, std::chars_format::scientific);
  const std::string_view text(buffer, static_cast<size_t>(end.ptr - buffer));
  const size_t e = text.find('e');
  std::string mantissa(text.substr(0, e));
  if (mantissa.find('.') == std::string::npos) mantissa += ".0";
  int exponent = 0;
  std::string_view digits = text.substr(e + 1);
  if (digits.starts_with('+')) digits.remove_prefix(1);
  std::from_chars(digits.data(), digits.data() + digits.size(), exponent);
  return StrCat(mantissa, "E", exponent);
}

enum class Operation : uint8_t { kAdd, kSubtract, kMultiply, kDivide };

// XPath leaves the precision of results open. These follow docs/functions.md.
constexpr int kResultDigits = 100, kQuotientDigits = 34, kOperandDigits = 200, kExponentMax = 10'000;

// A number that is not zero lies in [10^(magnitude - 1), 10^magnitude).
int Magnitude(const Number& number) { return static_cast<int>(number.digits.size()) - number.scale; }

// Returns the size of `a` / `b` with `places` places, which may be negative. It is cut, or rounded with ties to even.
Number Quotient(const Number& a, const Number& b, int places, bool rounds) {
  const int shift = places + b.scale - a.scale;
  const Natural divisor = TimesPowerOfTen(b.digits, std::max(-shift, 0));
  auto [digits, rest] = DivideNaturals(TimesPowerOfTen(a.digits, std::max(shift, 0)), divisor);
  const int half = CompareNaturals(AddNaturals(rest, rest), divisor);
  const bool odd = !digits.empty() && (digits.back() - '0') % 2 != 0;
  if (rounds && (half > 0 || (half == 0 && odd))) digits = AddNaturals(digits, "1");
  return {.type = NumberType::kDecimal, .digits = TimesPowerOfTen(digits, std::max(-places, 0)), .scale = std::max(places, 0)};
}

Number RoundedTo(int digits, const Number& number) {
  if (static_cast<int>(number.digits.size()) <= digits) return number;
  Number rounded = Quotient(number, Number::Integer(1), digits - Magnitude(number), /*rounds=*/true);
  rounded.type = number.type;
  rounded.negative = number.negative;
  return rounded;
}

Number SizeOfQuotient(const Number& a, const Number& b) {
  if (a.digits.empty()) return {.type = NumberType::kDecimal};
  const int magnitude = Magnitude(Quotient(a, b, 1 + Magnitude(b) - Magnitude(a), /*rounds=*/false));
  const Number longest = Quotient(a, b, kResultDigits - magnitude, /*rounds=*/false);
  const Number back{.negative = a.negative, .digits = MultiplyNaturals(longest.digits, b.digits), .scale = longest.scale + b.scale};
  if (Compare(back, a) == 0) return longest;
  const int digits = std::clamp(magnitude + kFractionDigits, kQuotientDigits, kResultDigits);
  return Quotient(a, b, digits - magnitude, /*rounds=*/true);
}

Number Sum(Number a, Number b) {
  Align(&a, &b);
  if (CompareNaturals(a.digits, b.digits) < 0) std::swap(a, b);
  a.type = std::max(a.type, b.type);
  a.digits = a.negative == b.negative ? AddNaturals(a.digits, b.digits) : SubtractNaturals(a.digits, b.digits);
  return a;
}

std::optional<Number> Exact(Operation operation, const Number& a, const Number& b) {
  Number result;
  if (operation == Operation::kAdd || operation == Operation::kSubtract) {
    result = Sum(a, operation == Operation::kAdd ? b : Negate(b));
  } else {
    const Number x = RoundedTo(kOperandDigits, a), y = RoundedTo(kOperandDigits, b);
    if (operation == Operation::kMultiply) {
      result = {.type = std::max(a.type, b.type), .digits = MultiplyNaturals(x.digits, y.digits), .scale = x.scale + y.scale};
    } else if (b.digits.empty()) {
      return std::nullopt;
    } else {
      result = SizeOfQuotient(x, y);
    }
    result.negative = a.negative != b.negative;
  }
  result = RoundedTo(kResultDigits, result);
  Trim(&result);
  if (Magnitude(result) > kExponentMax || Magnitude(result) <= -kExponentMax) return std::nullopt;
  return result;
}

std::optional<Number> Calculate(Operation operation, const Number& a, const Number& b) {
  if (a.exact() && b.exact()) return Exact(operation, a, b);
  Number result{.type = std::max(a.type, b.type)};
  const double x = a.ToDouble(), y = b.ToDouble();
  switch (operation) {
    case Operation::kAdd:
      result.real = x + y;
      break;
    case Operation::kSubtract:
      result.real = x - y;
      break;
    case Operation::kMultiply:
      result.real = x * y;
      break;
    case Operation::kDivide:
      result.real = x / y;
      break;
  }
  if (result.type == NumberType::kFloat) result.real = static_cast<float>(result.real);
  return result;
}

}  // namespace

double Number::ToDouble() const {
  if (!exact()) return real;
  double value = 0;
  const std::string text = StrCat("0", digits, "e-", scale);
  const bool in_range = std::from_chars(text.data(), text.data() + text.size(), value).ec == std::errc();
  if (!in_range && Magnitude(*this) > 0) value = std::numeric_limits<double>::infinity();
  return negative ? -value : value;
}

Number Number::Integer(__int128 value) {
  Number number{.negative = value < 0};
  for (; value != 0; value /= 10) number.digits.insert(0, 1, static_cast<char>('0' + std::abs(static_cast<int>(value % 10))));
  return number;
}

bool IsNumeric(const rdf::Term& term) { return TypeOf(term).has_value(); }

std::optional<Number> ParseNumber(const rdf::Term& term) {
  const std::optional<NumberType> type = TypeOf(term);
  if (!type) return std::nullopt;
  if (*type <= NumberType::kDecimal) {
    auto number = ParseExact(term.value, *type == NumberType::kDecimal);
    if (number) number->type = *type;
    return number;
  }
  const std::optional<double> real = ParseReal(term.value);
  if (!real) return std::nullopt;
  return Number{.type = *type,
                .real = *type == NumberType::kFloat ? static_cast<float>(*real) : *real};
}

rdf::Term ToTerm(const Number& number) {
  switch (number.type) {
    case NumberType::kFloat:
      return rdf::Term::Literal(RealText(number.real, true), rdf::kXsdFloat);
    case NumberType::kDouble:
      return rdf::Term::Literal(RealText(number.real, false), rdf::kXsdDouble);
    case NumberType::kInteger:
    case NumberType::kDecimal:
      break;
  }
  Number trimmed = number;
  Trim(&trimmed);
  std::string text = trimmed.digits;
  const auto scale = static_cast<size_t>(trimmed.scale);
  if (text.size() <= scale) text.insert(0, scale + 1 - text.size(), '0');
  // A whole number has no point (XSD 1.1, section E.1, decimalCanonicalMap; XPath F&O,
  // section 19.1.2.2).
  if (scale > 0) text.insert(text.size() - scale, ".");
  return rdf::Term::Literal(trimmed.negative ? "-" + text : text,
                            number.type == NumberType::kInteger ? rdf::kXsdInteger : rdf::kXsdDecimal);
}

std::optional<Number> Add(const Number& a, const Number& b) {
  return Calculate(Operation::kAdd, a, b);
}
std::optional<Number> Subtract(const Number& a, const Number& b) {
  return Calculate(Operation::kSubtract, a, b);
}
std::optional<Number> Multiply(const Number& a, const Number& b) {
  return Calculate(Operation::kMultiply, a, b);
}
std::optional<Number> Divide(const Number& a, const Number& b) {
  return Calculate(Operation::kDivide, a, b);
}

Number Negate(Number a) {
  a.negative = !a.negative && !a.digits.empty();
  a.real = -a.real;
  return a;
}

std::optional<Number> Round(const Number& a, Rounding rounding) {
  Number result = a;
  if (!a.exact()) {
    result.real = rounding == Rounding::kFloor     ? std::floor(a.real)
                  : rounding == Rounding::kCeiling ? std::ceil(a.real)
                                                   : std::floor(a.real + 0.5);
    return result;
  }
  if (rounding == Rounding::kCeiling) return Negate(*Round(Negate(a), Rounding::kFloor));
  if (rounding == Rounding::kHalfUp) result = Sum(a, {.digits = "5", .scale = 1});
  const auto [whole, rest] = DivideNaturals(result.digits, TimesPowerOfTen("1", result.scale));
  result.digits = result.negative && !rest.empty() ? AddNaturals(whole, "1") : whole;
  result.scale = 0;
  Trim(&result);
  return result;
}

std::optional<int> Compare(const Number& a, const Number& b) {
  if (a.exact() && b.exact()) {
    if (a.negative != b.negative) return a.negative ? -1 : 1;
    Number x = a, y = b;
    Align(&x, &y);
    return CompareNaturals(x.digits, y.digits) * (a.negative ? -1 : 1);
  }
  const double x = a.ToDouble(), y = b.ToDouble();
  if (std::isnan(x) || std::isnan(y)) return std::nullopt;
  return x < y ? -1 : x > y ? 1 : 0;
}

}  // namespace quadraft::sim::oracle
