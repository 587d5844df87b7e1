#include "net/http/relayed_response.h"

#include <utility>

#include "core/base/check.h"
#include "net/http/exchange.h"

namespace quadraft::http {

class RelayedResponse::Buffer : public server_internal::Outlet {
 public:
  using Exchange = server_internal::Exchange;

  void SendHead(Exchange& from, int code, const Headers& own, Framing, std::string first) override {
    status = code;
    headers = own;
    headers.insert(headers.end(), from.more_headers.begin(), from.more_headers.end());
    body = std::move(first);
    changed();
  }
  void SendBody(Exchange&, std::string bytes) override {
    body += bytes;
    changed();
  }
  void EndExchange(Exchange&) override { End(State::kWhole); }
  void Break() override { End(State::kBroken); }
  size_t unsent_bytes() const override { return body.size(); }
  void WaitWritable(Exchange&, absl::AnyInvocable<void(Status)> done) override {
    QR_CHECK(!exchange->on_writable) << "one waits already";
    exchange->on_writable = std::move(done);
    if (body.size() <= kStreamBufferBytes) WakeWriter(OkStatus());
  }

  void WakeWriter(const Status& with) {
    if (!exchange->on_writable) return;
    exchange->executor.Post(
        [done = std::exchange(exchange->on_writable, nullptr), with]() mutable { done(with); });
  }
  void End(State how) {
    exchange->connection = nullptr;
    state = how;
    changed();
  }

  std::shared_ptr<Exchange> exchange;
  absl::AnyInvocable<void()> changed;
  State state = State::kOpen;
  int status = 0;
  Headers headers;
  std::string body;
};

RelayedResponse::RelayedResponse(Executor& executor, bool head_only,
                                 absl::AnyInvocable<void()> changed)
    : buffer_(std::make_unique<Buffer>()) {
  buffer_->changed = std::move(changed);
  buffer_->exchange = std::make_shared<Buffer::Exchange>(executor);
  buffer_->exchange->connection = buffer_.get();
  buffer_->exchange->head_only = head_only;
  // The writer then adds no chunked coding.
  buffer_->exchange->http_1_0 = true;
}

RelayedResponse::~RelayedResponse() {
  Buffer::Exchange& exchange = *buffer_->exchange;
  exchange.connection = nullptr;
  if (auto done = std::exchange(exchange.on_writable, nullptr))
    done(Cancelled("the client has gone"));
  if (auto gone = std::exchange(exchange.on_client_gone, nullptr)) gone();
}

ResponseWriter RelayedResponse::NewWriter() { return ResponseWriter(buffer_->exchange); }

RelayedResponse::State RelayedResponse::state() const { return buffer_->state; }

int RelayedResponse::status() const { return buffer_->status; }

const Headers& RelayedResponse::headers() const { return buffer_->headers; }

const AnswerNotes& RelayedResponse::notes() const { return buffer_->exchange->notes; }

size_t RelayedResponse::body_bytes() const { return buffer_->body.size(); }

std::string RelayedResponse::TakeBody(size_t bytes_max) {
  std::string& body = buffer_->body;
  std::string piece = body.substr(0, bytes_max);
  body.erase(0, piece.size());
  if (body.size() <= kStreamBufferBytes / 2) buffer_->WakeWriter(OkStatus());
  return piece;
}

}  // namespace quadraft::http
