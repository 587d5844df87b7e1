// The two ways in which a client names a moment of the dataset's history: a timestamp, such as the
// `log_index` of an update, or a time in the form of RFC 3339.
//
//   DecodeMoment("at", "1041")                   -> {.timestamp = 1041}
//   DecodeMoment("at", "2027-01-05T10:00:00Z")   -> {.time = ...}
#ifndef QUADRAFT_SPARQL_PROTOCOL_MOMENT_H_
#define QUADRAFT_SPARQL_PROTOCOL_MOMENT_H_

#include <optional>
#include <string>
#include <string_view>

#include "core/base/ids.h"
#include "core/base/status.h"
#include "core/env/time.h"

namespace quadraft::sparql {

// At most one member is set, and neither for "now".
struct Moment {
  std::optional<Timestamp> timestamp;
  std::optional<WallTime> time;
};

// Both return InvalidArgument, with the name of the parameter, for any other text.
StatusOr<Moment> DecodeMoment(std::string_view parameter, std::string_view text);
StatusOr<Timestamp> DecodeTimestamp(std::string_view parameter, std::string_view text);

// Returns the time in UTC with microseconds, which DecodeMoment reads back exactly.
std::string FormatMomentTime(WallTime time);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_PROTOCOL_MOMENT_H_
