// Refuses a large load or restore beforehand if the disks cannot hold it. The size of a quad varies
// with the data, so this refuses only what would not fit even in the most compact form.
#ifndef QUADRAFT_TOOLS_CLI_DATA_DISK_FORECAST_H_
#define QUADRAFT_TOOLS_CLI_DATA_DISK_FORECAST_H_

#include <cstdint>
#include <string>
#include <vector>

#include "core/base/task.h"
#include "core/env/env.h"

namespace quadraft::cli {

// Both return FailedPrecondition, a warning for the user, or an empty text if the room is ample.
StatusOr<std::string> ForecastDisk(uint64_t quads, uint64_t free_bytes);
// The cluster may have some of the quads already. One that does not answer counts as ample.
Task<StatusOr<std::string>> ForecastClusterDisks(Env& env, std::vector<std::string> endpoints,
                                                 uint64_t quads);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_DATA_DISK_FORECAST_H_
