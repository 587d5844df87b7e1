// Serves the console, the OpenAPI document and the greeting at the root.
#ifndef QUADRAFT_NODE_HTTP_CONSOLE_HANDLER_H_
#define QUADRAFT_NODE_HTTP_CONSOLE_HANDLER_H_

#include <span>
#include <string>

#include "core/base/ids.h"
#include "net/http/server.h"
#include "node/auth/logins.h"
#include "node/http/console.h"

namespace quadraft::node {

class ConsoleHandler {
 public:
  struct Parts {
    NodeId id;
    Logins& logins;
    // Empty if the program was built without the console.
    std::span<const ConsoleFile> console;
  };
  explicit ConsoleHandler(Parts parts) : parts_(parts) {}

  void Greeting(http::Request request, http::ResponseWriter writer);
  void Console(http::Request request, http::ResponseWriter writer);
  void OpenApi(http::Request request, http::ResponseWriter writer);

 private:
  const Parts parts_;
  // The OpenAPI document. It is empty until a client first asks for it.
  std::string openapi_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HTTP_CONSOLE_HANDLER_H_
