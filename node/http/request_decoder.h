// Requests whose body is compressed (Content-Encoding: gzip, zstd): undone before anybody else looks at them.
//
//   if (RequestDecoder::IsCoded(request)) tasks.Spawn(decoder.Decode(executor, std::move(request), std::move(writer), handle));
//
// A body may stand for no more bytes than a plain one may have (ServerOptions::body_bytes_max): 413. It is undone off the loop, at most
// kRequestsDecodedMax at once (503). Another coding is 415, with what we know in Accept-Encoding (RFC 9110, section 12.5.3).
#ifndef QUADRAFT_NODE_HTTP_REQUEST_DECODER_H_
#define QUADRAFT_NODE_HTTP_REQUEST_DECODER_H_

#include "absl/functional/any_invocable.h"
#include "core/base/task.h"
#include "core/env/env.h"
#include "core/http/message.h"
#include "net/http/server.h"

namespace quadraft::node {

inline constexpr size_t kRequestsDecodedMax = 8;

class RequestDecoder {
 public:
  using Handler = absl::AnyInvocable<void(http::Request, http::ResponseWriter)>;

  static bool IsCoded(const http::Request& request) { return !http::Find(request.headers, "content-encoding").empty(); }

  // Calls `next` with the request as if it had come plain, or answers the error. Outlives what it has begun.
  Task<void> Decode(Executor& executor, http::Request request, http::ResponseWriter writer, Handler next);

 private:
  size_t under_way_ = 0;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HTTP_REQUEST_DECODER_H_
