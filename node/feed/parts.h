// What all classes of the change feed need from their node.
#ifndef QUADRAFT_NODE_FEED_PARTS_H_
#define QUADRAFT_NODE_FEED_PARTS_H_

#include <functional>

#include "core/http/message.h"
#include "node/feature/context.h"
#include "node/feed/cursor.h"

namespace quadraft::node {

// Returns Unauthenticated if the request's credentials are no longer valid.
using FeedLoginCheck = std::function<Task<Status>(http::Request)>;

// How long a request or a round of the feed waits for a timestamp.
inline constexpr Duration kFeedTimestampTimeout = seconds(5);

// Returns a cursor without a scope that covers every update acknowledged before the call. This
// node's accounts are then at least as new as that cursor. The error is Unavailable.
Task<StatusOr<Cursor>> PresentCursor(const FeatureContext& context);

// Does the same for a new request, after this node has applied all of the cluster metadata. Returns
// FailedPrecondition if the cluster cannot offer the feed yet.
Task<StatusOr<Cursor>> PresentCursorForRequest(const FeatureContext& context);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_FEED_PARTS_H_
