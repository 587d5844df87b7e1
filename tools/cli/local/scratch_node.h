// An empty cluster of one node that lives and dies with a command. It opens no port, contacts no
// other host and reads no settings.
//
//   QR_ASSIGN_OR_RETURN(const auto node, ScratchNode::Start());
//   options.common = node->Client(options.common.timeout_s);
#ifndef QUADRAFT_TOOLS_CLI_LOCAL_SCRATCH_NODE_H_
#define QUADRAFT_TOOLS_CLI_LOCAL_SCRATCH_NODE_H_

#include <cstdint>
#include <memory>
#include <thread>

#include "tools/cli/common/commands.h"
#include "tools/cli/common/inner_link.h"

namespace quadraft::node {
class Node;
}  // namespace quadraft::node

namespace quadraft::cli {

class ScratchNode {
 public:
  // The node runs on threads of its own, which take no signals.
  static StatusOr<std::unique_ptr<ScratchNode>> Start();
  // The node's clients must have ended.
  ~ScratchNode();

  ClientCommon Client(uint64_t timeout_s) const {
    return {.endpoint = kInnerEndpoint, .timeout_s = timeout_s, .link = link_.get()};
  }

 private:
  ScratchNode();
  Status Open();

  std::unique_ptr<net::EpollEnv> env_;
  std::unique_ptr<Disk> disk_;
  std::unique_ptr<InnerLink> link_;
  std::unique_ptr<node::Node> node_;
  std::thread loop_;
};

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_LOCAL_SCRATCH_NODE_H_
