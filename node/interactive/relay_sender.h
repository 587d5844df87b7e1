// Passes a client's request to the home of its transaction, and the home's response to the client.
//
//   const Status sent = co_await sender.Forward(id, request, common_headers, writer);
//   if (!sent.ok()) ... the home has not answered, and nothing has been written to `writer` ...
//
// Bodies and responses travel in pieces, so their size does not matter, and a slow client slows the
// home's query down. The sender has authenticated the user, and signs the request as it signs a
// forwarded update. relay_receiver.h is the other end.
#ifndef QUADRAFT_NODE_INTERACTIVE_RELAY_SENDER_H_
#define QUADRAFT_NODE_INTERACTIVE_RELAY_SENDER_H_

#include <atomic>
#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/task.h"
#include "core/env/env.h"
#include "core/proto/interactive.pb.h"
#include "net/http/server.h"
#include "node/auth/request_signer.h"
#include "node/base/rpc.h"
#include "node/interactive/transaction_id.h"

namespace quadraft::node {

// The home answers a call after this time at the latest, even if it has nothing to send yet.
inline constexpr Duration kRelayPollMax = seconds(1);
// The first call of a query is answered this soon, so that its sender need not wait long for a node
// that has died.
inline constexpr Duration kRelayFirstPoll = milliseconds(20);
// A call fails after this time, and the home drops an exchange that has had no call for as long.
inline constexpr Duration kRelayTimeout = seconds(6);
// A piece of a response is small enough for the RPC layer to send it again.
inline constexpr size_t kRelayedResponsePieceBytes = 256u << 10;

// Returns the text that the signature of a request covers.
std::string SignedTextOfRelayed(std::string_view encoded_head, std::string_view body);

class RelaySender {
 public:
  static constexpr size_t kRequestPieceBytes = 1u << 20;
  static constexpr Duration kListTimeout = seconds(2);

  RelaySender(Env& env, RpcEndpoint& rpc, RequestSigner& signer)
      : env_(env), rpc_(rpc), signer_(signer) {}

  // `common` are the headers that `writer` sends by itself. After an error the home may or may not
  // have served the request. A response that fails after its head is broken off, and OK is
  // returned.
  Task<Status> Forward(InteractiveId id, const http::Request& request, http::Headers common,
                       http::ResponseWriter& writer);
  // Does the same for a query outside any transaction. It also fails if `node` is unavailable or
  // too busy for the query, and if the answer has not begun by `deadline`.
  Task<Status> ForwardQuery(NodeId node, const http::Request& request, MonotonicTime deadline,
                            const std::atomic<bool>& cancelled, http::Headers common,
                            http::ResponseWriter& writer);
  // Tells the home that a write of the transaction has failed on the way. The message may be lost.
  void Doom(const InteractiveId& id, std::string_view reason);
  // Returns what OpenTransactions::List gives on each of `nodes` that answers in time.
  Task<std::map<NodeId, proto::TransactionList>> List(std::vector<NodeId> nodes,
                                                      std::optional<std::string> user);

 private:
  struct Exchange {
    NodeId home;
    uint64_t number = 0;
    // This is empty for a query outside any transaction.
    std::string transaction = {};
    Duration timeout = kRelayTimeout;
    MonotonicTime deadline = MonotonicTime::max();
    const std::atomic<bool>* cancelled = nullptr;

    bool is_query() const { return transaction.empty(); }
  };

  Task<Status> Run(Exchange exchange, const http::Request& request, http::Headers common,
                   http::ResponseWriter& writer);
  Task<StatusOr<proto::RelayedPiece>> Call(Exchange exchange, proto::InteractiveCall call);
  Task<StatusOr<proto::RelayedPiece>> Call(Exchange exchange, proto::InteractiveCall::Kind kind);
  // Returns the answer to the last piece of the request.
  Task<StatusOr<proto::RelayedPiece>> Push(Exchange exchange, const http::Request& request);
  // Writes the response that has begun, from `piece` on.
  Task<Status> Stream(Exchange exchange, proto::RelayedPiece piece, http::ResponseWriter& writer);
  void Tell(NodeId home, const proto::InteractiveCall& call);

  Env& env_;
  RpcEndpoint& rpc_;
  RequestSigner& signer_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_INTERACTIVE_RELAY_SENDER_H_
