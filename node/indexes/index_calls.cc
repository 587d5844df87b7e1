#include "node/indexes/index_calls.h"

#include <string>
#include <utility>
#include <vector>

#include "core/base/task_group.h"

namespace quadraft::node {

struct IndexCalls::Survey {
  proto::IndexesRequest request;
  Duration timeout{0};
  std::function<bool()> wanted;
  IndexReplies replies;
  TaskGroup open;
};

IndexCalls::IndexCalls(const IndexParts& parts, Handler handler)
    : parts_(parts), handler_(std::move(handler)) {
  parts.rpc.Handle(RpcMethod::kIndexes,
                   [this](NodeId from, std::string_view bytes, RpcEndpoint::Reply reply) {
                     Receive(from, bytes, std::move(reply));
                   });
}

void IndexCalls::Receive(NodeId from, std::string_view bytes, RpcEndpoint::Reply reply) {
  proto::IndexesRequest request;
  if (!request.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())))
    return reply(InvalidArgument("the request of node ", from, " about indexes is malformed"));
  // A former member has checked the user's rights against accounts that are out of date.
  if (!parts_.replicas.raft(kSystemGroup).configuration().IsMember(from))
    return reply(Unavailable("node ", parts_.self, " does not know node ", from, " as a member"));
  parts_.tasks.Spawn(Answer(std::move(request), std::move(reply)));
}

Task<void> IndexCalls::Answer(proto::IndexesRequest request, RpcEndpoint::Reply reply) {
  const IndexReply answer = co_await handler_(std::move(request));
  if (!answer.ok()) co_return reply(answer.status());
  reply(answer->SerializeAsString());
}

Task<IndexReply> IndexCalls::Ask(NodeId node, proto::IndexesRequest request, Duration timeout) {
  if (node == parts_.self) co_return co_await handler_(std::move(request));
  auto call = [&](Callback<StatusOr<std::string>>::Done done) {
    parts_.rpc.Call(node, RpcMethod::kIndexes, request.SerializeAsString(), timeout,
                    std::move(done));
  };
  const StatusOr<std::string> bytes = co_await Callback<StatusOr<std::string>>(call);
  if (absl::IsDeadlineExceeded(bytes.status())) co_return Unavailable("it does not answer");
  if (absl::IsUnimplemented(bytes.status())) co_return Unavailable("it is still starting");
  QR_CO_RETURN_IF_ERROR(bytes.status());
  proto::IndexesReply reply;
  if (!reply.ParseFromString(*bytes)) co_return DataLoss("its answer is malformed");
  co_return reply;
}

// The other node holds back an answer that says "running" for a while, so this loop needs no pause.
Task<void> IndexCalls::AskUntilDone(std::shared_ptr<Survey> survey, NodeId node) {
  proto::IndexesRequest request = survey->request;
  IndexReply reply = co_await Ask(node, request, survey->timeout);
  while (reply.ok() && reply->verification().running() && survey->wanted && survey->wanted()) {
    request.set_job(reply->verification().job());
    reply = co_await Ask(node, request, survey->timeout);
  }
  survey->replies[node] = std::move(reply);
  survey->open.Finish();
}

Task<IndexReplies> IndexCalls::AskAll(proto::IndexesRequest request, Duration timeout,
                                      std::function<bool()> wanted) {
  const raft::Configuration& members = parts_.replicas.raft(kSystemGroup).configuration();
  raft::NodeSet all = members.Members();
  all.Insert(parts_.self);
  std::vector<NodeId> nodes = all.nodes();
  std::erase_if(nodes, [&members](NodeId node) { return members.IsWitness(node); });
  const auto survey = std::make_shared<Survey>();
  survey->request = std::move(request);
  survey->timeout = timeout;
  survey->wanted = std::move(wanted);
  survey->open.Add(nodes.size());
  for (const NodeId node : nodes) parts_.tasks.Spawn(AskUntilDone(survey, node));
  co_await survey->open.Wait();
  co_return std::move(survey->replies);
}

}  // namespace quadraft::node
