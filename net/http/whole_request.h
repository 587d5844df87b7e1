// Parses a request that has arrived in one piece, without any state of its connection, so that the
// thread that reads the socket can do it (core/env/preparing_stream.h).
#ifndef QUADRAFT_NET_HTTP_WHOLE_REQUEST_H_
#define QUADRAFT_NET_HTTP_WHOLE_REQUEST_H_

#include <memory>
#include <string_view>
#include <utility>

#include "core/env/preparing_stream.h"
#include "core/http/message.h"
#include "net/http/parser.h"

namespace quadraft::http {

struct WholeRequest : PreparedRead {
  // Takes the message out of a parser that is complete.
  explicit WholeRequest(MessageParser& parser)
      : request(std::move(parser.message())),
        http_1_0(parser.http_1_0()),
        keep_alive(parser.keep_alive()) {}

  Request request;
  bool http_1_0;
  bool keep_alive;
};

// Returns null unless `bytes` are exactly one valid request within `limits` that has no Expect
// header. The connection's own parser handles all other cases, and words all errors.
std::unique_ptr<WholeRequest> ParseWholeRequest(std::string_view bytes, ParserLimits limits);

}  // namespace quadraft::http

#endif  // QUADRAFT_NET_HTTP_WHOLE_REQUEST_H_
