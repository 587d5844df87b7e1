// Sends requests to the leader of a shard from another node. A dead leader cannot report its death,
// so a call also ends when its receiver no longer leads and has not answered within the further
// timeout `grace`. That time is not granted to a receiver whose connection has ended.
//
//   LeaderCalls calls(env, rpc, tasks);
//   StatusOr<std::string> answer =
//       co_await calls.Call(shard, leader, RpcMethod::kMutate, bytes, timeout, grace);
#ifndef QUADRAFT_NODE_SHARD_LEADER_CALL_H_
#define QUADRAFT_NODE_SHARD_LEADER_CALL_H_

#include <memory>
#include <string>
#include <vector>

#include "core/base/task.h"
#include "core/env/env.h"
#include "node/base/rpc.h"
#include "node/shard/shard.h"

namespace quadraft::node {

class LeaderCalls {
 public:
  LeaderCalls(Env& env, RpcEndpoint& rpc, TaskScope& tasks) : env_(env), rpc_(rpc), tasks_(tasks) {}

  // The leader of a shard that is split or merged has not failed, and will say that it did nothing.
  // A caller that cannot repeat its request waits for that.
  enum class IfRetired : uint8_t { kEnd, kAwaitAnswer };

  // The errors are those of RpcEndpoint::Call. DeadlineExceeded means that the outcome is unknown.
  Task<StatusOr<std::string>> Call(const Shard& shard, NodeId leader, RpcMethod method,
                                   std::string bytes, Duration timeout, Duration grace,
                                   IfRetired if_retired = IfRetired::kEnd);

 private:
  // The callback is null once the call is answered.
  using Once = std::shared_ptr<absl::AnyInvocable<void(StatusOr<std::string>)>>;
  struct WatchedCall {
    const Shard* shard;
    NodeId leader;
    Duration grace;
    Once once;
    IfRetired if_retired;
    std::shared_ptr<const void> pin;
    int polls = 0;
    // Another node led, or none, at the last poll before the shard was retired.
    bool deposed = false;
  };
  static constexpr int kPollsPerLookup = 5;
  // Polls the leaders of all open calls with one timer, for as long as there are any.
  Task<void> Watch();
  // Ends the call if its receiver has lost the lead for too long.
  void Poll(WatchedCall& call);

  Env& env_;
  RpcEndpoint& rpc_;
  TaskScope& tasks_;
  std::vector<WatchedCall> watched_;
  bool watching_ = false;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_SHARD_LEADER_CALL_H_
