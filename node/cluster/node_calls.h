// Asks other nodes from a coroutine, one or many at once, and serves the requests of members. None
// of this needs a leader or a quorum.
//
//   const auto ask = [this, request](NodeId node) { return Ask(node, request); };
//   const std::map<NodeId, Reply> replies = co_await AskEach<Reply>(tasks, nodes, ask);
//
// Use these functions on the event loop only.
#ifndef QUADRAFT_NODE_CLUSTER_NODE_CALLS_H_
#define QUADRAFT_NODE_CLUSTER_NODE_CALLS_H_

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/task.h"
#include "core/base/task_group.h"
#include "core/replica/replica_host.h"
#include "node/base/rpc.h"

namespace quadraft::node {

using NodeAnswers = std::map<NodeId, StatusOr<std::string>>;

// The errors of both are those of RpcEndpoint::Call. Neither can ask this node itself.
Task<StatusOr<std::string>> CallNode(RpcEndpoint& rpc, NodeId node, RpcMethod method,
                                     std::string request, Duration timeout);
Task<NodeAnswers> CallEach(RpcEndpoint& rpc, std::vector<NodeId> nodes, RpcMethod method,
                           std::string request, Duration timeout);

// Returns the error of `answer`, or DataLoss if it is no such message.
template <typename Parsed>
StatusOr<Parsed> ParseAnswer(NodeId node, const StatusOr<std::string>& answer) {
  QR_RETURN_IF_ERROR(answer.status());
  if (Parsed parsed; parsed.ParseFromString(*answer)) return parsed;
  return DataLoss("the answer of node ", node, " is malformed");
}

// Returns the members of the cluster and `self`, which may have left it, in ascending order.
std::vector<NodeId> MembersAndSelf(const replica::ReplicaHost& replicas, NodeId self,
                                   bool with_witnesses);

// The questions share this, because the coroutine that waits for them may be destroyed first.
template <typename Answer>
struct FanOut {
  static Task<void> Keep(std::shared_ptr<FanOut> round, NodeId node, Task<Answer> question) {
    Answer answer = co_await std::move(question);
    round->answers.emplace(node, std::move(answer));
    round->open.Finish();
  }

  std::map<NodeId, Answer> answers;
  TaskGroup open;
};

// Runs `ask` for all nodes at once, and returns when all have ended. `ask` returns a task that ends
// by itself, and must not be a coroutine of its own.
template <typename Answer>
Task<std::map<NodeId, Answer>> AskEach(TaskScope& tasks, std::vector<NodeId> nodes,
                                       std::function<Task<Answer>(NodeId)> ask) {
  const auto round = std::make_shared<FanOut<Answer>>();
  round->open.Add(nodes.size());
  for (const NodeId node : nodes) tasks.Spawn(FanOut<Answer>::Keep(round, node, ask(node)));
  co_await round->open.Wait();
  co_return std::move(round->answers);
}

// Answers another node with the result of `work`, which is either bytes or a message.
Task<void> ReplyWhenDone(Task<StatusOr<std::string>> work, RpcEndpoint::Reply reply);
template <typename Answer>
Task<void> ReplyWhenDone(Task<StatusOr<Answer>> work, RpcEndpoint::Reply reply) {
  const StatusOr<Answer> answer = co_await std::move(work);
  if (!answer.ok()) co_return reply(answer.status());
  reply(answer->SerializeAsString());
}

// Returns Unavailable unless `from` is a member. A former member has checked the user's rights
// against accounts that are out of date.
Status CheckCallerIsMember(const replica::ReplicaHost& replicas, NodeId self, NodeId from);

// Serves `method` for members only. `answer(from, request)` returns a task for ReplyWhenDone.
template <typename Request, typename Handler>
void ServeMembers(RpcEndpoint& rpc, TaskScope& tasks, const replica::ReplicaHost& replicas,
                  NodeId self, RpcMethod method, Handler answer) {
  rpc.Handle(method, [&tasks, &replicas, self, answer = std::move(answer)](
                         NodeId from, std::string_view bytes, RpcEndpoint::Reply reply) {
    Request request;
    if (!request.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())))
      return reply(InvalidArgument("the request of node ", from, " is malformed"));
    if (const Status known = CheckCallerIsMember(replicas, self, from); !known.ok())
      return reply(known);
    tasks.Spawn(ReplyWhenDone(answer(from, std::move(request)), std::move(reply)));
  });
}

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_CLUSTER_NODE_CALLS_H_
