// The paths with which operators grow a cluster and steer where its shards lie. Any node serves
// them, by asking the leader of the system group.
#ifndef QUADRAFT_NODE_HTTP_PLACEMENT_HANDLER_H_
#define QUADRAFT_NODE_HTTP_PLACEMENT_HANDLER_H_

#include <string>

#include "core/base/task.h"
#include "core/env/env.h"
#include "net/http/server.h"
#include "node/placement/controller.h"

namespace quadraft::node {

class PlacementHandler {
 public:
  struct Parts {
    Env& env;
    TaskScope& tasks;
    PlacementController& placement;
    // How long a request waits for a leader.
    Duration leader_timeout;
  };
  explicit PlacementHandler(Parts parts) : parts_(parts) {}

  // Serves /cluster/grow, /partitioner/change, /nodes and /balance, and the paths below them and
  // below /shards.
  void Command(http::Request request, http::ResponseWriter writer);

 private:
  Task<void> Run(proto::PlacementCommand command, std::string accept, http::ResponseWriter writer);

  const Parts parts_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HTTP_PLACEMENT_HANDLER_H_
