// The interface of a directory in which nodes find each other.
#ifndef QUADRAFT_TOOLS_CLI_DISCOVERY_SOURCE_H_
#define QUADRAFT_TOOLS_CLI_DISCOVERY_SOURCE_H_

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "core/base/ids.h"
#include "core/base/status.h"
#include "core/base/task.h"
#include "core/env/time.h"
#include "core/http/message.h"

namespace quadraft::cli {

// One look returns at most this many addresses. A node needs only some, because the members of a
// cluster tell it about the rest.
inline constexpr size_t kDiscoveredMax = 4096;

// What a node publishes about itself.
struct DiscoverySelf {
  NodeId node;
  // Other nodes reach it at this HOST:PORT.
  std::string peer_address;
  std::string cluster = {};
  // Clients reach it at this HOST:PORT, which begins with "tls://" if they need TLS. The host is
  // never a wildcard.
  std::string http_address = {};
  // This returns what /readyz answers.
  std::function<http::Response()> readiness = nullptr;
};

// The settings that say where the directories are. Each one may be empty.
struct DiscoveryServers {
  std::string consul_address, consul_token_file, ec2_endpoint;
};

class DiscoverySource {
 public:
  using Found = StatusOr<std::vector<std::string>>;

  virtual ~DiscoverySource() = default;

  // Returns the peer addresses that the directory has now. They may include the node's own.
  virtual Task<Found> Find() = 0;
  // Returns the time between two looks. A node is `eager` shortly after its start.
  virtual Duration Pause(bool eager) const { return seconds(eager ? 1 : 10); }

  // Makes the node known, or keeps it known. It is called every few seconds.
  virtual Task<Status> Announce() { co_return OkStatus(); }
  // Takes the node out of the directory when it stops.
  virtual Task<Status> Withdraw() { co_return OkStatus(); }
};

using MadeSource = StatusOr<std::unique_ptr<DiscoverySource>>;

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_DISCOVERY_SOURCE_H_
