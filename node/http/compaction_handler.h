// Serves /compact, with which an administrator compacts all nodes and erases deleted data.
#ifndef QUADRAFT_NODE_HTTP_COMPACTION_HANDLER_H_
#define QUADRAFT_NODE_HTTP_COMPACTION_HANDLER_H_

#include <string>

#include "core/base/task.h"
#include "net/http/server.h"

namespace quadraft::node {

class Compaction;

class CompactionHandler {
 public:
  struct Parts {
    TaskScope& tasks;
    Compaction& compaction;
  };
  explicit CompactionHandler(Parts parts) : parts_(parts) {}

  void CompactPage(http::Request request, http::ResponseWriter writer);

 private:
  Task<void> Report(std::string accept, http::ResponseWriter writer);

  const Parts parts_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HTTP_COMPACTION_HANDLER_H_
