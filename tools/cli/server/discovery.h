// Finds the other nodes of a cluster when nobody has written down where they are. The setting
// `discover` names the sources (docs/discovery.md), which are in tools/cli/discovery.
//
// This node sends its number and address to each node that it finds, and that node answers with its
// own. The cluster thus finds a node that returns at another address. Discovery does not decide
// which nodes are members.
#ifndef QUADRAFT_TOOLS_CLI_SERVER_DISCOVERY_H_
#define QUADRAFT_TOOLS_CLI_SERVER_DISCOVERY_H_

#include <memory>
#include <set>
#include <string>
#include <vector>

#include "core/base/task.h"
#include "net/env/epoll_env.h"
#include "tools/cli/discovery/source.h"

namespace quadraft::cli {

// Returns InvalidArgument if a source has none of the known forms, or cannot be used.
Status CheckDiscovery(const std::vector<std::string>& sources,
                      const DiscoveryServers& servers = {});
// Looks once in a source of the form dns:, srv: or exec:. It blocks, so it is for an Offload
// worker.
StatusOr<std::vector<std::string>> LookUp(const std::string& source, NodeId node,
                                          const std::string& address);

class Discovery {
 public:
  Discovery(net::EpollEnv& env, std::vector<std::string> sources, DiscoverySelf self,
            DiscoveryServers servers);
  // This is for sources that publish nothing but the node's number and address.
  Discovery(net::EpollEnv& env, std::vector<std::string> sources, NodeId node, std::string address);

  // Starts to look and to announce, which goes on until Stop() or until this object is destroyed.
  // It looks often at first, and then now and then.
  Task<void> Run();
  // Takes the node out of all directories, or gives up after a few seconds.
  Task<void> Stop();

 private:
  struct Running {
    std::string name;
    std::unique_ptr<DiscoverySource> source;
  };

  Task<void> KeepLooking(const Running& running);
  Task<void> KeepAnnouncing(const Running& running);
  // Logs a failure unless it is `*last`, and sets `*last`.
  void Report(const Running& running, const Status& status, std::string* last);

  net::EpollEnv& env_;
  const std::vector<std::string> names_;
  DiscoverySelf self_;
  const DiscoveryServers servers_;
  std::vector<Running> running_;
  TaskScope tasks_;
};

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_SERVER_DISCOVERY_H_
