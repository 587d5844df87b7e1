// One request under way: what a ResponseWriter and its connection share. Whichever end goes first, the other one sees it.
//
// Invariants: (1) connection != nullptr exactly while the client can still get bytes of this answer; (2) at most one
// exchange of a connection has it set; (3) after kDone no callback is kept.
#ifndef QUADRAFT_NET_HTTP_EXCHANGE_H_
#define QUADRAFT_NET_HTTP_EXCHANGE_H_

#include <memory>
#include <string>

#include "absl/functional/any_invocable.h"
#include "core/base/status.h"
#include "core/env/env.h"
#include "core/http/message.h"
#include "net/http/encode.h"
#include "net/http/server.h"

namespace quadraft::http::server_internal {

struct Exchange;

// Where the answer of an exchange goes: to a client's connection, or to a RelayedResponse.
class Outlet {
 public:
  virtual ~Outlet() = default;
  virtual void SendHead(Exchange& exchange, int status, const Headers& headers, Framing framing,
                        std::string body) = 0;
  virtual void SendBody(Exchange& exchange, std::string bytes) = 0;
  // The answer is whole.
  virtual void EndExchange(Exchange& exchange) = 0;
  // The answer ends before it is whole.
  virtual void Break() = 0;
  virtual size_t unsent_bytes() const = 0;
  virtual void WaitWritable(Exchange& exchange, absl::AnyInvocable<void(Status)> done) = 0;
};

struct Exchange {
  enum class State { kWaiting, kStreaming, kDone };

  explicit Exchange(Executor& executor) : executor(executor) {}

  Executor& executor;
  Outlet* connection = nullptr;
  State state = State::kWaiting;
  bool head_only = false;    // HEAD: no body goes out.
  bool http_1_0 = false;     // No chunked coding.
  bool keep_alive = false;   // The request's wish.
  bool body_allowed = true;  // By method and status, from StartStream on.
  bool chunk_open = false;   // The line end behind the last chunk's bytes is still owed.
  std::string peer;
  std::unique_ptr<Request> event_stream_request;
  Headers more_headers;      // Go out with the head, whatever the answer.
  AnswerNotes notes;
  absl::AnyInvocable<void(const AnswerNotes&)> on_done;
  absl::AnyInvocable<void()> on_client_gone;
  absl::AnyInvocable<void(Status)> on_writable;
};

}  // namespace quadraft::http::server_internal

#endif  // QUADRAFT_NET_HTTP_EXCHANGE_H_
