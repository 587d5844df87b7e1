// Sends requests to the leader of a shard from another node. A dead leader cannot report its death,
// so a call also ends when its receiver no longer leads and has not answered within the further
// timeout `patience`.
//
//   LeaderCalls calls(env, rpc, tasks);
//   StatusOr<std::string> answer =
//       co_await calls.Call(shard, leader, RpcMethod::kMutate, bytes, timeout, patience);
#ifndef QUADRAFT_NODE_SHARD_LEADER_CALL_H_
#define QUADRAFT_NODE_SHARD_LEADER_CALL_H_

#include <memory>
#include <string>

#include "core/base/task.h"
#include "core/env/env.h"
#include "node/base/rpc.h"
#include "node/shard/shard.h"

namespace quadraft::node {

class LeaderCalls {
 public:
  LeaderCalls(Env& env, RpcEndpoint& rpc, TaskScope& tasks) : env_(env), rpc_(rpc), tasks_(tasks) {}

  // The errors are those of RpcEndpoint::Call. DeadlineExceeded means that the outcome is unknown.
  Task<StatusOr<std::string>> Call(const Shard& shard, NodeId leader, RpcMethod method,
                                   std::string bytes, Duration timeout, Duration patience);

 private:
  // The callback is null once the call is answered.
  using Once = std::shared_ptr<absl::AnyInvocable<void(StatusOr<std::string>)>>;
  Task<void> Watch(const Shard& shard, NodeId leader, Duration patience, Once once);

  Env& env_;
  RpcEndpoint& rpc_;
  TaskScope& tasks_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_SHARD_LEADER_CALL_H_
