// Serves /changes and /feeds (docs/feeds.md).
#ifndef QUADRAFT_NODE_HTTP_FEED_HANDLER_H_
#define QUADRAFT_NODE_HTTP_FEED_HANDLER_H_

#include <string>

#include "core/base/task.h"
#include "net/http/server.h"

namespace quadraft::node {

class Feeds;

class FeedHandler {
 public:
  struct Parts {
    TaskScope& tasks;
    Feeds& feeds;
  };
  explicit FeedHandler(Parts parts) : parts_(parts) {}

  void ChangesPage(http::Request request, http::ResponseWriter writer);
  // Serves /feeds and all paths below it.
  void FeedsPage(http::Request request, http::ResponseWriter writer);

 private:
  Task<void> Answer(http::Request request, http::ResponseWriter writer);
  Task<StatusOr<http::Response>> Respond(const http::Request& request);
  Task<StatusOr<http::Response>> Create(std::string name, const http::Request& request);

  const Parts parts_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HTTP_FEED_HANDLER_H_
