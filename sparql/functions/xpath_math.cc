// lint: allow determinism: the log holds an update's write set, so no replica computes these again
//
// XPath's trigonometric and exponential functions (Functions and Operators 3.1, section 4.8). They
// take any number and return an xsd:double.
//
// The results come from the C library, so their last digit can differ between nodes. Replicas still
// agree, because one node evaluates an update and the others apply its write set. A simulated run
// is a function of its seed only as long as its workload does not call these functions.
#include <cmath>
#include <numbers>

#include "sparql/functions/families.h"

namespace quadraft::sparql::functions {
namespace {

template <double (*kFunction)(double)>
Value OfDouble(EvaluationEnvironment&, FunctionArguments args) {
  return args[0].is_numeric() ? Value::Double(kFunction(args[0].AsDouble())) : Value::Error();
}

double TenToThe(double exponent) { return std::pow(10.0, exponent); }

Value Pi(EvaluationEnvironment&, FunctionArguments) { return Value::Double(std::numbers::pi); }

Value Power(EvaluationEnvironment&, FunctionArguments args) {
  if (!args[0].is_numeric() || !args[1].is_numeric()) return Value::Error();
  const double base = args[0].AsDouble();
  const double power = std::pow(base, args[1].AsDouble());
  // An odd integer above 2^53 becomes even as a double, but it still keeps the sign of the base.
  const bool odd =
      args[1].kind == ValueKind::kInteger && (CanonicalExact(args[1]).back() - '0') % 2 != 0;
  return Value::Double(odd ? std::copysign(power, base) : power);
}

Value Atan2(EvaluationEnvironment&, FunctionArguments args) {
  if (!args[0].is_numeric() || !args[1].is_numeric()) return Value::Error();
  return Value::Double(std::atan2(args[0].AsDouble(), args[1].AsDouble()));
}

}  // namespace

std::span<const FunctionRow> XpathMathFunctions() {
  static constexpr FunctionRow kRows[] = {
      {QR_MATH("pi"), 0, 0, true, "F&O 4.8", Pi},
      {QR_MATH("exp"), 1, 1, true, "F&O 4.8", OfDouble<std::exp>},
      {QR_MATH("exp10"), 1, 1, true, "F&O 4.8", OfDouble<TenToThe>},
      {QR_MATH("log"), 1, 1, true, "F&O 4.8", OfDouble<std::log>},
      {QR_MATH("log10"), 1, 1, true, "F&O 4.8", OfDouble<std::log10>},
      {QR_MATH("pow"), 2, 2, true, "F&O 4.8", Power},
      {QR_MATH("sqrt"), 1, 1, true, "F&O 4.8", OfDouble<std::sqrt>},
      {QR_MATH("sin"), 1, 1, true, "F&O 4.8", OfDouble<std::sin>},
      {QR_MATH("cos"), 1, 1, true, "F&O 4.8", OfDouble<std::cos>},
      {QR_MATH("tan"), 1, 1, true, "F&O 4.8", OfDouble<std::tan>},
      {QR_MATH("asin"), 1, 1, true, "F&O 4.8", OfDouble<std::asin>},
      {QR_MATH("acos"), 1, 1, true, "F&O 4.8", OfDouble<std::acos>},
      {QR_MATH("atan"), 1, 1, true, "F&O 4.8", OfDouble<std::atan>},
      {QR_MATH("atan2"), 2, 2, true, "F&O 4.8", Atan2},
  };
  return kRows;
}

}  // namespace quadraft::sparql::functions
