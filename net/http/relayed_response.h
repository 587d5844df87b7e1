// The response to a request that another server has received and passed on. A handler writes it
// through an ordinary ResponseWriter, and the owner takes it piece by piece.
//
//   RelayedResponse response(executor, /*head_only=*/false, [&] { wakeup.Wake(); });
//   Handle(std::move(request), response.NewWriter());
//   ... if (response.status() != 0) Send(response.TakeBody(kPieceBytes)) ...
//
// The handler pauses while more than kStreamBufferBytes have not been taken. Destroying this object
// tells the handler that its client has gone. Use it on the event loop only.
#ifndef QUADRAFT_NET_HTTP_RELAYED_RESPONSE_H_
#define QUADRAFT_NET_HTTP_RELAYED_RESPONSE_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "absl/functional/any_invocable.h"
#include "core/env/executor.h"
#include "core/http/message.h"
#include "net/http/server.h"

namespace quadraft::http {

class RelayedResponse {
 public:
  enum class State : uint8_t { kOpen, kWhole, kBroken };

  // The writer calls `changed` whenever it has added something. That function must not destroy this
  // object.
  RelayedResponse(Executor& executor, bool head_only, absl::AnyInvocable<void()> changed);
  RelayedResponse(const RelayedResponse&) = delete;
  RelayedResponse& operator=(const RelayedResponse&) = delete;
  ~RelayedResponse();

  // Call this once.
  ResponseWriter NewWriter();

  // Returns whether the handler has ended the response. Its body may not have been taken yet.
  State state() const;
  // Returns zero until the head has been written.
  int status() const;
  const Headers& headers() const;
  const AnswerNotes& notes() const;
  size_t body_bytes() const;
  // Removes and returns the next bytes of the body.
  std::string TakeBody(size_t bytes_max);

 private:
  class Buffer;
  const std::unique_ptr<Buffer> buffer_;
};

}  // namespace quadraft::http

#endif  // QUADRAFT_NET_HTTP_RELAYED_RESPONSE_H_
