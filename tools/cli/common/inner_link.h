// Lets the client commands reach a node of their own process, without a port, TLS or a proxy.
//
//   InnerLink link(node_env, /*disk=*/nullptr, InnerLink::Outsiders::kNone);
//   node::Node node(link.node_env(), options);
//   ...
//   const auto client_env = link.ClientEnv(env);   // Each of its connections leads to the node.
#ifndef QUADRAFT_TOOLS_CLI_COMMON_INNER_LINK_H_
#define QUADRAFT_TOOLS_CLI_COMMON_INNER_LINK_H_

#include <cstddef>
#include <cstdint>
#include <memory>

#include "core/env/env.h"

namespace quadraft::net {
class EpollEnv;
}  // namespace quadraft::net

namespace quadraft::cli {

// Messages name the node by this endpoint. It is never resolved.
inline constexpr const char* kInnerEndpoint = "http://this-process.invalid:1";

class InnerLink {
 public:
  // Further connections are closed while outsiders are held back.
  static constexpr size_t kHeldStreamsMax = 1024;

  enum class Outsiders : uint8_t {
    // The node opens no port.
    kNone,
    // The node opens its port, but the connections to it wait for Admit.
    kHeldBack,
  };

  // `env` is that of the node. If `disk` is not null, the node uses it in place of the disk of
  // `env`. Both outlive the link, which outlives the node.
  InnerLink(net::EpollEnv& env, Disk* disk, Outsiders outsiders);
  ~InnerLink();

  Env& node_env();
  // Hands the waiting connections and all later ones to the node. Call it on the node's loop.
  void Admit();

  // `env` may be that of the node, or run on another thread. It outlives the result.
  std::unique_ptr<Env> ClientEnv(net::EpollEnv& env);

 private:
  class ForwardingEnv;
  class NodeSide;
  class ClientSide;

  const std::unique_ptr<NodeSide> node_side_;
};

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_COMMON_INNER_LINK_H_
