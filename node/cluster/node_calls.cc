#include "node/cluster/node_calls.h"

#include "node/shard/shards.h"

namespace quadraft::node {

Task<StatusOr<std::string>> CallNode(RpcEndpoint& rpc, NodeId node, RpcMethod method,
                                     std::string request, Duration timeout) {
  const auto call = [&](Callback<StatusOr<std::string>>::Done done) {
    rpc.Call(node, method, std::move(request), timeout, std::move(done));
  };
  co_return co_await Callback<StatusOr<std::string>>(call);
}

Task<NodeAnswers> CallEach(RpcEndpoint& rpc, std::vector<NodeId> nodes, RpcMethod method,
                           std::string request, Duration timeout) {
  const auto round = std::make_shared<FanOut<StatusOr<std::string>>>();
  round->open.Add(nodes.size());
  for (const NodeId node : nodes) {
    rpc.Call(node, method, request, timeout, [round, node](StatusOr<std::string> answer) {
      round->answers.emplace(node, std::move(answer));
      round->open.Finish();
    });
  }
  co_await round->open.Wait();
  co_return std::move(round->answers);
}

std::vector<NodeId> MembersAndSelf(const replica::ReplicaHost& replicas, NodeId self,
                                   bool with_witnesses) {
  const raft::Configuration& members = replicas.raft(kSystemGroup).configuration();
  raft::NodeSet all = members.Members();
  all.Insert(self);
  std::vector<NodeId> nodes = all.nodes();
  std::erase_if(nodes, [&](NodeId node) { return !with_witnesses && members.IsWitness(node); });
  return nodes;
}

Task<void> ReplyWhenDone(Task<StatusOr<std::string>> work, RpcEndpoint::Reply reply) {
  reply(co_await std::move(work));
}

Status CheckCallerIsMember(const replica::ReplicaHost& replicas, NodeId self, NodeId from) {
  if (replicas.raft(kSystemGroup).configuration().IsMember(from)) return OkStatus();
  return Unavailable("node ", self, " does not know node ", from, " as a member");
}

}  // namespace quadraft::node
