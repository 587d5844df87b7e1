// The source `ec2:TAG=VALUE:PORT`. It finds the private addresses of the running instances that
// have the tag. The credentials come from the variables and files that AWS's own tools read, and
// never from the instance metadata service.
#ifndef QUADRAFT_TOOLS_CLI_DISCOVERY_EC2_H_
#define QUADRAFT_TOOLS_CLI_DISCOVERY_EC2_H_

#include <string_view>

#include "core/env/env.h"
#include "tools/cli/discovery/source.h"

namespace quadraft::cli {

// Returns InvalidArgument if `filter` is not TAG=VALUE:PORT, or if the endpoint cannot be used.
Status CheckEc2Source(std::string_view filter, const DiscoveryServers& servers);
MadeSource MakeEc2Source(Env& env, std::string_view filter, const DiscoverySelf& self,
                         const DiscoveryServers& servers);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_DISCOVERY_EC2_H_
