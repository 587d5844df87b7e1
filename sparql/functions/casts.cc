// The XPath constructor functions of section 17.5: from strings by their lexical form (white space around it does not
// count), between numbers, booleans, dates.
#include <cmath>
#include <string>
#include <string_view>

#include "sparql/functions/arithmetic.h"
#include "sparql/functions/calendar.h"
#include "sparql/functions/families.h"

namespace quadraft::sparql::functions {

namespace {

std::string_view Trimmed(std::string_view text) {
  constexpr std::string_view kSpace = " \t\n\r";
  const size_t first = text.find_first_not_of(kSpace);
  if (first == std::string_view::npos) return {};
  return text.substr(first, text.find_last_not_of(kSpace) - first + 1);
}

// The value of a string in the lexical space of `datatype`; the error value when it is not.
Value FromString(const Value& value, std::string_view datatype, ValueKind kind) {
  Value parsed = ValueFromTerm(rdf::Term::Literal(Trimmed(value.text), datatype));
  if (parsed.kind != kind) return Value::Error();
  if (parsed.is_wide()) {
    Value canonical = Value::ExactNumber(kind, CanonicalExact(parsed));
    canonical.extra = parsed.extra;
    return canonical;
  }
  parsed.has_text = false;  // A cast makes a value, spelled canonically.
  parsed.text.clear();
  return parsed;
}

// `value` is an integer, a decimal or the error value.
Value Exact(const Value& value, bool integer) {
  if (value.is_error()) return Value::Error();
  if (!value.is_wide()) return integer ? Value::Integer(Truncate(value.decimal())) : Value::DecimalNumber(value.decimal());
  if (!integer) return Value::ExactNumber(ValueKind::kDecimal, CanonicalExact(value));
  Value whole = RoundExact(value, 0, RoundingMode::kTruncate);
  whole.kind = ValueKind::kInteger;
  return whole;
}

Value CastExact(const Value& value, bool integer) {
  switch (value.kind) {
    case ValueKind::kString:
      return FromString(value, integer ? rdf::kXsdInteger : rdf::kXsdDecimal,
                        integer ? ValueKind::kInteger : ValueKind::kDecimal);
    case ValueKind::kInteger:
    case ValueKind::kDecimal: return Exact(value, integer);
    case ValueKind::kFloat:
    case ValueKind::kDouble:
      return Exact(DecimalOfDouble(integer ? std::trunc(value.floating()) : value.floating()), integer);
    case ValueKind::kBoolean: return Exact(Value::Integer(value.boolean() ? 1 : 0), integer);
    default: return Value::Error();
  }
}

Value CastFloating(const Value& value, std::string_view datatype, ValueKind kind) {
  const auto make = [kind](double d) { return kind == ValueKind::kFloat ? Value::Float(d) : Value::Double(d); };
  switch (value.kind) {
    case ValueKind::kString: return FromString(value, datatype, kind);
    case ValueKind::kBoolean: return make(value.boolean() ? 1 : 0);
    default: return value.is_numeric() ? make(value.AsDouble()) : Value::Error();
  }
}

// Casts to xsd:integer first. The result is an error if it is outside the range of `datatype`.
Value CastDerivedInteger(const Value& value, std::string_view datatype) {
  const Value integer = CastExact(value, true);
  if (integer.is_error()) return Value::Error();
  return FromString(Value::String(CanonicalExact(integer)), datatype, ValueKind::kInteger);
}

// Casts to a duration, a time of day or a part of a date (Functions and Operators 3.1, section
// 19.1). `kind` is that of `datatype`.
Value CastCalendar(const Value& value, std::string_view datatype, CalendarKind kind) {
  CalendarValue result{.kind = kind};
  if (value.kind == ValueKind::kDateTime || value.kind == ValueKind::kDate) {
    const bool lacks_time = kind == CalendarKind::kTime && value.kind == ValueKind::kDate;
    if (result.is_duration() || lacks_time) return Value::Error();
    result.point = value.datetime();
    return ValueFromCalendar(result);
  }
  std::optional<CalendarValue> source =
      value.kind == ValueKind::kString
          ? StrictCalendarOf(ValueFromTerm(rdf::Term::Literal(Trimmed(value.text), datatype)))
          : StrictCalendarOf(value);
  if (!source) return Value::Error();
  if (source->kind != kind && !(source->is_duration() && result.is_duration())) return Value::Error();
  source->kind = kind;
  return ValueFromCalendar(*source);
}

// An xsd:dateTimeStamp is an xsd:dateTime that has a time zone.
Value CastDateTimeStamp(EvaluationEnvironment& env, FunctionArguments args) {
  const Value moment = CastDateTime(env, args);
  if (moment.is_error()) return Value::Error();
  return FromString(Value::String(moment.datetime().ToString()), QR_XSD("dateTimeStamp"), ValueKind::kDateTime);
}

}  // namespace

Value CastBoolean(EvaluationEnvironment&, FunctionArguments args) {
  const Value& value = args[0];
  if (value.kind == ValueKind::kString) return FromString(value, rdf::kXsdBoolean, ValueKind::kBoolean);
  if (!value.is_numeric() && value.kind != ValueKind::kBoolean) return Value::Error();
  return Value::Boolean(EffectiveBoolean(value).value_or(false));
}

Value CastInteger(EvaluationEnvironment&, FunctionArguments args) { return CastExact(args[0], true); }
Value CastDecimal(EvaluationEnvironment&, FunctionArguments args) { return CastExact(args[0], false); }
Value CastFloat(EvaluationEnvironment&, FunctionArguments args) {
  return CastFloating(args[0], rdf::kXsdFloat, ValueKind::kFloat);
}
Value CastDouble(EvaluationEnvironment&, FunctionArguments args) {
  return CastFloating(args[0], rdf::kXsdDouble, ValueKind::kDouble);
}

Value CastString(EvaluationEnvironment&, FunctionArguments args) {
  const Value& value = args[0];
  if (value.kind == ValueKind::kBlank || value.kind == ValueKind::kTriple) return Value::Error();
  // XPath gives numbers as strings in a form of their own: no exponent for doubles of everyday size.
  if (value.kind == ValueKind::kFloat || value.kind == ValueKind::kDouble) {
    const double magnitude = std::fabs(value.floating());
    if (magnitude == 0) return Value::String(std::signbit(value.floating()) ? "-0" : "0");
    if (magnitude >= 1e-6 && magnitude < 1e6) {
      // The shortest digits that name the value at its own width.
      const std::string digits = value.kind == ValueKind::kFloat
                                     ? CanonicalFloat(static_cast<float>(value.floating()))
                                     : CanonicalDouble(value.floating());
      const size_t e = digits.find('E');
      const int exponent = std::stoi(digits.substr(e + 1));
      const auto mantissa = Decimal::Parse(std::string_view(digits).substr(0, e));
      std::optional<Decimal> scaled = mantissa;
      for (int i = 0; scaled && i < exponent; ++i) scaled = Multiply(*scaled, Decimal(10));
      for (int i = 0; scaled && i > exponent; --i) scaled = Multiply(*scaled, Decimal::Normalized(1, 1));
      if (scaled) return Value::String(scaled->ToString());
    }
    return Value::String(value.kind == ValueKind::kFloat ? CanonicalFloat(static_cast<float>(value.floating()))
                                                         : CanonicalDouble(value.floating()));
  }
  if (value.is_exact()) return Value::String(CanonicalExact(value));
  if (value.kind == ValueKind::kBoolean) return Value::String(value.boolean() ? "true" : "false");
  if (value.kind == ValueKind::kDateTime) return Value::String(value.datetime().ToString());
  if (value.kind == ValueKind::kDate) return Value::String(value.datetime().ToDateString());
  if (const std::optional<CalendarValue> calendar = StrictCalendarOf(value)) {
    const Value canonical = ValueFromCalendar(*calendar);
    if (!canonical.is_error()) return Value::String(canonical.text);
  }
  return Value::String(LexicalForm(value));
}

Value CastDateTime(EvaluationEnvironment&, FunctionArguments args) {
  const Value& value = args[0];
  if (value.kind == ValueKind::kString) return FromString(value, rdf::kXsdDateTime, ValueKind::kDateTime);
  if (value.kind == ValueKind::kDateTime && value.extra.empty()) return value;
  return value.kind == ValueKind::kDateTime || value.kind == ValueKind::kDate ? Value::FromDateTime(value.datetime()) : Value::Error();
}

Value CastDate(EvaluationEnvironment&, FunctionArguments args) {
  const Value& value = args[0];
  if (value.kind == ValueKind::kString) return FromString(value, rdf::kXsdDate, ValueKind::kDate);
  if (value.kind == ValueKind::kDate) return value;
  if (value.kind != ValueKind::kDateTime) return Value::Error();
  return ValueFromTerm(rdf::Term::Literal(value.datetime().ToDateString(), rdf::kXsdDate));
}

#define QR_DERIVED_INTEGER_CAST(type)                                                             \
  {QR_XSD(type), 1, 1, true, "F&O 19.3", [](EvaluationEnvironment&, FunctionArguments args) {     \
     return CastDerivedInteger(args[0], QR_XSD(type));                                            \
   }}
#define QR_CALENDAR_CAST(type, kind)                                                              \
  {QR_XSD(type), 1, 1, true, "F&O 19.1", [](EvaluationEnvironment&, FunctionArguments args) {     \
     return CastCalendar(args[0], QR_XSD(type), kind);                                            \
   }}

std::span<const FunctionRow> CastFunctions() {
  static constexpr FunctionRow kRows[] = {
      {QR_XSD("boolean"), 1, 1, true, "17.5", CastBoolean},
      {QR_XSD("integer"), 1, 1, true, "17.5", CastInteger},
      {QR_XSD("decimal"), 1, 1, true, "17.5", CastDecimal},
      {QR_XSD("float"), 1, 1, true, "17.5", CastFloat},
      {QR_XSD("double"), 1, 1, true, "17.5", CastDouble},
      {QR_XSD("string"), 1, 1, true, "17.5", CastString},
      {QR_XSD("dateTime"), 1, 1, true, "17.5", CastDateTime},
      {QR_XSD("date"), 1, 1, true, "17.5", CastDate},
      QR_DERIVED_INTEGER_CAST("long"),
      QR_DERIVED_INTEGER_CAST("int"),
      QR_DERIVED_INTEGER_CAST("short"),
      QR_DERIVED_INTEGER_CAST("byte"),
      QR_DERIVED_INTEGER_CAST("unsignedLong"),
      QR_DERIVED_INTEGER_CAST("unsignedInt"),
      QR_DERIVED_INTEGER_CAST("unsignedShort"),
      QR_DERIVED_INTEGER_CAST("unsignedByte"),
      QR_DERIVED_INTEGER_CAST("nonNegativeInteger"),
      QR_DERIVED_INTEGER_CAST("positiveInteger"),
      QR_DERIVED_INTEGER_CAST("nonPositiveInteger"),
      QR_DERIVED_INTEGER_CAST("negativeInteger"),
      {QR_XSD("dateTimeStamp"), 1, 1, true, "F&O 19.3", CastDateTimeStamp},
      QR_CALENDAR_CAST("time", CalendarKind::kTime),
      QR_CALENDAR_CAST("gYear", CalendarKind::kYear),
      QR_CALENDAR_CAST("gYearMonth", CalendarKind::kYearMonth),
      QR_CALENDAR_CAST("gMonth", CalendarKind::kMonth),
      QR_CALENDAR_CAST("gMonthDay", CalendarKind::kMonthDay),
      QR_CALENDAR_CAST("gDay", CalendarKind::kDay),
      QR_CALENDAR_CAST("duration", CalendarKind::kDuration),
      QR_CALENDAR_CAST("yearMonthDuration", CalendarKind::kYearMonthDuration),
      QR_CALENDAR_CAST("dayTimeDuration", CalendarKind::kDayTimeDuration),
  };
  return kRows;
}

}  // namespace quadraft::sparql::functions
