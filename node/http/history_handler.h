// Serves GET /diff and PATCH /store (docs/history.md).
#ifndef QUADRAFT_NODE_HTTP_HISTORY_HANDLER_H_
#define QUADRAFT_NODE_HTTP_HISTORY_HANDLER_H_

#include "core/base/task.h"
#include "core/env/env.h"
#include "net/http/server.h"

namespace quadraft::node {

class Diffs;
class UpdateHandler;

class HistoryHandler {
 public:
  struct Parts {
    Env& env;
    TaskScope& tasks;
    Diffs& diffs;
    UpdateHandler& updates;
    // Whether the audit log wants the graphs that a request names.
    bool audited = false;
  };
  explicit HistoryHandler(Parts parts) : parts_(parts) {}

  void Diff(http::Request request, http::ResponseWriter writer);
  void Patch(http::Request request, http::ResponseWriter writer);

 private:
  // Returns an error only while it still has the writer.
  Task<Status> ApplyPatch(http::Request& request, http::ResponseWriter& writer);
  Task<void> ServePatch(http::Request request, http::ResponseWriter writer);

  const Parts parts_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HTTP_HISTORY_HANDLER_H_
