// Serves /indexes (docs/indexes.md).
#ifndef QUADRAFT_NODE_HTTP_INDEX_HANDLER_H_
#define QUADRAFT_NODE_HTTP_INDEX_HANDLER_H_

#include <functional>

#include "core/base/task.h"
#include "net/http/server.h"
#include "node/cluster/live_settings.h"

namespace quadraft::node {

class Indexes;

class IndexHandler {
 public:
  struct Parts {
    TaskScope& tasks;
    LiveSettings& settings;
    Indexes& indexes;
  };
  explicit IndexHandler(Parts parts) : parts_(parts) {}

  // Serves every path below /indexes. The method says what the request asks for.
  void IndexesPage(http::Request request, http::ResponseWriter writer);

 private:
  Task<void> Serve(http::Request request, http::ResponseWriter writer);
  Task<StatusOr<http::Response>> Answer(const http::Request& request, std::function<bool()> wanted);

  const Parts parts_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HTTP_INDEX_HANDLER_H_
