// Validates a graph against the SHACL shapes in a request's body (docs/shacl.md).
#ifndef QUADRAFT_NODE_HTTP_VALIDATION_HANDLER_H_
#define QUADRAFT_NODE_HTTP_VALIDATION_HANDLER_H_

#include "core/base/task.h"
#include "core/env/env.h"
#include "net/http/server.h"
#include "node/cluster/live_settings.h"
#include "node/http/query_handler.h"

namespace quadraft::node {

class ValidationHandler {
 public:
  struct Parts {
    Env& env;
    TaskScope& tasks;
    LiveSettings& settings;
    QueryHandler& query_handler;
  };
  explicit ValidationHandler(Parts parts) : parts_(parts) {}

  void Validate(http::Request request, http::ResponseWriter writer);

 private:
  Task<void> Serve(http::Request request, http::ResponseWriter writer);

  const Parts parts_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HTTP_VALIDATION_HANDLER_H_
