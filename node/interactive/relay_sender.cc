#include "node/interactive/relay_sender.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "core/auth/secrets.h"
#include "core/base/hash.h"
#include "core/base/task_group.h"
#include "node/base/wakeup.h"

namespace quadraft::node {
namespace {

using RelayCall = proto::InteractiveCall;

std::string EncodeRelayedHead(const std::string& transaction, const http::Request& request) {
  proto::RelayedHead head;
  head.set_transaction(transaction);
  head.set_method(request.method);
  head.set_path(request.path);
  head.set_query(request.query);
  for (const auto& [name, value] : request.headers) {
    if (name == "authorization" || name == "cookie") continue;
    proto::RelayedHeader* const header = head.add_headers();
    header->set_name(name);
    header->set_value(value);
  }
  head.set_secure(request.secure);
  head.set_client(request.client);
  if (request.by != nullptr) {
    proto::Principal by;
    EncodeBy(*request.by, request.client, &by);
    head.set_by(by.SerializeAsString());
  }
  head.set_body_bytes(request.body.size());
  return head.SerializeAsString();
}

// The audit log and the trace of this node get what the home's handlers have noted.
void TakeRelayedNotes(const proto::RelayedPiece& last, http::AnswerNotes* notes) {
  notes->changes = last.changes();
  if (last.has_rows()) notes->rows = last.rows();
  notes->log_index = last.log_index();
  notes->reason = last.reason();
  if (!last.graphs().empty()) notes->graphs.assign(last.graphs().begin(), last.graphs().end());
  if (last.has_graphs_read()) notes->read = last.graphs_read();
  if (last.has_graphs_written()) notes->written = last.graphs_written();
}

}  // namespace

std::string SignedTextOfRelayed(std::string_view encoded_head, std::string_view body) {
  return StrCat("relayed request ", auth::Sha256Hex(body), encoded_head);
}

Task<StatusOr<proto::RelayedPiece>> RelaySender::Call(Exchange exchange, RelayCall call) {
  if (exchange.cancelled != nullptr && exchange.cancelled->load())
    co_return Cancelled("the query was cancelled by an operator");
  call.set_exchange(exchange.number);
  auto start = [&](auto done) {
    rpc_.Call(exchange.home, RpcMethod::kInteractive, call.SerializeAsString(), exchange.timeout,
              std::move(done));
  };
  QR_CO_ASSIGN_OR_RETURN(const std::string answer,
                         co_await Callback<StatusOr<std::string>>(std::move(start)));
  proto::RelayedPiece piece;
  if (!piece.ParseFromString(answer)) co_return DataLoss("its answer could not be decoded");
  co_return piece;
}

Task<StatusOr<proto::RelayedPiece>> RelaySender::Call(Exchange exchange, RelayCall::Kind kind) {
  RelayCall call;
  call.set_kind(kind);
  return Call(std::move(exchange), std::move(call));
}

void RelaySender::Tell(NodeId home, const RelayCall& call) {
  rpc_.Call(home, RpcMethod::kInteractive, call.SerializeAsString(), kRelayTimeout,
            [](const StatusOr<std::string>&) {});
}

Task<StatusOr<proto::RelayedPiece>> RelaySender::Push(Exchange exchange,
                                                      const http::Request& request) {
  const std::string head = EncodeRelayedHead(exchange.transaction, request);
  std::string signature;
  if (request.by != nullptr) {
    QR_CO_ASSIGN_OR_RETURN(signature,
                           co_await signer_.SignRead(SignedTextOfRelayed(head, request.body),
                                                     env_.clock().Now() + exchange.timeout));
  }
  for (size_t sent = 0;; sent += kRequestPieceBytes) {
    const bool last = request.body.size() - sent <= kRequestPieceBytes;
    RelayCall call;
    call.set_kind(RelayCall::PUSH);
    if (sent == 0) call.set_head(head);
    call.set_body(request.body.substr(sent, kRequestPieceBytes));
    if (last) call.set_signature(signature);
    StatusOr<proto::RelayedPiece> piece = co_await Call(exchange, std::move(call));
    if (last || !piece.ok()) co_return piece;
  }
}

Task<Status> RelaySender::Forward(InteractiveId id, const http::Request& request,
                                  http::Headers common, http::ResponseWriter& writer) {
  return Run({.home = id.home, .transaction = id.Text()}, request, std::move(common), writer);
}

Task<Status> RelaySender::ForwardQuery(NodeId node, const http::Request& request,
                                       MonotonicTime deadline, const std::atomic<bool>& cancelled,
                                       http::Headers common, http::ResponseWriter& writer) {
  // Most of the query's time must remain for this node if the other is dead.
  const Duration first_timeout =
      std::clamp<Duration>((deadline - env_.clock().Now()) / 3, 2 * kRelayFirstPoll, kRelayPollMax);
  return Run(
      {.home = node, .timeout = first_timeout, .deadline = deadline, .cancelled = &cancelled},
      request, std::move(common), writer);
}

Task<Status> RelaySender::Run(Exchange exchange, const http::Request& request, http::Headers common,
                              http::ResponseWriter& writer) {
  exchange.number = env_.random("interactive/relay").Next();
  StatusOr<proto::RelayedPiece> piece = co_await Push(exchange, request);
  if (exchange.is_query()) exchange.timeout = 2 * kRelayPollMax;
  while (piece.ok() && piece->status() == 0 && !writer.client_gone()) {
    // The other node may allow more time than this one.
    if (env_.clock().Now() >= exchange.deadline) {
      piece = Aborted("its answer has not begun in time");
    } else {
      piece = co_await Call(exchange, RelayCall::PULL);
    }
  }
  Status status = piece.status();
  if (piece.ok() && piece->status() == 0) status = Cancelled("the client has gone");
  if (status.ok() && exchange.is_query() && (piece->status() == 429 || piece->status() == 503))
    status = Unavailable("it has refused the query");
  const bool begins = status.ok();
  if (begins) {
    exchange.timeout = kRelayTimeout;
    http::Response response{.status = static_cast<int>(piece->status())};
    for (const proto::RelayedHeader& header : piece->headers()) {
      std::pair<std::string, std::string> one(header.name(), header.value());
      if (std::ranges::find(common, one) == common.end())
        response.headers.push_back(std::move(one));
    }
    if (exchange.is_query())
      response.headers.emplace_back("quadraft-served-by", StrCat(exchange.home));
    if (piece->whole()) {
      TakeRelayedNotes(*piece, &writer.notes());
      response.body = std::move(*piece->mutable_body());
      writer.Respond(std::move(response)).IgnoreError();
      co_return OkStatus();
    }
    writer.StartStream(response.status, std::move(response.headers)).IgnoreError();
    status = co_await Stream(exchange, *std::move(piece), writer);
    if (status.ok()) co_return status;
    if (writer.notes().reason.empty() && !writer.client_gone())
      writer.notes().reason =
          StrCat("the answer of node ", exchange.home, " broke off: ", Message(status));
    writer.Abort(Message(status));
  }
  RelayCall cancel;
  cancel.set_kind(RelayCall::CANCEL);
  cancel.set_exchange(exchange.number);
  Tell(exchange.home, cancel);
  co_return begins ? OkStatus() : status;
}

Task<Status> RelaySender::Stream(Exchange exchange, proto::RelayedPiece piece,
                                 http::ResponseWriter& writer) {
  const auto wakeup = std::make_shared<Wakeup>(env_);
  while (true) {
    if (piece.whole() || piece.broken()) TakeRelayedNotes(piece, &writer.notes());
    QR_CO_RETURN_IF_ERROR(writer.Write(std::move(*piece.mutable_body())));
    if (piece.broken()) co_return Aborted("node ", exchange.home, " has broken the answer off");
    if (piece.whole()) co_return writer.Finish();
    const auto writable = std::make_shared<bool>(false);
    writer.WhenWritable([writable, wakeup](const Status&) {
      *writable = true;
      wakeup->Wake();
    });
    while (!*writable) {
      co_await wakeup->Until(env_.clock().Now() + kRelayPollMax);
      if (*writable) break;
      const StatusOr<proto::RelayedPiece> kept = co_await Call(exchange, RelayCall::KEEP);
      QR_CO_RETURN_IF_ERROR(kept.status());
    }
    QR_CO_ASSIGN_OR_RETURN(piece, co_await Call(exchange, RelayCall::PULL));
  }
}

void RelaySender::Doom(const InteractiveId& id, std::string_view reason) {
  RelayCall call;
  call.set_kind(RelayCall::DOOM);
  call.set_transaction(id.Text());
  call.set_reason(std::string(reason));
  Tell(id.home, call);
}

Task<std::map<NodeId, proto::TransactionList>> RelaySender::List(std::vector<NodeId> nodes,
                                                                 std::optional<std::string> user) {
  RelayCall call;
  call.set_kind(RelayCall::LIST);
  if (user) call.set_user(*user);
  const auto lists = std::make_shared<std::map<NodeId, proto::TransactionList>>();
  const auto calls = std::make_shared<TaskGroup>();
  for (const NodeId node : nodes) {
    calls->Add();
    rpc_.Call(node, RpcMethod::kInteractive, call.SerializeAsString(), kListTimeout,
              [lists, calls, node](const StatusOr<std::string>& answer) {
                proto::TransactionList list;
                if (answer.ok() && list.ParseFromString(*answer)) (*lists)[node] = std::move(list);
                calls->Finish();
              });
  }
  co_await calls->Wait();
  co_return std::move(*lists);
}

}  // namespace quadraft::node
