// Refuses a large load, restore, backup or export beforehand if the disks cannot hold it. The size
// of a quad varies with the data, so this refuses only what would not fit in the most compact form.
#ifndef QUADRAFT_TOOLS_CLI_DATA_DISK_FORECAST_H_
#define QUADRAFT_TOOLS_CLI_DATA_DISK_FORECAST_H_

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/task.h"
#include "core/env/env.h"

namespace quadraft::cli {

// The bytes that a quad takes in compact data and at most in usual data (docs/operate/sizing.md).
struct QuadBytes {
  uint64_t compact, ample;
};
inline constexpr QuadBytes kStoredQuadBytes{6, 64}, kBackedUpQuadBytes{1, 24},
    kExportedQuadBytes{16, 200};

// Both return FailedPrecondition, a warning for the user, or an empty text if the room is ample.
StatusOr<std::string> ForecastDisk(uint64_t quads, uint64_t free_bytes, QuadBytes each);
// The cluster may have some of the quads already. One that does not answer counts as ample.
Task<StatusOr<std::string>> ForecastClusterDisks(Env& env, std::vector<std::string> endpoints,
                                                 uint64_t quads);

// Returns the refusal of a forecast, or prints its warning.
Status HeedForecast(std::string_view command, const StatusOr<std::string>& forecast);
// Does that for the file system of `path`. One that cannot be asked counts as ample.
Status CheckRoomAt(std::string_view command, const std::string& path, uint64_t quads,
                   QuadBytes each);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_DATA_DISK_FORECAST_H_
