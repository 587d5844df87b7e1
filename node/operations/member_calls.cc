#include "node/operations/member_calls.h"

#include <array>
#include <charconv>
#include <cmath>
#include <utility>

#include "node/base/json.h"

namespace quadraft::node {
namespace {

// Returns true for the requests that show what users have written, or that change something.
bool NeedsSignature(MemberCalls::Request::Kind kind) {
  using Request = MemberCalls::Request;
  return kind == Request::RUNNING_QUERIES || kind == Request::SLOW_QUERIES ||
         kind == Request::CANCEL_QUERY || kind == Request::DRAIN || kind == Request::UNDRAIN ||
         kind == Request::LOG || kind == Request::CANCEL_MEMBER_CHANGE;
}

std::string SignedTextOfCall(NodeId to, MemberCalls::Request request) {
  request.clear_signature();
  return StrCat("operations of node ", to, "\n", request.SerializeAsString());
}

}  // namespace

MemberCalls::MemberCalls(const OperationsContext& context) : context_(context) {
  context.rpc.Handle(RpcMethod::kOperations,
                     [this](NodeId from, std::string_view bytes, RpcEndpoint::Reply reply) {
                       Receive(from, bytes, std::move(reply));
                     });
}

MemberCalls::Request MemberCalls::RequestOf(Request::Kind kind) {
  Request request;
  request.set_kind(kind);
  return request;
}

proto::OperationsReply MemberCalls::ReplyWith(std::string text) {
  proto::OperationsReply reply;
  reply.set_text(std::move(text));
  return reply;
}

void MemberCalls::Serve(Request::Kind kind, std::function<Reply(const Request&)> handler) {
  at_once_[kind] = std::move(handler);
}

void MemberCalls::ServeLater(Request::Kind kind, std::function<Task<Reply>(Request)> handler) {
  later_[kind] = std::move(handler);
}

void MemberCalls::Receive(NodeId from, std::string_view bytes, RpcEndpoint::Reply reply) {
  Request request;
  if (!request.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())))
    return reply(InvalidArgument("the request of node ", from, " is malformed"));
  // A former member has checked the operator's rights against accounts that are out of date.
  if (!context_.system().configuration().IsMember(from))
    return reply(Unavailable("node ", context_.id, " does not know node ", from, " as a member"));
  if (NeedsSignature(request.kind()) &&
      !context_.signatures.check(SignedTextOfCall(context_.id, request), request.signature())) {
    return reply(Unavailable("node ", context_.id, " cannot verify the request of node ", from,
                             "; retry, or ask it directly"));
  }
  context_.tasks.Spawn(AnswerMember(std::move(request), std::move(reply)));
}

Task<void> MemberCalls::AnswerMember(Request request, RpcEndpoint::Reply reply) {
  const Reply answer = co_await Answer(std::move(request));
  if (!answer.ok()) co_return reply(answer.status());
  reply(answer->SerializeAsString());
}

Task<MemberCalls::Reply> MemberCalls::Answer(Request request) {
  if (const auto handler = at_once_.find(request.kind()); handler != at_once_.end())
    co_return handler->second(request);
  const auto handler = later_.find(request.kind());
  if (handler == later_.end()) co_return Unimplemented("the request is not known");
  co_return co_await handler->second(std::move(request));
}

Task<MemberCalls::Reply> MemberCalls::Ask(NodeId node, Request request, Duration timeout) {
  if (node == context_.id) co_return co_await Answer(std::move(request));
  if (!context_.system().configuration().IsMember(node))
    co_return NotFound("node ", node, " is not a member: `quadraft member list` shows them");
  if (NeedsSignature(request.kind())) {
    std::string text = SignedTextOfCall(node, request);
    QR_CO_ASSIGN_OR_RETURN(
        *request.mutable_signature(),
        co_await context_.signatures.sign(std::move(text), context_.Now() + timeout));
  }
  auto call = [&](Callback<StatusOr<std::string>>::Done done) {
    context_.rpc.Call(node, RpcMethod::kOperations, request.SerializeAsString(), timeout,
                      std::move(done));
  };
  const StatusOr<std::string> bytes = co_await Callback<StatusOr<std::string>>(std::move(call));
  if (absl::IsDeadlineExceeded(bytes.status()))
    co_return DeadlineExceeded("node ", node, " does not answer");
  if (absl::IsUnimplemented(bytes.status()))
    co_return Unimplemented("node ", node, " runs an older program, or has not joined yet");
  QR_CO_RETURN_IF_ERROR(bytes.status());
  proto::OperationsReply reply;
  if (!reply.ParseFromString(*bytes))
    co_return DataLoss("the answer of node ", node, " is malformed");
  co_return reply;
}

Task<void> MemberCalls::AskFor(std::shared_ptr<Survey> survey, NodeId node, Request request,
                               Duration timeout) {
  Reply reply = co_await Ask(node, std::move(request), timeout);
  survey->replies[node] = std::move(reply);
  survey->open.Finish();
}

Task<StatusOr<MemberCalls::Replies>> MemberCalls::AskAll(Request request, Duration timeout) {
  if (surveys_ == kSurveysMax) {
    co_return ResourceExhausted("this node is asking all members for ", kSurveysMax,
                                " requests already; retry later");
  }
  const raft::Configuration& members = context_.system().configuration();
  raft::NodeSet all = members.Members();
  all.Insert(context_.id);
  std::vector<NodeId> nodes = all.nodes();
  if (NeedsSignature(request.kind()))
    std::erase_if(nodes, [&members](NodeId node) { return members.IsWitness(node); });
  ++surveys_;
  const auto survey = std::make_shared<Survey>();
  survey->open.Add(nodes.size());
  for (const NodeId node : nodes) context_.tasks.Spawn(AskFor(survey, node, request, timeout));
  co_await survey->open.Wait();
  --surveys_;
  co_return std::move(survey->replies);
}

std::string UnknownNodesJson(const MemberCalls::Replies& replies) {
  std::vector<std::string> rows;
  for (const auto& [node, reply] : replies) {
    if (reply.ok()) continue;
    JsonObject row;
    row.Add("node", node.value());
    row.Add("error", Message(reply.status()));
    rows.push_back(row.Text());
  }
  return JsonRows(rows, ", ");
}

std::string JsonNumber(double number, int digits) {
  if (!std::isfinite(number)) return "null";
  std::array<char, 32> text{};
  const auto end = std::to_chars(text.data(), text.data() + text.size(), number,
                                 std::chars_format::general, digits);
  return {text.data(), end.ptr};
}

}  // namespace quadraft::node
