#include "sparql/functions/cell_functions.h"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <cstring>

#include "sparql/functions/families.h"
#include "sparql/functions/unicode.h"

namespace quadraft::sparql {
namespace {

// Calls `kFunction` for the rows in which no argument is an error or unknown.
template <auto kFunction, size_t... kIndexes>
void ApplyToCells(std::span<const Cell* const> arguments, std::span<Cell> out) {
  for (size_t row = 0; row < out.size(); ++row) {
    if (((arguments[kIndexes][row].kind > CellKind::kError) && ...)) {
      out[row] = kFunction(arguments[kIndexes][row]...);
    } else {
      out[row] =
          ((arguments[kIndexes][row].kind == CellKind::kError) || ...) ? ErrorCell() : Cell();
    }
  }
}

// This is the compatibility of arguments in section 17.4.3.1.2.
bool AreCompatible(const Cell& a, const Cell& b) {
  if (!a.is_string() || !b.is_string()) return false;
  return b.kind == CellKind::kString || (a.kind == b.kind && a.tag() == b.tag());
}

size_t PositionIn(std::string_view text, std::string_view wanted) {
  if (wanted.size() <= 1) return wanted.empty() ? 0 : text.find(wanted[0]);
  if (text.size() < wanted.size()) return std::string_view::npos;
  const void* const found = memmem(text.data(), text.size(), wanted.data(), wanted.size());
  if (found == nullptr) return std::string_view::npos;
  return static_cast<size_t>(static_cast<const char*>(found) - text.data());
}

Cell LengthOf(const Cell& a) {
  return a.is_string() ? IntegerCell(static_cast<int64_t>(CodePointCount(a.text()))) : ErrorCell();
}

Cell StartsWith(const Cell& a, const Cell& b) {
  return AreCompatible(a, b) ? BooleanCell(a.text().starts_with(b.text())) : ErrorCell();
}

Cell EndsWith(const Cell& a, const Cell& b) {
  return AreCompatible(a, b) ? BooleanCell(a.text().ends_with(b.text())) : ErrorCell();
}

Cell HasPart(const Cell& a, const Cell& b) {
  if (!AreCompatible(a, b)) return ErrorCell();
  return BooleanCell(PositionIn(a.text(), b.text()) != std::string_view::npos);
}

template <bool kAfter>
Cell BesidePart(const Cell& a, const Cell& b) {
  if (!AreCompatible(a, b)) return ErrorCell();
  const size_t at = PositionIn(a.text(), b.text());
  if (at == std::string_view::npos) return StringCell({});
  return StringCell(kAfter ? a.text().substr(at + b.text_size) : a.text().substr(0, at), a);
}

Cell PartOfText(const Cell& a, const Cell& start, const Cell& length) {
  if (!a.is_string()) return ErrorCell();
  const bool plain = start.kind == CellKind::kInteger && length.kind == CellKind::kInteger &&
                     start.number >= 1 && length.number >= 0;
  if (!plain) return {};
  const auto first = static_cast<size_t>(start.number - 1);
  return StringCell(CodePointSubstring(a.text(), first, static_cast<size_t>(length.number)), a);
}

Cell RestOfText(const Cell& a, const Cell& start) {
  return PartOfText(a, start, IntegerCell(kCellTextBytesMax));
}

Cell PlainTextOf(const Cell& a) { return a.has_text() ? StringCell(a.text()) : Cell(); }

Cell LanguageOf(const Cell& a) {
  if (a.is_name()) return ErrorCell();
  if (a.kind != CellKind::kLangString) return StringCell({});
  return StringCell(a.tag().substr(0, a.tag().find("--")));
}

Cell MatchesLanguage(const Cell& tag, const Cell& range) {
  if (tag.kind != CellKind::kString || range.kind != CellKind::kString) return ErrorCell();
  return BooleanCell(functions::TagMatchesRange(tag.text(), range.text()));
}

Cell IsNumber(const Cell& a) { return BooleanCell(a.is_numeric()); }

Cell Absolute(const Cell& a) {
  if (a.is_floating())
    return {.kind = a.kind, .number = DoubleCell(std::fabs(a.floating())).number};
  if (!a.is_exact()) return ErrorCell();
  if (a.number == INT64_MIN) return {};
  return {.kind = a.kind, .scale = a.scale, .number = a.number < 0 ? -a.number : a.number};
}

enum class Rounding : uint8_t { kDown, kUp, kHalfUp };

template <Rounding kRounding>
Cell Rounded(const Cell& a) {
  if (!a.is_exact()) return a.is_floating() ? Cell() : ErrorCell();
  if (a.scale == 0) return {.kind = a.kind, .number = a.number};
  const int64_t unit = kPowersOfTen[a.scale];
  const int64_t fraction = (a.number % unit + unit) % unit;
  const int64_t floor = a.number / unit - (a.number < 0 && fraction != 0 ? 1 : 0);
  const bool up = kRounding == Rounding::kUp
                      ? fraction != 0
                      : kRounding == Rounding::kHalfUp && 2 * fraction >= unit;
  return {.kind = a.kind, .number = floor + (up ? 1 : 0)};
}

// Returns the minutes since 1970 that a clock in the time's own zone shows.
std::chrono::minutes LocalMinutes(const Cell& time) {
  // std::chrono::floor would overflow in the first minute that a cell can hold.
  constexpr int64_t kMinuteNanoseconds = 60'000'000'000;
  const int64_t utc =
      time.number / kMinuteNanoseconds - (time.number % kMinuteNanoseconds < 0 ? 1 : 0);
  return std::chrono::minutes(utc + time.zone_minutes());
}

// Returns the number of whole `Part`s since the last full `Whole`, such as the hours of the day.
template <typename Part, typename Whole>
Cell PartOfTime(const Cell& a) {
  if (!a.is_time()) return {};
  const std::chrono::minutes local = LocalMinutes(a);
  return IntegerCell(std::chrono::floor<Part>(local - std::chrono::floor<Whole>(local)).count());
}

enum class DatePart : uint8_t { kYear, kMonth, kDay };

// The standard library knows the years of all dates up to so many days from 1970.
constexpr int64_t kCivilDaysMax = 10'000'000;

template <DatePart kPart>
Cell PartOfDate(const Cell& a) {
  if (!a.is_time() && (!a.is_date() || std::abs(a.number) > kCivilDaysMax)) return {};
  const std::chrono::days days = a.is_time()
                                     ? std::chrono::floor<std::chrono::days>(LocalMinutes(a))
                                     : std::chrono::days(a.number);
  const std::chrono::year_month_day date{std::chrono::sys_days(days)};
  if (kPart == DatePart::kYear) return IntegerCell(static_cast<int>(date.year()));
  return IntegerCell(kPart == DatePart::kMonth ? static_cast<unsigned>(date.month())
                                               : static_cast<unsigned>(date.day()));
}

// The casts leave a string that does not parse to the general evaluator, which trims white space.
Cell ParsedExact(CellKind kind, std::string_view text) {
  const std::optional<Decimal> parsed = Decimal::Parse(text);
  if (!parsed) return {};
  if (kind == CellKind::kDecimal) return CellOfValue(Value::DecimalNumber(*parsed));
  return text.find('.') == std::string_view::npos ? CellOfValue(Value::Integer(*parsed)) : Cell();
}

Cell ToDouble(const Cell& a) {
  if (a.is_numeric()) return DoubleCell(DoubleOfCell(a));
  if (a.kind != CellKind::kString) return {};
  const std::optional<double> parsed = ParseDouble(a.text());
  return parsed ? DoubleCell(*parsed) : Cell();
}

Cell ToFloat(const Cell& a) {
  if (a.is_numeric()) return FloatCell(static_cast<float>(DoubleOfCell(a)));
  if (a.kind != CellKind::kString) return {};
  const std::optional<float> parsed = ParseFloat(a.text());
  return parsed ? FloatCell(*parsed) : Cell();
}

Cell ToInteger(const Cell& a) {
  if (a.kind == CellKind::kString) return ParsedExact(CellKind::kInteger, a.text());
  if (!a.is_exact() && a.kind != CellKind::kBoolean) return {};
  return IntegerCell(a.scale == 0 ? a.number : a.number / kPowersOfTen[a.scale]);
}

Cell ToDecimal(const Cell& a) {
  if (a.kind == CellKind::kString) return ParsedExact(CellKind::kDecimal, a.text());
  if (!a.is_exact() && a.kind != CellKind::kBoolean) return {};
  return {.kind = CellKind::kDecimal, .scale = a.scale, .number = a.number};
}

struct CellKernelRow {
  std::string_view function;
  size_t arguments;
  CellKernel kernel;
};

constexpr CellKernelRow kCellKernels[] = {
    {"STRLEN", 1, ApplyToCells<LengthOf, 0>},
    {"STRSTARTS", 2, ApplyToCells<StartsWith, 0, 1>},
    {"STRENDS", 2, ApplyToCells<EndsWith, 0, 1>},
    {"CONTAINS", 2, ApplyToCells<HasPart, 0, 1>},
    {"STRBEFORE", 2, ApplyToCells<BesidePart<false>, 0, 1>},
    {"STRAFTER", 2, ApplyToCells<BesidePart<true>, 0, 1>},
    {"SUBSTR", 2, ApplyToCells<RestOfText, 0, 1>},
    {"SUBSTR", 3, ApplyToCells<PartOfText, 0, 1, 2>},
    {"STR", 1, ApplyToCells<PlainTextOf, 0>},
    {"LANG", 1, ApplyToCells<LanguageOf, 0>},
    {"LANGMATCHES", 2, ApplyToCells<MatchesLanguage, 0, 1>},
    {"ISNUMERIC", 1, ApplyToCells<IsNumber, 0>},
    {"ABS", 1, ApplyToCells<Absolute, 0>},
    {"FLOOR", 1, ApplyToCells<Rounded<Rounding::kDown>, 0>},
    {"CEIL", 1, ApplyToCells<Rounded<Rounding::kUp>, 0>},
    {"ROUND", 1, ApplyToCells<Rounded<Rounding::kHalfUp>, 0>},
    {"YEAR", 1, ApplyToCells<PartOfDate<DatePart::kYear>, 0>},
    {"MONTH", 1, ApplyToCells<PartOfDate<DatePart::kMonth>, 0>},
    {"DAY", 1, ApplyToCells<PartOfDate<DatePart::kDay>, 0>},
    {"HOURS", 1, ApplyToCells<PartOfTime<std::chrono::hours, std::chrono::days>, 0>},
    {"MINUTES", 1, ApplyToCells<PartOfTime<std::chrono::minutes, std::chrono::hours>, 0>},
    {rdf::kXsdDouble, 1, ApplyToCells<ToDouble, 0>},
    {rdf::kXsdFloat, 1, ApplyToCells<ToFloat, 0>},
    {rdf::kXsdInteger, 1, ApplyToCells<ToInteger, 0>},
    {rdf::kXsdDecimal, 1, ApplyToCells<ToDecimal, 0>},
};

}  // namespace

CellKernel FindCellKernel(std::string_view function, size_t arguments) {
  for (const CellKernelRow& row : kCellKernels) {
    if (row.function == function && row.arguments == arguments) return row.kernel;
  }
  return nullptr;
}

}  // namespace quadraft::sparql
