// A node that was started with --join and an empty folder, until a cluster has added it. The node
// cannot open its storage before it knows the number of shards, so it waits for the first Raft
// message and asks the sender.
//
//   Joining joining(env, self, rpc);
//   const ShardCount count = co_await joining.LearnShards();
//
// Meanwhile, Answer serves the HTTP requests. The node writes nothing to the disk, so it starts
// over if it is restarted while it waits.
#ifndef QUADRAFT_NODE_CLUSTER_JOINING_H_
#define QUADRAFT_NODE_CLUSTER_JOINING_H_

#include <cstdint>
#include <memory>

#include "core/base/task.h"
#include "core/env/env.h"
#include "core/http/message.h"
#include "node/base/rpc.h"
#include "node/cluster/shard_agreement.h"

namespace quadraft::node {

class Joining {
 public:
  // Receives the Raft channel until the replicas take it over. `rpc` outlives this object.
  Joining(Env& env, NodeId self, RpcEndpoint& rpc);
  Joining(const Joining&) = delete;
  Joining& operator=(const Joining&) = delete;

  // Returns the number of shards of the cluster that contacts this node. It waits without a
  // deadline, since an operator decides when the node is added. Call it once.
  Task<ShardCount> LearnShards();

  // Answers /livez with 200, and every other request with 503 and the reason.
  http::Response Answer(const http::Request& request) const;

 private:
  // Holds the coroutine that waits for the next Raft message, if there is one.
  using Waiter = absl::AnyInvocable<void(NodeId)>;

  Env& env_;
  const NodeId self_;
  RpcEndpoint& rpc_;
  const std::shared_ptr<Waiter> waiter_ = std::make_shared<Waiter>();
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_CLUSTER_JOINING_H_
