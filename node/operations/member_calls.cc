#include "node/operations/member_calls.h"

#include <array>
#include <charconv>
#include <cmath>
#include <utility>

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
  ServeMembers<Request>(
      context.rpc, context.tasks, context.replicas, context.id, RpcMethod::kOperations,
      [this](NodeId from, Request request) { return AnswerMember(from, std::move(request)); });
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

Task<MemberCalls::Reply> MemberCalls::AnswerMember(NodeId from, Request request) {
  if (NeedsSignature(request.kind()) &&
      !context_.signatures.check(SignedTextOfCall(context_.id, request), request.signature())) {
    co_return Unavailable("node ", context_.id, " cannot verify the request of node ", from,
                          "; retry, or ask it directly");
  }
  co_return co_await Answer(std::move(request));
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
  const StatusOr<std::string> bytes = co_await CallNode(context_.rpc, node, RpcMethod::kOperations,
                                                        request.SerializeAsString(), timeout);
  if (absl::IsDeadlineExceeded(bytes.status()))
    co_return DeadlineExceeded("node ", node, " does not answer");
  if (absl::IsUnimplemented(bytes.status()))
    co_return Unimplemented("node ", node, " runs an older program, or has not joined yet");
  co_return ParseAnswer<proto::OperationsReply>(node, bytes);
}

Task<StatusOr<MemberCalls::Replies>> MemberCalls::AskAll(Request request, Duration timeout) {
  if (surveys_ == kSurveysMax) {
    co_return ResourceExhausted("this node is asking all members for ", kSurveysMax,
                                " requests already; retry later");
  }
  const std::vector<NodeId> nodes =
      MembersAndSelf(context_.replicas, context_.id, !NeedsSignature(request.kind()));
  const auto ask = [&](NodeId node) { return Ask(node, request, timeout); };
  ++surveys_;
  Replies replies = co_await AskEach<Reply>(context_.tasks, nodes, ask);
  --surveys_;
  co_return replies;
}

Json UnknownNodeRows(const MemberCalls::Replies& replies) {
  Json rows = Json::array();
  for (const auto& [node, reply] : replies) {
    if (!reply.ok()) rows.push_back({{"node", node}, {"error", Message(reply.status())}});
  }
  return rows;
}

std::string JsonNumber(double number, int digits) {
  if (!std::isfinite(number)) return "null";
  std::array<char, 32> text{};
  const auto end = std::to_chars(text.data(), text.data() + text.size(), number,
                                 std::chars_format::general, digits);
  return {text.data(), end.ptr};
}

}  // namespace quadraft::node
