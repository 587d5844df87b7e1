// Sends an update to the leader of its shard, and receives those that other nodes send. The sender
// signs the update's principal (node/auth/request_signer.h), and the receiver checks the signature.
#ifndef QUADRAFT_NODE_UPDATE_UPDATE_FORWARDING_H_
#define QUADRAFT_NODE_UPDATE_UPDATE_FORWARDING_H_

#include <functional>
#include <string_view>

#include "core/base/task.h"
#include "core/env/env.h"
#include "core/proto/rpc.pb.h"
#include "node/base/rpc.h"
#include "node/query/query_resources.h"
#include "node/shard/leader_call.h"
#include "node/update/update_attempt.h"

namespace quadraft::node {

class UpdateForwarding {
 public:
  // Does an update that another node has sent. Its route is kSystemShard or kOneShard.
  using Serve = std::function<Task<StatusOr<proto::MutationResponse>>(PendingUpdate& update)>;

  // `sessions_known` is SessionOptions::known. Without it, the node acts as an older program.
  UpdateForwarding(Env& env, Shards& shards, RpcEndpoint& rpc, TaskScope& tasks,
                   const QueryResources& resources, bool sessions_known, Serve serve);

  // Returns what `leader` answers. DeadlineExceeded means that the outcome is unknown.
  Task<StatusOr<proto::MutationResponse>> Forward(const PendingUpdate& update, const Shard& shard,
                                                  NodeId leader);

 private:
  void Receive(RpcMethod method, std::string_view bytes, RpcEndpoint::Reply reply);
  Task<void> Answer(proto::MutationRequest request, PendingUpdate update, RpcEndpoint::Reply reply);

  Env& env_;
  Shards& shards_;
  TaskScope& tasks_;
  const QueryResources& resources_;
  const Serve serve_;
  LeaderCalls calls_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_UPDATE_UPDATE_FORWARDING_H_
