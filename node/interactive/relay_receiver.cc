#include "node/interactive/relay_receiver.h"

#include <optional>
#include <vector>

#include "net/http/relayed_response.h"
#include "node/base/wakeup.h"
#include "node/interactive/relay_sender.h"

namespace quadraft::node {
namespace {

constexpr std::string_view kIncompleteRelay = "its body did not arrive completely";

void AddRelayedNotes(const http::AnswerNotes& notes, proto::RelayedPiece* last) {
  last->set_changes(notes.changes);
  if (notes.rows) last->set_rows(*notes.rows);
  last->set_log_index(notes.log_index);
  last->set_reason(notes.reason);
  for (const std::string& graph : notes.graphs) last->add_graphs(graph);
  if (notes.read) last->set_graphs_read(*notes.read);
  if (notes.written) last->set_graphs_written(*notes.written);
}

http::Request RequestOfRelayed(const proto::RelayedHead& head, std::string body) {
  http::Request request{.method = head.method(),
                        .path = head.path(),
                        .query = head.query(),
                        .body = std::move(body),
                        .secure = head.secure(),
                        .client = head.client()};
  for (const proto::RelayedHeader& header : head.headers())
    request.headers.emplace_back(header.name(), header.value());
  if (proto::Principal by; head.has_by() && by.ParseFromString(head.by()))
    request.by = std::make_shared<const auth::Principal>(DecodeBy(by));
  return request;
}

}  // namespace

struct RelayReceiver::Exchange {
  explicit Exchange(Env& env)
      : wakeup(env), response(env.executor(), /*head_only=*/false, [this] { wakeup.Wake(); }) {}

  Key key;
  InteractiveId id;
  std::string encoded_head;
  proto::RelayedHead head;
  std::string body;
  MonotonicTime last_call;
  // Whether a call waits for the response, and whether the response's head has been sent.
  bool pulling = false, begun = false;
  Wakeup wakeup;
  http::RelayedResponse response;
};

RelayReceiver::RelayReceiver(Parts parts) : parts_(std::move(parts)) {
  parts_.rpc.Handle(RpcMethod::kInteractive,
                    [this](NodeId from, std::string_view bytes, RpcEndpoint::Reply reply) {
                      Receive(from, bytes, std::move(reply));
                    });
}

void RelayReceiver::Receive(NodeId from, std::string_view bytes, RpcEndpoint::Reply reply) {
  using Call = proto::InteractiveCall;
  Call call;
  if (!call.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())))
    return reply(DataLoss("the relayed request could not be decoded"));
  const Key key(from, call.exchange());
  if (call.kind() == Call::LIST) {
    const auto user = call.has_user() ? std::optional(call.user()) : std::nullopt;
    return reply(parts_.transactions.List(user).SerializeAsString());
  }
  if (call.kind() == Call::DOOM) {
    if (const auto id = ParseInteractiveId(call.transaction()); id.ok())
      parts_.transactions.Doom(*id, call.reason());
    return reply(std::string());
  }
  StatusOr<ExchangePtr> found = Aborted("it has given the request up");
  if (const auto known = exchanges_.find(key); known != exchanges_.end()) {
    found = known->second;
  } else if (!call.head().empty()) {
    found = Open(key, std::move(*call.mutable_head()));
  }
  if (!found.ok()) return reply(found.status());
  Exchange& exchange = **found;
  exchange.last_call = parts_.env.clock().Now();
  const bool uploading = uploads_.contains(key);
  if (call.kind() == Call::PULL && !uploading && !exchange.pulling)
    return parts_.tasks.Spawn(Pull(*std::move(found), kRelayPollMax, std::move(reply)));
  if (call.kind() == Call::PUSH && uploading) {
    exchange.body += call.body();
    if (exchange.body.size() >= exchange.head.body_bytes())
      return parts_.tasks.Spawn(Start(*std::move(found), call.signature(), std::move(reply)));
  } else if (call.kind() != Call::KEEP) {
    Close(key);
  }
  reply(std::string());
}

StatusOr<RelayReceiver::ExchangePtr> RelayReceiver::Open(Key key, std::string encoded_head) {
  auto exchange = std::make_shared<Exchange>(parts_.env);
  if (!exchange->head.ParseFromString(encoded_head))
    return DataLoss("the relayed request could not be decoded");
  if (!exchange->head.transaction().empty()) {
    QR_ASSIGN_OR_RETURN(exchange->id, ParseInteractiveId(exchange->head.transaction()));
  }
  size_t room = kUploadBytesMax;
  for (const auto& [other, bytes] : uploads_) room -= bytes;
  if (exchanges_.size() >= kExchangesMax || exchange->head.body_bytes() > room)
    return ResourceExhausted("it has too many requests from other nodes under way");
  exchange->key = key;
  exchange->encoded_head = std::move(encoded_head);
  exchanges_[key] = exchange;
  uploads_[key] = exchange->head.body_bytes();
  if (!std::exchange(watches_, true)) parts_.tasks.Spawn(CloseSilentExchanges());
  return exchange;
}

Task<void> RelayReceiver::Start(ExchangePtr exchange, std::string signature,
                                RpcEndpoint::Reply reply) {
  uploads_.erase(exchange->key);
  if (exchange->head.has_by()) {
    const std::string text = SignedTextOfRelayed(exchange->encoded_head, exchange->body);
    if (!parts_.signer.IsSignedRead(text, signature)) {
      // The cluster's key may be among the entries that this node has not applied yet.
      const Status fresh = co_await parts_.system.Freshen(parts_.env.clock().Now() + kRelayPollMax);
      if (!fresh.ok() || !parts_.signer.IsSignedRead(text, signature)) {
        Close(exchange->key);
        co_return reply(Unavailable("it cannot verify who has sent the request"));
      }
    }
  }
  http::ResponseWriter writer = exchange->response.NewWriter();
  // The sender may keep an audit log, even if this node does not.
  writer.notes().audited = true;
  parts_.serve(exchange->id, RequestOfRelayed(exchange->head, std::move(exchange->body)),
               std::move(writer));
  const Duration wait = exchange->head.transaction().empty() ? kRelayFirstPoll : kRelayPollMax;
  co_await Pull(std::move(exchange), wait, std::move(reply));
}

Task<void> RelayReceiver::Pull(ExchangePtr exchange, Duration wait, RpcEndpoint::Reply reply) {
  using State = http::RelayedResponse::State;
  http::RelayedResponse& response = exchange->response;
  const Clock& clock = parts_.env.clock();
  exchange->pulling = true;
  const MonotonicTime until = clock.Now() + wait;
  while (response.state() == State::kOpen && response.body_bytes() == 0 && clock.Now() < until)
    co_await exchange->wakeup.Until(until);
  exchange->pulling = false;
  exchange->last_call = clock.Now();

  proto::RelayedPiece piece;
  if (response.status() != 0 && !std::exchange(exchange->begun, true)) {
    piece.set_status(static_cast<uint32_t>(response.status()));
    for (const auto& [name, value] : response.headers()) {
      proto::RelayedHeader* const header = piece.add_headers();
      header->set_name(name);
      header->set_value(value);
    }
  }
  piece.set_body(response.TakeBody(kRelayedResponsePieceBytes));
  if (response.state() != State::kOpen && response.body_bytes() == 0) {
    piece.set_whole(response.state() == State::kWhole);
    piece.set_broken(!piece.whole());
    AddRelayedNotes(response.notes(), &piece);
    Close(exchange->key);
  }
  reply(piece.SerializeAsString());
}

void RelayReceiver::Close(Key key) {
  // The exchange may call its handlers when it is destroyed, so it leaves the map first.
  const auto closed = exchanges_.extract(key);
  if (uploads_.erase(key) > 0) parts_.transactions.Doom(closed.mapped()->id, kIncompleteRelay);
}

void RelayReceiver::DoomIfUploading(const InteractiveId& id) {
  for (const auto& [key, bytes] : uploads_) {
    const InteractiveId& other = exchanges_.at(key)->id;
    if (other.number == id.number) parts_.transactions.Doom(other, kIncompleteRelay);
  }
}

Task<void> RelayReceiver::CloseSilentExchanges() {
  while (!exchanges_.empty()) {
    co_await Sleep(parts_.env.executor(), kRelayPollMax);
    std::vector<Key> silent;
    for (const auto& [key, exchange] : exchanges_) {
      if (parts_.env.clock().Now() - exchange->last_call >= kRelayTimeout) silent.push_back(key);
    }
    for (const Key& key : silent) Close(key);
  }
  watches_ = false;
}

}  // namespace quadraft::node
