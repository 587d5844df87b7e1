// The source `consul:SERVICE`. The node registers itself with the Consul agent under that name, and
// keeps a TTL check in the state of its /readyz. It finds all instances of the service that belong
// to its cluster, whatever their health is, because founders are not ready until they have met.
#ifndef QUADRAFT_TOOLS_CLI_DISCOVERY_CONSUL_H_
#define QUADRAFT_TOOLS_CLI_DISCOVERY_CONSUL_H_

#include <string_view>

#include "core/env/env.h"
#include "net/http/percent.h"
#include "tools/cli/discovery/source.h"

namespace quadraft::cli {

// Returns the URL of the agent, from `setting` or else from the variables that Consul's own client
// reads.
StatusOr<http::Url> ConsulUrl(const std::string& setting);

// Returns InvalidArgument if the name, the agent's address or the token cannot be used.
Status CheckConsulSource(std::string_view service, const DiscoveryServers& servers);
MadeSource MakeConsulSource(Env& env, std::string_view service, const DiscoverySelf& self,
                            const DiscoveryServers& servers);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_DISCOVERY_CONSUL_H_
