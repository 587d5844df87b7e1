// Serves the web console, the greeting and the OpenAPI document.
#ifndef QUADRAFT_NODE_HTTP_CONSOLE_HANDLER_H_
#define QUADRAFT_NODE_HTTP_CONSOLE_HANDLER_H_

#include <string>

#include "core/base/ids.h"
#include "node/api/pieces.h"
#include "node/http/console.h"

namespace quadraft::node {

struct ConsoleParts {
  NodeId id;
  std::span<const ConsoleFile> console;
  // The document is generated for the first request.
  std::string openapi = {};
};

HttpAnswer Greet(const Call& call);
HttpAnswer ShowConsole(const Call& call);
HttpAnswer ShowOpenApi(const Call& call);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HTTP_CONSOLE_HANDLER_H_
