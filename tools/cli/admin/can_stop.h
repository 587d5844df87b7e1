// quadraft node can-stop: asks GET /stopz whether a node can stop without stopping a shard.
#ifndef QUADRAFT_TOOLS_CLI_ADMIN_CAN_STOP_H_
#define QUADRAFT_TOOLS_CLI_ADMIN_CAN_STOP_H_

#include <string>
#include <vector>

#include "tools/cli/common/commands.h"

namespace quadraft::cli {

// Returns 0 if the node can stop, 1 if it cannot or no endpoint can tell, and 2 for wrong usage.
int RunCanStop(std::vector<std::string> endpoints, const UpkeepOptions& options);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_ADMIN_CAN_STOP_H_
