// quadraft node list, decommission and recommission.
#ifndef QUADRAFT_TOOLS_CLI_ADMIN_NODES_H_
#define QUADRAFT_TOOLS_CLI_ADMIN_NODES_H_

#include <cstdint>
#include <string>
#include <vector>

#include "tools/cli/admin/placement_client.h"

namespace quadraft::cli {

// Runs one of the three verbs, and returns the exit code.
int RunNodePlacement(std::vector<std::string> endpoints, const UpkeepOptions& options);

// Waits, with progress on standard error, until none of `nodes` is a member.
Task<Status> AwaitDecommission(PlacementClient& client, std::vector<uint64_t> nodes,
                               const WaitOptions& wait);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_ADMIN_NODES_H_
