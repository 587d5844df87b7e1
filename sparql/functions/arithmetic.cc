#include "sparql/functions/arithmetic.h"

#include <algorithm>
#include <string>
#include <utility>

#include "sparql/functions/calendar.h"

namespace quadraft::sparql {

namespace {

std::optional<Decimal> NarrowResult(ExpressionKind operation, const Decimal& a, const Decimal& b) {
  switch (operation) {
    case ExpressionKind::kAdd: return Add(a, b);
    case ExpressionKind::kSubtract: return Subtract(a, b);
    case ExpressionKind::kMultiply: return Multiply(a, b);
    default: return RoundedQuotient(a, b);
  }
}

[[gnu::noinline]] std::optional<std::string> WideResult(ExpressionKind operation, const Value& a, const Value& b) {
  std::string left_text, right_text;
  const DecimalText left = ExactDigitsOf(a, &left_text), right = ExactDigitsOf(b, &right_text);
  switch (operation) {
    case ExpressionKind::kAdd: return AddTexts(left, right);
    case ExpressionKind::kSubtract: return AddTexts(left, right.Negated());
    case ExpressionKind::kMultiply: return MultiplyTexts(left, right);
    default: return DivideTexts(left, right);
  }
}

Value ExactArithmetic(ExpressionKind operation, const Value& a, const Value& b) {
  const bool integer = a.kind == ValueKind::kInteger && b.kind == ValueKind::kInteger &&
                       operation != ExpressionKind::kDivide;
  if (!a.is_wide() && !b.is_wide()) {
    const std::optional<Decimal> result = NarrowResult(operation, a.decimal(), b.decimal());
    if (result) return integer ? Value::Integer(*result) : Value::DecimalNumber(*result);
  }
  std::optional<std::string> text = WideResult(operation, a, b);
  if (!text) return Value::Error();
  return Value::ExactNumber(integer ? ValueKind::kInteger : ValueKind::kDecimal, *std::move(text));
}

template <typename T>
T Floating(ExpressionKind operation, T a, T b) {
  switch (operation) {
    case ExpressionKind::kAdd: return a + b;
    case ExpressionKind::kSubtract: return a - b;
    case ExpressionKind::kMultiply: return a * b;
    default: return a / b;
  }
}

}  // namespace

Value Arithmetic(ExpressionKind operation, const Value& a, const Value& b) {
  if (!a.is_numeric() || !b.is_numeric()) return CalendarArithmetic(operation, a, b);
  switch (std::max(a.kind, b.kind)) {
    case ValueKind::kInteger:
    case ValueKind::kDecimal: return ExactArithmetic(operation, a, b);
    case ValueKind::kFloat:
      return Value::Float(
          Floating(operation, static_cast<float>(a.AsDouble()), static_cast<float>(b.AsDouble())));
    default: return Value::Double(Floating(operation, a.AsDouble(), b.AsDouble()));
  }
}

Value NegateValue(const Value& a) {
  switch (a.kind) {
    case ValueKind::kInteger:
    case ValueKind::kDecimal: {
      const auto result = a.is_wide() ? std::nullopt : Negate(a.decimal());
      std::string buffer;
      if (!result) return Value::ExactNumber(a.kind, ExactDigitsOf(a, &buffer).Negated().ToString());
      return a.kind == ValueKind::kInteger ? Value::Integer(*result) : Value::DecimalNumber(*result);
    }
    case ValueKind::kFloat: return Value::Float(-a.floating());
    case ValueKind::kDouble: return Value::Double(-a.floating());
    default: return Value::Error();
  }
}

Value RoundExact(const Value& number, int64_t places, RoundingMode mode) {
  std::string buffer;
  return Value::ExactNumber(number.kind, RoundText(ExactDigitsOf(number, &buffer), places, mode));
}

}  // namespace quadraft::sparql
