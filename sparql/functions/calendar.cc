#include "sparql/functions/calendar.h"

#include <array>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/strings.h"
#include "sparql/functions/arithmetic.h"

namespace quadraft::sparql {
namespace {

constexpr int64_t kDaySeconds = 86'400;
constexpr int64_t kMonthSeconds = 2'629'746;  // On average, for an order of xsd:duration.

// A field of a duration has at most so many digits. The days suffice for the difference of any two
// dates.
constexpr size_t kNumberDigitsMax = 12, kDayDigitsMax = 15;

// A duration's seconds fit a Decimal if they have at most this many digits after the point.
constexpr size_t kSecondFractionDigitsMax = 18;

constexpr std::array<std::pair<std::string_view, CalendarKind>, 9> kDatatypes = {{
    {"duration", CalendarKind::kDuration},
    {"yearMonthDuration", CalendarKind::kYearMonthDuration},
    {"dayTimeDuration", CalendarKind::kDayTimeDuration},
    {"time", CalendarKind::kTime},
    {"gYear", CalendarKind::kYear},
    {"gYearMonth", CalendarKind::kYearMonth},
    {"gMonth", CalendarKind::kMonth},
    {"gMonthDay", CalendarKind::kMonthDay},
    {"gDay", CalendarKind::kDay},
}};

// "12.5S" from the front of *text: its number, when `unit` stands behind it.
std::optional<Decimal> TakeNumber(std::string_view* text, char unit) {
  const size_t end = text->find_first_not_of("0123456789.");
  if (end == 0 || end == std::string_view::npos || (*text)[end] != unit) return std::nullopt;
  const std::string_view digits = text->substr(0, end);
  const size_t point = digits.find('.');
  const bool whole = point == std::string_view::npos;
  if (!whole && (unit != 'S' || point == 0 || point + 1 == digits.size())) return std::nullopt;
  const size_t digits_max = unit == 'D' ? kDayDigitsMax : kNumberDigitsMax;
  if ((whole ? digits.size() : point) > digits_max) return std::nullopt;
  const auto number = Decimal::Parse(digits);
  if (number) text->remove_prefix(end + 1);
  return number;
}

// XSD 1.1, section 3.3.6.2: -PnYnMnDTnHnMnS, at least one number, and one behind a T.
bool ParseDuration(std::string_view text, CalendarValue* out) {
  const bool negative = !text.empty() && text.front() == '-';
  if (negative) text.remove_prefix(1);
  if (text.empty() || text.front() != 'P') return false;
  text.remove_prefix(1);
  bool any = false, fits = true;
  const auto take = [&](char unit) {
    const auto number = TakeNumber(&text, unit);
    any = any || number.has_value();
    return number.value_or(Decimal(0));
  };
  const auto seconds = [&](const Decimal& count, int64_t each) {
    const auto sum = Add(out->seconds, *Multiply(count, Decimal(each)));
    if (sum) out->seconds = *sum;
    fits = fits && sum.has_value();
  };
  out->months = take('Y').AsInt64().value_or(0) * 12;
  out->months += take('M').AsInt64().value_or(0);
  seconds(take('D'), kDaySeconds);
  if (!text.empty() && text.front() == 'T') {
    text.remove_prefix(1);
    any = false;
    seconds(take('H'), 3600);
    seconds(take('M'), 60);
    seconds(take('S'), 1);
  }
  if (negative) {
    out->months = -out->months;
    out->seconds = Negate(out->seconds).value_or(Decimal(0));
  }
  return any && fits && text.empty();
}

// A moment in full whose end, or whose zone, is `text`.
bool ParsePoint(std::string_view text, CalendarValue* out) {
  const auto date = [&](std::string_view before, std::string_view own, std::string_view after) {
    const auto parsed = DateTime::ParseDate(StrCat(before, own, after, text.substr(own.size())));
    if (parsed) out->point = *parsed;
    return parsed.has_value();
  };
  const auto skip = [&](std::string_view prefix) {
    const bool there = text.starts_with(prefix);
    if (there) text.remove_prefix(prefix.size());
    return there;
  };
  const size_t year_end = text.find_first_not_of("0123456789", text.starts_with('-') ? 1 : 0);
  switch (out->kind) {
    case CalendarKind::kTime: {
      const auto parsed = DateTime::Parse(StrCat("1972-12-31T", text));
      if (parsed) out->point = *parsed;
      out->point.year = 1972, out->point.month = 12, out->point.day = 31;  // 24:00:00 is 00:00:00.
      return parsed.has_value();
    }
    case CalendarKind::kYear:
      return date("", text.substr(0, year_end), "-01-01");
    case CalendarKind::kYearMonth:
      return year_end != std::string_view::npos && date("", text.substr(0, year_end + 3), "-01");
    case CalendarKind::kMonth:
      return skip("--") && date("1972-", text.substr(0, 2), "-01");
    case CalendarKind::kMonthDay:
      return skip("--") && date("1972-", text.substr(0, 5), "");
    default:
      return skip("---") && date("1972-12-", text.substr(0, 2), "");
  }
}

Value Literal(std::string_view text, std::string_view datatype) {
  return ValueFromTerm(rdf::Term::Literal(text, StrCat(rdf::kXsd, datatype)));
}

Value YearMonthDuration(int64_t months) {
  std::string text = months < 0 ? "-P" : "P";
  const int64_t count = months < 0 ? -months : months;
  if (count >= 12) StrAppend(&text, count / 12, "Y");
  if (count % 12 != 0 || count == 0) StrAppend(&text, count % 12, "M");
  return Literal(text, "yearMonthDuration");
}

Value DayTimeDuration(const std::optional<Decimal>& seconds) {
  if (!seconds) return Value::Error();
  std::string text = seconds->is_negative() ? "-P" : "P";
  const Decimal size = seconds->is_negative() ? Negate(*seconds).value_or(Decimal(0)) : *seconds;
  const Int128 whole = Truncate(size).unscaled(), days = whole / kDaySeconds;
  const auto rest = Subtract(size, Decimal::Normalized(whole - whole % 60, 0));
  if (!rest || Int128ToString(days).size() > kDayDigitsMax) return Value::Error();
  if (days != 0) StrAppend(&text, Int128ToString(days), "D");
  const auto hours = static_cast<int>(whole / 3600 % 24),
             minutes = static_cast<int>(whole / 60 % 60);
  if (hours != 0 || minutes != 0 || !rest->is_zero() || days == 0) text.push_back('T');
  if (hours != 0) StrAppend(&text, hours, "H");
  if (minutes != 0) StrAppend(&text, minutes, "M");
  if (!rest->is_zero() || size.is_zero()) StrAppend(&text, rest->ToString(), "S");
  return Literal(text, "dayTimeDuration");
}

Value GeneralDuration(int64_t months, const Decimal& seconds) {
  const Value day_time = DayTimeDuration(seconds);
  if (day_time.is_error()) return Value::Error();
  if (months == 0) return Literal(day_time.text, "duration");
  std::string text = YearMonthDuration(months).text;
  if (!seconds.is_zero()) text.append(day_time.text, day_time.text.find('P') + 1);
  return Literal(text, "duration");
}

// A date with a time, a date, or a time of day.
std::optional<DateTime> PointOf(const Value& value, const std::optional<CalendarValue>& calendar) {
  if (value.kind == ValueKind::kDateTime || value.kind == ValueKind::kDate) return value.datetime();
  if (calendar && calendar->kind == CalendarKind::kTime) return calendar->point;
  return std::nullopt;
}

Decimal UtcOf(const DateTime& point) {
  return Add(Decimal::Normalized(point.WideUtcSeconds(), 0),
             Decimal::Normalized(point.nanosecond, 9))
      .value_or(Decimal(0));
}

Value PointPlus(const Value& value, const DateTime& point, const CalendarValue& duration,
                bool minus) {
  const auto seconds = minus ? Negate(duration.seconds) : std::optional(duration.seconds);
  const auto sum =
      seconds ? Plus(point, minus ? -duration.months : duration.months, *seconds) : std::nullopt;
  if (!sum) return Value::Error();
  if (value.kind == ValueKind::kDateTime) return Value::FromDateTime(*sum);
  if (value.kind == ValueKind::kDate) return Literal(sum->ToDateString(), "date");
  if (duration.months != 0) return Value::Error();  // A time of day has no months.
  const std::string text = sum->ToString();
  return Literal(std::string_view(text).substr(text.find('T') + 1), "time");
}

Value Scaled(const CalendarValue& duration, const Value& factor, bool divide) {
  if (!factor.is_numeric() || duration.kind == CalendarKind::kDuration) return Value::Error();
  const Value number = factor.is_exact() ? factor : DecimalOfDouble(factor.floating());
  if (number.is_error()) return Value::Error();
  const auto scale = [&](const Decimal& size) -> std::optional<Decimal> {
    Value result = Arithmetic(divide ? ExpressionKind::kDivide : ExpressionKind::kMultiply,
                              Value::DecimalNumber(size), number);
    if (result.is_error()) return std::nullopt;
    if (divide || result.is_wide()) {
      result = RoundExact(result, kSecondFractionDigitsMax, RoundingMode::kTruncate);
    }
    return result.is_wide() ? std::nullopt : std::optional(result.decimal());
  };
  if (duration.kind == CalendarKind::kDayTimeDuration)
    return DayTimeDuration(scale(duration.seconds));
  const auto months = scale(Decimal(duration.months));
  const auto rounded = months ? RoundHalfUp(*months).AsInt64() : std::nullopt;
  return rounded ? YearMonthDuration(*rounded) : Value::Error();
}

Value DurationArithmetic(ExpressionKind operation, const CalendarValue& a, const CalendarValue& b) {
  if (a.kind != b.kind || a.kind == CalendarKind::kDuration) return Value::Error();
  const bool months = a.kind == CalendarKind::kYearMonthDuration;
  switch (operation) {
    case ExpressionKind::kAdd:
      return months ? YearMonthDuration(a.months + b.months)
                    : DayTimeDuration(Add(a.seconds, b.seconds));
    case ExpressionKind::kSubtract:
      return months ? YearMonthDuration(a.months - b.months)
                    : DayTimeDuration(Subtract(a.seconds, b.seconds));
    case ExpressionKind::kDivide:
      return Arithmetic(operation, Value::DecimalNumber(months ? a.months : a.seconds),
                        Value::DecimalNumber(months ? b.months : b.seconds));
    default:
      return Value::Error();
  }
}

}  // namespace

std::optional<CalendarValue> CalendarOf(const Value& value) {
  if (value.kind != ValueKind::kOther || !value.extra.starts_with(rdf::kXsd)) return std::nullopt;
  const std::string_view name = std::string_view(value.extra).substr(rdf::kXsd.size());
  for (const auto& [datatype, kind] : kDatatypes) {
    if (name != datatype) continue;
    CalendarValue out{.kind = kind};
    const bool read =
        out.is_duration() ? ParseDuration(value.text, &out) : ParsePoint(value.text, &out);
    const bool fits = (kind != CalendarKind::kYearMonthDuration || out.seconds.is_zero()) &&
                      (kind != CalendarKind::kDayTimeDuration || out.months == 0);
    return read && fits ? std::optional(out) : std::nullopt;
  }
  return std::nullopt;
}

std::optional<CalendarValue> StrictCalendarOf(const Value& value) {
  const std::optional<CalendarValue> calendar = CalendarOf(value);
  if (!calendar || !calendar->is_duration()) return calendar;
  constexpr size_t kNone = std::string_view::npos;
  const std::string_view text = value.text;
  const bool has_months = text.substr(0, text.find('T')).find_first_of("YM") != kNone;
  const bool has_seconds = text.find_first_of("DT") != kNone;
  if (calendar->kind == CalendarKind::kYearMonthDuration && has_seconds) return std::nullopt;
  if (calendar->kind == CalendarKind::kDayTimeDuration && has_months) return std::nullopt;
  const size_t point = text.find('.');
  if (point != kNone && text.find_last_not_of("0S") - point > kSecondFractionDigitsMax) {
    return std::nullopt;
  }
  return calendar;
}

Value ValueFromCalendar(const CalendarValue& value) {
  if (value.kind == CalendarKind::kDuration) return GeneralDuration(value.months, value.seconds);
  if (value.kind == CalendarKind::kYearMonthDuration) return YearMonthDuration(value.months);
  if (value.kind == CalendarKind::kDayTimeDuration) return DayTimeDuration(value.seconds);
  const std::string text = value.point.ToString(), zone = value.point.ZoneString();
  const std::string_view moment = text;
  const size_t date_end = moment.find('T');  // The date ends with "-MM-DD".
  const std::string_view year = moment.substr(0, date_end - 6);
  const std::string_view month = moment.substr(date_end - 5, 2);
  const std::string_view day = moment.substr(date_end - 2, 2);
  switch (value.kind) {
    case CalendarKind::kTime:
      return Literal(moment.substr(date_end + 1), "time");
    case CalendarKind::kYear:
      return Literal(StrCat(year, zone), "gYear");
    case CalendarKind::kYearMonth:
      return Literal(StrCat(year, "-", month, zone), "gYearMonth");
    case CalendarKind::kMonth:
      return Literal(StrCat("--", month, zone), "gMonth");
    case CalendarKind::kMonthDay:
      return Literal(StrCat("--", month, "-", day, zone), "gMonthDay");
    default:
      return Literal(StrCat("---", day, zone), "gDay");
  }
}

Value CalendarArithmetic(ExpressionKind operation, const Value& a, const Value& b) {
  const auto left = CalendarOf(a), right = CalendarOf(b);
  const auto left_point = PointOf(a, left), right_point = PointOf(b, right);
  const bool adds = operation == ExpressionKind::kAdd,
             subtracts = operation == ExpressionKind::kSubtract;
  const bool left_duration = left && left->is_duration(),
             right_duration = right && right->is_duration();
  if (left_point && right_point) {
    const bool same = a.kind == b.kind && a.kind != ValueKind::kError;
    if (!subtracts || !same) return Value::Error();
    return DayTimeDuration(Subtract(UtcOf(*left_point), UtcOf(*right_point)));
  }
  if (left_point && right_duration && (adds || subtracts))
    return PointPlus(a, *left_point, *right, subtracts);
  if (left_duration && right_point && adds) return PointPlus(b, *right_point, *left, false);
  if (left_duration && right_duration) return DurationArithmetic(operation, *left, *right);
  if (left_duration &&
      (operation == ExpressionKind::kMultiply || operation == ExpressionKind::kDivide)) {
    return Scaled(*left, b, operation == ExpressionKind::kDivide);
  }
  if (right_duration && operation == ExpressionKind::kMultiply) return Scaled(*right, a, false);
  return Value::Error();
}

std::optional<bool> CalendarEqual(const Value& a, const Value& b) {
  const auto left = CalendarOf(a), right = CalendarOf(b);
  if (!left || !right) return std::nullopt;
  if (left->is_duration() && right->is_duration()) {
    return left->months == right->months && left->seconds == right->seconds;
  }
  if (left->kind != right->kind) return std::nullopt;
  const auto order = Compare(left->point, right->point);
  return order ? std::optional(*order == 0) : std::nullopt;
}

std::optional<std::strong_ordering> CalendarCompare(const Value& a, const Value& b) {
  const auto left = CalendarOf(a), right = CalendarOf(b);
  if (!left || !right || left->kind != right->kind) return std::nullopt;
  switch (left->kind) {
    case CalendarKind::kYearMonthDuration:
      return left->months <=> right->months;
    case CalendarKind::kDayTimeDuration:
      return left->seconds <=> right->seconds;
    case CalendarKind::kTime:
    case CalendarKind::kYear:
    case CalendarKind::kYearMonth:
      return Compare(left->point, right->point);
    default:
      return std::nullopt;  // XPath orders neither whole durations nor recurring days.
  }
}

std::strong_ordering CalendarOrder(const Value& a, const Value& b) {
  const auto left = CalendarOf(a), right = CalendarOf(b);
  if (!left || !right) return right.has_value() <=> left.has_value();
  if (!left->is_duration()) return UtcOf(left->point) <=> UtcOf(right->point);
  const auto size = [](const CalendarValue& value) {
    const auto months = Multiply(Decimal(value.months), Decimal(kMonthSeconds));
    return months ? Add(*months, value.seconds).value_or(Decimal(0)) : Decimal(0);
  };
  return size(*left) <=> size(*right);
}

}  // namespace quadraft::sparql
