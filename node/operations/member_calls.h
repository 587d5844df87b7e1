// Sends a request to one member or to all, and serves those of the others. A request to this node
// takes the same path without the network. None needs a leader or a quorum.
//
//   calls.Serve(Request::PING, [](const Request&) { return Reply(); });
//   QR_CO_ASSIGN_OR_RETURN(const Replies replies, co_await calls.AskAll(request));
//
// Use it on the event loop only.
#ifndef QUADRAFT_NODE_OPERATIONS_MEMBER_CALLS_H_
#define QUADRAFT_NODE_OPERATIONS_MEMBER_CALLS_H_

#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "core/base/task.h"
#include "core/proto/operations.pb.h"
#include "node/base/json_text.h"
#include "node/cluster/node_calls.h"
#include "node/operations/context.h"

namespace quadraft::node {

class MemberCalls {
 public:
  using Request = proto::OperationsRequest;
  using Reply = StatusOr<proto::OperationsReply>;
  using Replies = std::map<NodeId, Reply>;

  static constexpr Duration kTimeout = seconds(2);
  // AskAll refuses further calls while so many are running.
  static constexpr size_t kSurveysMax = 32;

  explicit MemberCalls(const OperationsContext& context);
  MemberCalls(const MemberCalls&) = delete;
  MemberCalls& operator=(const MemberCalls&) = delete;

  static Request RequestOf(Request::Kind kind);
  static proto::OperationsReply ReplyWith(std::string text);

  // Each kind has one handler, which either answers at once or is a coroutine.
  void Serve(Request::Kind kind, std::function<Reply(const Request&)> handler);
  void ServeLater(Request::Kind kind, std::function<Task<Reply>(Request)> handler);

  // Returns NotFound if the node is no member, DeadlineExceeded if it does not answer, and
  // Unimplemented if its program does not know the request.
  Task<Reply> Ask(NodeId node, Request request, Duration timeout = kTimeout);
  // Returns an entry for this node and for each other member. Witnesses keep no accounts, so they
  // are left out of requests that must be signed.
  Task<StatusOr<Replies>> AskAll(Request request, Duration timeout = kTimeout);

 private:
  Task<Reply> Answer(Request request);
  Task<Reply> AnswerMember(NodeId from, Request request);

  const OperationsContext& context_;
  std::map<Request::Kind, std::function<Reply(const Request&)>> at_once_;
  std::map<Request::Kind, std::function<Task<Reply>(Request)>> later_;
  size_t surveys_ = 0;
};

// These return the array of the schema UnknownNode, for the replies that are errors.
Json UnknownNodeRows(const MemberCalls::Replies& replies);
inline std::string UnknownNodesJson(const MemberCalls::Replies& replies) {
  return JsonText(UnknownNodeRows(replies));
}
// Returns a number with at most `digits` significant digits, or null if it is not finite.
std::string JsonNumber(double number, int digits = 6);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_OPERATIONS_MEMBER_CALLS_H_
