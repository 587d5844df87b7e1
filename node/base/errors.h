// An error as a client sees it: the HTTP status for the code, and a text that says what, where, why and what next.
#ifndef QUADRAFT_NODE_BASE_ERRORS_H_
#define QUADRAFT_NODE_BASE_ERRORS_H_

#include <span>
#include <string>
#include <string_view>

#include "core/base/status.h"
#include "core/http/message.h"
#include "net/http/server.h"

namespace quadraft::node {

// `accept` is the request's: JSON for those who ask for it, else plain text. 429 and 503 say when to come again (Retry-After).
http::Response ErrorResponse(const Status& status, std::string_view accept);

// Answers for a node that cannot serve yet: /livez with 200, and every other request with 503 and
// `why`. /readyz names `check` as the check that failed.
http::Response InterimResponse(const http::Request& request, std::string_view check,
                               std::string_view why);

// Answers with ErrorResponse; nothing may have been sent before.
void RespondError(http::ResponseWriter& writer, const Status& status, std::string_view accept);

// Adds a header Quadraft-Warning for each of the first warnings, and one that counts the others.
void AddWarnings(std::span<const std::string> warnings, http::Headers* headers);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_BASE_ERRORS_H_
