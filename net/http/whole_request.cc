#include "net/http/whole_request.h"

#include <algorithm>

namespace quadraft::http {

std::unique_ptr<WholeRequest> ParseWholeRequest(std::string_view bytes, ParserLimits limits) {
  // A longer body cannot be here, and the parser would reserve room for it.
  limits.body_bytes_max = std::min(limits.body_bytes_max, bytes.size());
  MessageParser parser(MessageParser::kRequest, limits);
  const size_t used = parser.Feed(bytes);
  if (!parser.complete() || used != bytes.size()) return nullptr;
  if (!Find(parser.message().headers, "expect").empty()) return nullptr;
  return std::make_unique<WholeRequest>(parser);
}

}  // namespace quadraft::http
