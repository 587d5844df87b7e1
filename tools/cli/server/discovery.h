// Finds the other nodes of a cluster when nobody has written down where they are: the setting
// `discover`.
//
//   dns:NAME:PORT        every address that the name has now (a headless service of Kubernetes)
//   srv:NAME             every host and port of the SRV records (_quadraft._tcp.example.org)
//   exec:PROGRAM ARGS    every HOST:PORT that the program prints, a line each (etcd, Consul,
//                        clouds: docs/discovery/)
//
// Whoever is found is told which node this is and where it is reached, and answers; numbers are in
// no directory. A node that comes back at another address is so found again. Who may belong to the
// cluster is not decided here.
#ifndef QUADRAFT_TOOLS_CLI_SERVER_DISCOVERY_H_
#define QUADRAFT_TOOLS_CLI_SERVER_DISCOVERY_H_

#include <memory>
#include <set>
#include <string>
#include <vector>

#include "core/base/task.h"
#include "net/env/epoll_env.h"

namespace quadraft::cli {

// OK, or InvalidArgument: none of the forms above.
Status CheckDiscovery(const std::vector<std::string>& sources);
// Waits for name servers and programs: for an Offload worker. `self`: this node's number and
// address, for programs.
StatusOr<std::vector<std::string>> LookUp(const std::string& source, NodeId node,
                                          const std::string& address);

class Discovery {
 public:
  Discovery(net::EpollEnv& env, std::vector<std::string> sources, NodeId node, std::string address)
      : env_(env), sources_(std::move(sources)), node_(node), address_(std::move(address)) {}

  // Looks and greets, often at first and then now and then, as long as the process runs.
  Task<void> Run();

 private:
  Task<void> LookOnce();

  net::EpollEnv& env_;
  const std::vector<std::string> sources_;
  const NodeId node_;
  const std::string address_;  // Where the others reach this node.
  std::set<std::string> found_;
  std::string said_;  // The last error in the log.
};

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_SERVER_DISCOVERY_H_
