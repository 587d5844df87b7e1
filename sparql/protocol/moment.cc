#include "sparql/protocol/moment.h"

#include <algorithm>
#include <charconv>
#include <cstdint>

#include "absl/time/time.h"
#include "core/rdf/text.h"

namespace quadraft::sparql {
namespace {

// The length of "2027-01-05T10:00:00".
constexpr size_t kDateAndTimeBytes = 19;

std::optional<Timestamp> TimestampIn(std::string_view text) {
  uint64_t value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return Timestamp(value);
}

std::optional<WallTime> TimeIn(std::string text) {
  // Abseil would also accept longer years and words such as "infinite-past".
  if (text.size() <= kDateAndTimeBytes || text[4] != '-') return std::nullopt;
  // A plus sign that the client has not escaped arrives as a space.
  std::replace(text.begin() + kDateAndTimeBytes, text.end(), ' ', '+');
  absl::Time time;
  if (!absl::ParseTime("%Y-%m-%dT%H:%M:%E*S%Ez", text, &time, nullptr)) return std::nullopt;
  return WallTime{absl::ToUnixMicros(time)};
}

}  // namespace

StatusOr<Moment> DecodeMoment(std::string_view parameter, std::string_view text) {
  if (text == "now") return Moment();
  if (const auto timestamp = TimestampIn(text)) return Moment{.timestamp = timestamp};
  if (const auto time = TimeIn(std::string(text))) return Moment{.time = time};
  return InvalidArgument("the parameter ", parameter, " is ", rdf::DescribeText(text),
                         ", expected a timestamp such as 1041, a time with its zone such as "
                         "2027-01-05T10:00:00Z, or now");
}

StatusOr<Timestamp> DecodeTimestamp(std::string_view parameter, std::string_view text) {
  if (const auto timestamp = TimestampIn(text)) return *timestamp;
  return InvalidArgument("the parameter ", parameter, " is ", rdf::DescribeText(text),
                         ", expected the number in the header Quadraft-Timestamp of an answer");
}

std::string FormatMomentTime(WallTime time) {
  return absl::FormatTime("%E4Y-%m-%dT%H:%M:%E6SZ", absl::FromUnixMicros(time.unix_us),
                          absl::UTCTimeZone());
}

}  // namespace quadraft::sparql
