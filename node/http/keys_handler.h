// Serves /keys (docs/encryption.md).
#ifndef QUADRAFT_NODE_HTTP_KEYS_HANDLER_H_
#define QUADRAFT_NODE_HTTP_KEYS_HANDLER_H_

#include <string>

#include "core/base/task.h"
#include "core/env/env.h"
#include "net/http/server.h"

namespace quadraft::node {

class Keys;

class KeysHandler {
 public:
  struct Parts {
    Env& env;
    TaskScope& tasks;
    Keys& keys;
    // How long a request waits for a leader.
    Duration leader_timeout;
  };
  explicit KeysHandler(Parts parts) : parts_(parts) {}

  // POST begins a rotation first. Every method is answered with the report.
  void KeysPage(http::Request request, http::ResponseWriter writer);

 private:
  Task<void> Serve(bool rotates, std::string accept, http::ResponseWriter writer);

  const Parts parts_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HTTP_KEYS_HANDLER_H_
