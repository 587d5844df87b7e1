// Hands live queries to the change feed, and lets it check the logins of its streams again.
#ifndef QUADRAFT_NODE_HTTP_FEED_HANDLER_H_
#define QUADRAFT_NODE_HTTP_FEED_HANDLER_H_

#include "node/feed/feeds.h"
#include "node/http/authorizer.h"
#include "node/http/forwarded_scheme.h"
#include "node/http/query_handler.h"

namespace quadraft::node {

inline Task<Status> CheckLoginAgain(const FeatureContext* context, http::Request request) {
  TakeForwardedScheme(context->settings, &request);
  // A browser's session needs no further header for a request that only reads.
  request.method = "GET";
  http::Headers unused;
  Authorizer& authorizer = context->services.Get<Authorizer>();
  co_return co_await authorizer.Authorize(auth::kReadData, &request, &unused);
}

inline void ConnectFeeds(const FeatureContext& context) {
  Feeds& feeds = context.services.Get<Feeds>();
  feeds.CheckLoginsWith(std::bind_front(CheckLoginAgain, &context));
  context.services.Get<QueryHandler>().ServeLiveQueriesWith(
      std::bind_front(&Feeds::ServeLiveQuery, &feeds));
}

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HTTP_FEED_HANDLER_H_
