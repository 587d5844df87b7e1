// Lets the client commands reach a node of their own process, without a port, TLS or a proxy.
//
//   InnerLink link(node_env, /*disk=*/nullptr);
//   node::Node node(link.node_env(), options);
//   ...
//   const auto client_env = link.ClientEnv(env);   // Each of its connections leads to the node.
#ifndef QUADRAFT_TOOLS_CLI_COMMON_INNER_LINK_H_
#define QUADRAFT_TOOLS_CLI_COMMON_INNER_LINK_H_

#include <memory>

#include "core/env/env.h"
#include "net/http/server.h"

namespace quadraft::net {
class EpollEnv;
}  // namespace quadraft::net

namespace quadraft::cli {

// Messages name the node by this endpoint. It is never resolved.
inline constexpr const char* kInnerEndpoint = "http://this-process.invalid:1";

class InnerLink {
 public:
  // `env` is that of the node. If `disk` is not null, the node uses it in place of the disk of
  // `env`. Both outlive the link, which outlives the node.
  InnerLink(net::EpollEnv& env, Disk* disk);
  ~InnerLink();

  Env& node_env();
  // Lets the node open its port, where `interim` answers all requests until Admit. Call it before
  // the node starts.
  Status OpenPort(http::HttpServer::Handler interim);
  // Hands all later connections of the port to the node. Call it on the node's loop.
  void Admit();

  // `env` may be that of the node, or run on another thread. It outlives the result.
  std::unique_ptr<Env> ClientEnv(net::EpollEnv& env);

 private:
  class ForwardingEnv;
  class ServerSide;
  class ClientSide;

  const std::unique_ptr<ServerSide> node_side_, interim_side_;
  http::HttpServer interim_;
};

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_COMMON_INNER_LINK_H_
