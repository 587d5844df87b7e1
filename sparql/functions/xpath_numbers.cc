// XPath's functions on numbers and booleans (Functions and Operators 3.1, sections 4 and 7).
#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <limits>
#include <optional>
#include <string>
#include <string_view>

#include "sparql/functions/arithmetic.h"
#include "sparql/functions/families.h"

namespace quadraft::sparql::functions {
namespace {

// The exact decimal expansion of a double has at most this many digits before and after the point.
constexpr int kWholeDigitsMax = 309;
constexpr int kFractionDigitsMax = 1074;

// No literal has this many digits, so a larger precision rounds as this one does.
constexpr double kPrecisionMax = 1e15;

// Returns the exact value of a finite double, without an exponent.
std::string ExactDigits(double value) {
  int exponent = 0;
  std::frexp(value, &exponent);
  // Each binary digit after the point adds one decimal digit.
  const int fraction_digits =
      std::clamp(std::numeric_limits<double>::digits - exponent, 0, kFractionDigitsMax);
  std::array<char, kWholeDigitsMax + kFractionDigitsMax + 2> text;
  const auto end = std::to_chars(text.data(), text.data() + text.size(), value,
                                 std::chars_format::fixed, fraction_digits);
  return {text.data(), end.ptr};
}

// A float or a double is rounded by its exact value, as XPath requires: 35.425e0 is slightly less
// than 35.425, so it becomes 35.42.
template <RoundingMode kMode>
Value RoundToPrecision(EvaluationEnvironment&, FunctionArguments args) {
  const Value& number = args[0];
  if (!number.is_numeric()) return Value::Error();
  int64_t precision = 0;
  if (args.size() > 1) {
    if (args[1].kind != ValueKind::kInteger) return Value::Error();
    precision = static_cast<int64_t>(std::clamp(args[1].AsDouble(), -kPrecisionMax, kPrecisionMax));
  }
  if (number.is_exact()) return RoundExact(number, precision, kMode);
  const bool is_float = number.kind == ValueKind::kFloat;
  std::optional<double> rounded = number.floating();
  if (std::isfinite(number.floating())) {
    const std::string exact = ExactDigits(number.floating());
    const std::string digits = RoundText(*DecimalText::Parse(exact), precision, kMode);
    rounded = is_float ? std::optional<double>(ParseFloat(digits)) : ParseDouble(digits);
  }
  if (!rounded) return Value::Error();
  // A negative number keeps its sign even if it becomes zero.
  rounded = std::copysign(*rounded, number.floating());
  return is_float ? Value::Float(*rounded) : Value::Double(*rounded);
}

Value NumberOrNan(EvaluationEnvironment& env, FunctionArguments args) {
  Value number = CastDouble(env, args);
  if (number.is_error()) return Value::Double(std::numeric_limits<double>::quiet_NaN());
  return number;
}

template <bool kValue>
Value BooleanConstant(EvaluationEnvironment&, FunctionArguments) {
  return Value::Boolean(kValue);
}

// Returns whether the effective boolean value of the argument is kValue.
template <bool kValue>
Value HasTruth(EvaluationEnvironment&, FunctionArguments args) {
  const std::optional<bool> truth = EffectiveBoolean(args[0]);
  return truth ? Value::Boolean(*truth == kValue) : Value::Error();
}

}  // namespace

std::span<const FunctionRow> XpathNumberFunctions() {
  static constexpr FunctionRow kRows[] = {
      {QR_FN("abs"), 1, 1, true, "F&O 4.4", Abs},
      {QR_FN("ceiling"), 1, 1, true, "F&O 4.4", CeilOf},
      {QR_FN("floor"), 1, 1, true, "F&O 4.4", FloorOf},
      {QR_FN("round"), 1, 2, true, "F&O 4.4", RoundToPrecision<RoundingMode::kHalfCeiling>},
      {QR_FN("round-half-to-even"), 1, 2, true, "F&O 4.4",
       RoundToPrecision<RoundingMode::kHalfEven>},
      {QR_FN("number"), 1, 1, true, "F&O 4.5", NumberOrNan},
      {QR_FN("true"), 0, 0, true, "F&O 7.1", BooleanConstant<true>},
      {QR_FN("false"), 0, 0, true, "F&O 7.1", BooleanConstant<false>},
      {QR_FN("boolean"), 1, 1, true, "F&O 7.3", HasTruth<true>},
      {QR_FN("not"), 1, 1, true, "F&O 7.3", HasTruth<false>},
      // SPARQL 1.1 cites ABS, CEIL, FLOOR and ROUND by these names, and RDF4J registers them so.
      {QR_FN("numeric-abs"), 1, 1, true, "17.4.4.1", Abs},
      {QR_FN("numeric-round"), 1, 1, true, "17.4.4.2", Round},
      {QR_FN("numeric-ceil"), 1, 1, true, "17.4.4.3", CeilOf},
      {QR_FN("numeric-floor"), 1, 1, true, "17.4.4.4", FloorOf},
  };
  return kRows;
}

}  // namespace quadraft::sparql::functions
