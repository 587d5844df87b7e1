// Small functions that all HTTP handlers use.
#ifndef QUADRAFT_NODE_API_RESPONSES_H_
#define QUADRAFT_NODE_API_RESPONSES_H_

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>

#include "core/env/env.h"
#include "core/env/time.h"
#include "core/rdf/read_budget.h"
#include "net/http/server.h"
#include "node/cluster/live_settings.h"
#include "node/update/update_text.h"
#include "sparql/protocol/protocol.h"

namespace quadraft::node {

inline std::string AcceptOf(const http::Request& request) {
  return std::string(http::Find(request.headers, "accept"));
}

inline http::Response TextResponse(int status, std::string body,
                                   std::string_view content_type = "text/plain; charset=utf-8") {
  return {.status = status,
          .headers = {{"content-type", std::string(content_type)}},
          .body = std::move(body)};
}

// Sends the response, unless the client has gone.
inline void SendResponse(http::ResponseWriter& writer, http::Response response) {
  writer.Respond(std::move(response)).IgnoreError();
}

// Responds with 200 and one line of JSON.
inline void RespondJson(http::ResponseWriter& writer, std::string json) {
  json += '\n';
  SendResponse(writer, TextResponse(200, std::move(json), "application/json"));
}

// Returns the deadline that the request's `timeout` sets, or the one after `otherwise`.
inline MonotonicTime DeadlineOf(const Clock& clock, const sparql::RequestOptions& options,
                                Duration otherwise) {
  return clock.Now() +
         (options.timeout_ms ? Duration(milliseconds(*options.timeout_ms)) : otherwise);
}

// Takes the time that the reading of a long text has taken off the request's `timeout`.
inline void DeductFromTimeout(Duration spent, sparql::RequestOptions* options) {
  auto& left = options->timeout_ms;
  if (left) *left -= std::min<int64_t>(spent / milliseconds(1), *left - 1);
}

// Returns the limits for reading the body of a request on a worker.
inline rdf::ReadLimits BodyLimits(const Clock& clock, LiveSettings& settings,
                                  MonotonicTime deadline) {
  const auto check = [&clock, deadline] { return CheckReadInTime(clock, deadline); };
  return {settings.Now().query_memory_bytes_max, check};
}

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_API_RESPONSES_H_
