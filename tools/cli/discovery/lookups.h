// The look-ups that wait for name servers and programs. They run on an Offload worker.
#ifndef QUADRAFT_TOOLS_CLI_DISCOVERY_LOOKUPS_H_
#define QUADRAFT_TOOLS_CLI_DISCOVERY_LOOKUPS_H_

#include <string>
#include <string_view>
#include <vector>

#include "tools/cli/discovery/source.h"

namespace quadraft::cli {

// Returns every address that the name has now, each with the port.
StatusOr<std::vector<std::string>> LookUpAddresses(std::string_view name_and_port);
// Returns the hosts and ports of the SRV records.
StatusOr<std::vector<std::string>> LookUpServices(const std::string& name);
// Returns the lines that a shell command prints. It gets the node's number and address.
StatusOr<std::vector<std::string>> LookUpByProgram(const std::string& command, NodeId node,
                                                   const std::string& address);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_DISCOVERY_LOOKUPS_H_
