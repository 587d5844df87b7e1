#include "sparql/functions/cell.h"

#include <algorithm>
#include <cmath>
#include <string>

#include "sparql/functions/arithmetic.h"

namespace quadraft::sparql {
namespace {

constexpr int64_t kCellNanosecondsPerSecond = 1'000'000'000;
// A time without a zone stands for any moment up to 14 hours before or after that time in UTC.
constexpr int64_t kZoneSpanMinutes = int64_t{14} * 60;
constexpr int64_t kZoneSpanNanoseconds = kCellNanosecondsPerSecond * 60 * kZoneSpanMinutes;

Cell TextCell(CellKind kind, std::string_view text, std::string_view tag, TermId id) {
  if (text.size() > kCellTextBytesMax || tag.size() > kCellTextBytesMax) return {};
  return {.kind = kind,
          .text_size = static_cast<uint16_t>(text.size()),
          .tag_size = static_cast<uint32_t>(tag.size()),
          .number = std::bit_cast<int64_t>(tag.data()),
          .text_data = text.data(),
          .id = id};
}

Cell ExactCell(const Value& value) {
  if (value.is_wide()) return {};
  const Decimal& decimal = value.decimal();
  const auto number = static_cast<int64_t>(decimal.unscaled());
  if (number != decimal.unscaled() || decimal.scale() > kCellScaleMax) return {};
  return {.kind = value.kind == ValueKind::kInteger ? CellKind::kInteger : CellKind::kDecimal,
          .scale = static_cast<uint8_t>(decimal.scale()),
          .number = number,
          .id = value.id};
}

Cell TimeCell(ValueKind kind, const DateTime& time, TermId id) {
  if (id == store::kNoTerm) return {};  // ValueOfCell could not make it again.
  if (kind == ValueKind::kDate) {
    return {.kind = time.zone_minutes ? CellKind::kZonedDate : CellKind::kDate,
            .tag_size = static_cast<uint32_t>(time.zone_minutes.value_or(0)),
            .number = time.Days(),
            .id = id};
  }
  const Int128 nanoseconds = time.WideUtcSeconds() * kCellNanosecondsPerSecond + time.nanosecond;
  if (nanoseconds != static_cast<int64_t>(nanoseconds)) return {};
  return {.kind = time.zone_minutes ? CellKind::kZonedTime : CellKind::kLocalTime,
          .tag_size = static_cast<uint32_t>(time.zone_minutes.value_or(0)),
          .number = static_cast<int64_t>(nanoseconds),
          .id = id};
}

// Exactly one of the two times has a zone.
Cell CompareMixedTimes(ExpressionKind comparison, const Cell& a, const Cell& b) {
  const Int128 distance = Int128{a.number} - b.number;
  if (distance >= -kZoneSpanNanoseconds && distance <= kZoneSpanNanoseconds) return ErrorCell();
  return BooleanCell(Compares(comparison, a.number, b.number));
}

// Dates compare as their first moments do. ValueRanges tries all days that an id can hold.
Cell CompareDates(ExpressionKind comparison, const Cell& a, const Cell& b) {
  const Int128 minutes =
      Int128{a.number - b.number} * 24 * 60 - a.zone_minutes() + b.zone_minutes();
  if (a.kind != b.kind && minutes >= -kZoneSpanMinutes && minutes <= kZoneSpanMinutes)
    return ErrorCell();
  return BooleanCell(Compares(comparison, minutes, Int128{0}));
}

float FloatOfCell(const Cell& cell) { return static_cast<float>(DoubleOfCell(cell)); }

// Two numbers, of which one is floating, meet at the wider of their kinds.
bool MeetAsFloats(const Cell& a, const Cell& b) {
  return std::max(a.kind, b.kind) == CellKind::kFloat;
}

template <typename T>
T FloatingResult(ExpressionKind operation, T left, T right) {
  if (operation == ExpressionKind::kAdd) return left + right;
  if (operation == ExpressionKind::kSubtract) return left - right;
  return operation == ExpressionKind::kMultiply ? left * right : left / right;
}

Value NumberOf(const Cell& cell) {
  if (cell.kind == CellKind::kFloat) return Value::Float(cell.floating());
  if (cell.kind == CellKind::kDouble) return Value::Double(cell.floating());
  return cell.kind == CellKind::kInteger ? Value::Integer(cell.number)
                                         : Value::DecimalNumber(cell.decimal());
}

}  // namespace

Cell CellOfTerm(const rdf::TermView& term, TermId id) {
  if (term.is_iri()) return TextCell(CellKind::kIri, term.value, {}, id);
  if (!term.is_literal() || term.value.size() > kCellTextBytesMax) return {};
  if (!term.language.empty()) return TextCell(CellKind::kLangString, term.value, term.language, id);
  if (term.datatype.empty()) return TextCell(CellKind::kString, term.value, {}, id);
  if (term.datatype == rdf::kXsdDateTime) {
    const std::optional<DateTime> time = DateTime::Parse(term.value);
    return time ? TimeCell(ValueKind::kDateTime, *time, id) : Cell();
  }
  Value value = ValueFromTerm(term.ToTerm());
  value.id = id;
  return value.is_string() ? Cell() : CellOfValue(value);
}

Cell CellOfValue(const Value& value) {
  if (value.is_error()) return ErrorCell();
  if (value.kind == ValueKind::kString)
    return TextCell(CellKind::kString, value.text, {}, value.id);
  if (value.kind == ValueKind::kLangString)
    return TextCell(CellKind::kLangString, value.text, value.extra, value.id);
  // Without an id, a cell cannot tell a term's own spelling or its derived datatype.
  if (value.id == store::kNoTerm && (value.has_text || !value.extra.empty())) return {};
  switch (value.kind) {
    case ValueKind::kIri:
      return TextCell(CellKind::kIri, value.text, {}, value.id);
    case ValueKind::kInteger:
    case ValueKind::kDecimal:
      return ExactCell(value);
    case ValueKind::kFloat:
    case ValueKind::kDouble:
      return {.kind = value.kind == ValueKind::kFloat ? CellKind::kFloat : CellKind::kDouble,
              .number = DoubleCell(value.floating()).number,
              .id = value.id};
    case ValueKind::kBoolean:
      return {.kind = CellKind::kBoolean, .number = value.boolean(), .id = value.id};
    case ValueKind::kDate:
    case ValueKind::kDateTime:
      return TimeCell(value.kind, value.datetime(), value.id);
    default:
      return {};
  }
}

Value ValueOfCell(const Cell& cell) {
  if (cell.is_numeric()) return NumberOf(cell);
  if (cell.is_string()) return Value::LangString(std::string(cell.text()), cell.tag());
  return cell.kind == CellKind::kBoolean ? Value::Boolean(cell.number != 0) : Value::Error();
}

TermId InlineIdOfCell(const Cell& cell) {
  int64_t number = cell.number;
  if (cell.kind == CellKind::kBoolean)
    return store::MakeTermId(store::IdTag::kBoolean, static_cast<uint64_t>(number));
  if (cell.kind == CellKind::kInteger && number >= -store::kInlineBias &&
      number < store::kInlineBias)
    return store::MakeTermId(store::IdTag::kInteger,
                             static_cast<uint64_t>(number + store::kInlineBias));
  if (cell.kind == CellKind::kString)
    return store::InlineStringId(cell.text()).value_or(store::kNoTerm);
  if (cell.kind != CellKind::kDecimal) return store::kNoTerm;
  uint64_t scale = cell.scale;
  for (; scale > 0 && number % 10 == 0; --scale) number /= 10;
  const bool fits = number > -store::kInlineDecimalBias && number < store::kInlineDecimalBias;
  if (!fits || scale > store::kInlineDecimalScaleMax) return store::kNoTerm;
  const auto digits = static_cast<uint64_t>(number + store::kInlineDecimalBias);
  return store::MakeTermId(store::IdTag::kDecimal, scale << store::kInlineDecimalBits | digits);
}

double DoubleOfCell(const Cell& cell) {
  if (cell.is_floating()) return cell.floating();
  return cell.scale == 0 ? static_cast<double>(cell.number) : cell.decimal().AsDouble();
}

Cell TruthOfCell(const Cell& cell) {
  if (cell.kind == CellKind::kBoolean || cell.is_exact()) return BooleanCell(cell.number != 0);
  if (cell.kind == CellKind::kString) return BooleanCell(cell.text_size > 0);
  if (cell.is_floating()) return BooleanCell(!std::isnan(cell.floating()) && cell.floating() != 0);
  return cell.kind == CellKind::kUnknown ? Cell() : ErrorCell();
}

Cell CompareOtherCells(ExpressionKind comparison, const Cell& a, const Cell& b) {
  if (a.kind == CellKind::kError || b.kind == CellKind::kError) return ErrorCell();
  if (a.kind == CellKind::kUnknown || b.kind == CellKind::kUnknown) return {};
  if (a.is_numeric() && b.is_numeric()) {
    return BooleanCell(MeetAsFloats(a, b) ? Compares(comparison, FloatOfCell(a), FloatOfCell(b))
                                          : Compares(comparison, DoubleOfCell(a), DoubleOfCell(b)));
  }
  const bool orders =
      comparison != ExpressionKind::kEqual && comparison != ExpressionKind::kNotEqual;
  const auto by_equality = [&](bool equal) {
    return orders ? ErrorCell() : BooleanCell(equal == (comparison == ExpressionKind::kEqual));
  };
  if (a.is_name() || b.is_name()) return by_equality(a.id == b.id);
  if (a.is_date() && b.is_date()) return CompareDates(comparison, a, b);
  if (a.kind != b.kind)
    return a.is_time() && b.is_time() ? CompareMixedTimes(comparison, a, b) : by_equality(false);
  if (a.kind == CellKind::kLangString)
    return by_equality(a.text() == b.text() && a.tag() == b.tag());
  if (a.kind == CellKind::kString) return BooleanCell(Compares(comparison, a.text(), b.text()));
  return BooleanCell(Compares(comparison, a.number, b.number));
}

Cell OtherCellArithmetic(ExpressionKind operation, const Cell& a, const Cell& b) {
  if (a.kind == CellKind::kError || b.kind == CellKind::kError) return ErrorCell();
  if (!a.is_numeric() || !b.is_numeric()) return {};
  if (a.is_exact() && b.is_exact())
    return CellOfValue(Arithmetic(operation, NumberOf(a), NumberOf(b)));
  if (MeetAsFloats(a, b))
    return FloatCell(FloatingResult(operation, FloatOfCell(a), FloatOfCell(b)));
  return DoubleCell(FloatingResult(operation, DoubleOfCell(a), DoubleOfCell(b)));
}

}  // namespace quadraft::sparql
