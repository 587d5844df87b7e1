// The source `mdns` or `mdns:INTERFACE`. The node answers multicast DNS over IPv4 on its local
// links, and asks there for the other nodes. It shares the port with a daemon such as Avahi.
#ifndef QUADRAFT_TOOLS_CLI_DISCOVERY_MDNS_H_
#define QUADRAFT_TOOLS_CLI_DISCOVERY_MDNS_H_

#include <string_view>

#include "net/env/epoll_env.h"
#include "tools/cli/discovery/source.h"

namespace quadraft::cli {

// An empty `interface` stands for all that have multicast and an IPv4 address, except the loopback.
Status CheckMdnsSource(std::string_view interface);
MadeSource MakeMdnsSource(net::EpollEnv& env, std::string_view interface,
                          const DiscoverySelf& self);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_DISCOVERY_MDNS_H_
