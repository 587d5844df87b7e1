// XPath's functions on durations, dates and times (Functions and Operators 3.1, sections 8, 9 and
// 15). The implicit time zone is UTC. Where XPath returns the empty sequence, these functions
// return an error, which leaves a variable unbound.
#include <cstdint>
#include <optional>

#include "sparql/functions/calendar.h"
#include "sparql/functions/families.h"

namespace quadraft::sparql::functions {
namespace {

constexpr int64_t kSecondsPerMinute = 60;
constexpr int64_t kSecondsPerHour = 3600;
constexpr int64_t kSecondsPerDay = 86'400;
constexpr int64_t kZoneSecondsMax = 14 * kSecondsPerHour;

enum class DurationField : uint8_t { kYears, kMonths, kDays, kHours, kMinutes, kSeconds };

// Returns a field of the duration's canonical form, with the sign of the duration.
template <DurationField kField>
Value FieldOfDuration(EvaluationEnvironment&, FunctionArguments args) {
  const std::optional<CalendarValue> duration = StrictCalendarOf(args[0]);
  if (!duration || !duration->is_duration()) return Value::Error();
  const Int128 seconds = Truncate(duration->seconds).unscaled();
  const auto of_day = static_cast<int64_t>(seconds % kSecondsPerDay);
  switch (kField) {
    case DurationField::kYears:
      return Value::Integer(duration->months / 12);
    case DurationField::kMonths:
      return Value::Integer(duration->months % 12);
    case DurationField::kDays:
      return Value::Integer(static_cast<int64_t>(seconds / kSecondsPerDay));
    case DurationField::kHours:
      return Value::Integer(of_day / kSecondsPerHour);
    case DurationField::kMinutes:
      return Value::Integer(of_day % kSecondsPerHour / kSecondsPerMinute);
    case DurationField::kSeconds:
      break;
  }
  const auto rest =
      Subtract(duration->seconds, Decimal::Normalized(seconds - of_day % kSecondsPerMinute, 0));
  return rest ? Value::DecimalNumber(*rest) : Value::Error();
}

enum class MomentType : uint8_t { kDateTime, kDate, kTime };

// Returns the moment at which `value` begins, or nullopt if it has another type.
std::optional<DateTime> MomentOf(const Value& value, MomentType type) {
  if (type == MomentType::kTime) {
    const std::optional<CalendarValue> calendar = CalendarOf(value);
    if (!calendar || calendar->kind != CalendarKind::kTime) return std::nullopt;
    return calendar->point;
  }
  const ValueKind kind = type == MomentType::kDate ? ValueKind::kDate : ValueKind::kDateTime;
  if (value.kind != kind) return std::nullopt;
  return value.datetime();
}

Value ValueOfMoment(const DateTime& moment, MomentType type) {
  if (type == MomentType::kDateTime) return Value::FromDateTime(moment);
  if (type == MomentType::kTime) {
    return ValueFromCalendar({.kind = CalendarKind::kTime, .point = moment});
  }
  return ValueFromTerm(rdf::Term::Literal(moment.ToDateString(), rdf::kXsdDate));
}

Value DurationOfZone(int minutes) {
  return ValueFromCalendar(
      {.kind = CalendarKind::kDayTimeDuration, .seconds = minutes * kSecondsPerMinute});
}

// Returns the offset in minutes, or nullopt if `value` is not a valid time zone (err:FODT0003).
std::optional<int> ZoneOfDuration(const Value& value) {
  const std::optional<CalendarValue> duration = StrictCalendarOf(value);
  if (!duration || duration->kind != CalendarKind::kDayTimeDuration) return std::nullopt;
  const std::optional<int64_t> seconds = duration->seconds.AsInt64();
  if (!seconds || *seconds % kSecondsPerMinute != 0) return std::nullopt;
  if (*seconds < -kZoneSecondsMax || *seconds > kZoneSecondsMax) return std::nullopt;
  return static_cast<int>(*seconds / kSecondsPerMinute);
}

Value TimezoneOfTime(EvaluationEnvironment&, FunctionArguments args) {
  const std::optional<DateTime> moment = MomentOf(args[0], MomentType::kTime);
  return moment && moment->zone_minutes ? DurationOfZone(*moment->zone_minutes) : Value::Error();
}

Value JoinDateAndTime(EvaluationEnvironment&, FunctionArguments args) {
  const std::optional<DateTime> date = MomentOf(args[0], MomentType::kDate);
  std::optional<DateTime> joined = MomentOf(args[1], MomentType::kTime);
  if (!date || !joined) return Value::Error();
  if (date->zone_minutes) {
    // Two different time zones are err:FORG0008.
    if (joined->zone_minutes && joined->zone_minutes != date->zone_minutes) return Value::Error();
    joined->zone_minutes = date->zone_minutes;
  }
  joined->year = date->year;
  joined->month = date->month;
  joined->day = date->day;
  return Value::FromDateTime(*joined);
}

// SPARQL cannot write the empty sequence that removes the time zone, so the empty string stands for
// it, as in Jena.
template <MomentType kType>
Value AdjustToTimezone(EvaluationEnvironment&, FunctionArguments args) {
  std::optional<DateTime> moment = MomentOf(args[0], kType);
  if (!moment) return Value::Error();
  if (args.size() > 1 && args[1].kind == ValueKind::kString && args[1].text.empty()) {
    moment->zone_minutes.reset();
    return ValueOfMoment(*moment, kType);
  }
  const std::optional<int> zone = args.size() > 1 ? ZoneOfDuration(args[1]) : 0;
  if (!zone) return Value::Error();
  const int shift_minutes = *zone - moment->zone_minutes.value_or(*zone);
  moment = Plus(*moment, /*months=*/0, shift_minutes * kSecondsPerMinute);
  if (!moment) return Value::Error();
  moment->zone_minutes = zone;
  return ValueOfMoment(*moment, kType);
}

template <MomentType kType>
Value CurrentMoment(EvaluationEnvironment& env, FunctionArguments) {
  return ValueOfMoment(DateTime::FromWallTime(env.context().now()), kType);
}

Value ImplicitTimezone(EvaluationEnvironment&, FunctionArguments) { return DurationOfZone(0); }

}  // namespace

std::span<const FunctionRow> XpathDateFunctions() {
  using enum DurationField;
  using enum MomentType;
  static constexpr FunctionRow kRows[] = {
      {QR_FN("years-from-duration"), 1, 1, true, "F&O 8.3", FieldOfDuration<kYears>},
      {QR_FN("months-from-duration"), 1, 1, true, "F&O 8.3", FieldOfDuration<kMonths>},
      {QR_FN("days-from-duration"), 1, 1, true, "F&O 8.3", FieldOfDuration<kDays>},
      {QR_FN("hours-from-duration"), 1, 1, true, "F&O 8.3", FieldOfDuration<kHours>},
      {QR_FN("minutes-from-duration"), 1, 1, true, "F&O 8.3", FieldOfDuration<kMinutes>},
      {QR_FN("seconds-from-duration"), 1, 1, true, "F&O 8.3", FieldOfDuration<kSeconds>},
      {QR_FN("dateTime"), 2, 2, true, "F&O 9.3", JoinDateAndTime},
      // These are SPARQL's keywords, which accept every type that has the field.
      {QR_FN("year-from-dateTime"), 1, 1, true, "F&O 9.5", Year},
      {QR_FN("month-from-dateTime"), 1, 1, true, "F&O 9.5", Month},
      {QR_FN("day-from-dateTime"), 1, 1, true, "F&O 9.5", Day},
      {QR_FN("hours-from-dateTime"), 1, 1, true, "F&O 9.5", Hours},
      {QR_FN("minutes-from-dateTime"), 1, 1, true, "F&O 9.5", Minutes},
      {QR_FN("seconds-from-dateTime"), 1, 1, true, "F&O 9.5", Seconds},
      {QR_FN("timezone-from-dateTime"), 1, 1, true, "F&O 9.5", Timezone},
      {QR_FN("year-from-date"), 1, 1, true, "F&O 9.5", Year},
      {QR_FN("month-from-date"), 1, 1, true, "F&O 9.5", Month},
      {QR_FN("day-from-date"), 1, 1, true, "F&O 9.5", Day},
      {QR_FN("timezone-from-date"), 1, 1, true, "F&O 9.5", Timezone},
      {QR_FN("hours-from-time"), 1, 1, true, "F&O 9.5", Hours},
      {QR_FN("minutes-from-time"), 1, 1, true, "F&O 9.5", Minutes},
      {QR_FN("seconds-from-time"), 1, 1, true, "F&O 9.5", Seconds},
      // The remaining functions accept only the type that they name.
      {QR_FN("timezone-from-time"), 1, 1, true, "F&O 9.5", TimezoneOfTime},
      {QR_FN("adjust-dateTime-to-timezone"), 1, 2, true, "F&O 9.6", AdjustToTimezone<kDateTime>},
      {QR_FN("adjust-date-to-timezone"), 1, 2, true, "F&O 9.6", AdjustToTimezone<kDate>},
      {QR_FN("adjust-time-to-timezone"), 1, 2, true, "F&O 9.6", AdjustToTimezone<kTime>},
      {QR_FN("current-dateTime"), 0, 0, true, "F&O 15.3", Now},
      {QR_FN("current-date"), 0, 0, true, "F&O 15.4", CurrentMoment<kDate>},
      {QR_FN("current-time"), 0, 0, true, "F&O 15.5", CurrentMoment<kTime>},
      {QR_FN("implicit-timezone"), 0, 0, true, "F&O 15.6", ImplicitTimezone},
  };
  return kRows;
}

}  // namespace quadraft::sparql::functions
