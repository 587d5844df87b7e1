// The parts of a node that the change feed uses. They outlive it, and `tasks` is destroyed first.
#ifndef QUADRAFT_NODE_FEED_PARTS_H_
#define QUADRAFT_NODE_FEED_PARTS_H_

#include <functional>

#include "core/base/task.h"
#include "core/env/env.h"
#include "core/http/message.h"
#include "node/feed/cursor.h"

namespace quadraft::node {

class Access;
class Changes;
class ClusterMetadata;
class Draining;
class LiveSettings;
class Queries;
struct QueryResources;
class ReadSnapshots;
class RpcEndpoint;
class Shards;
class VersionHolds;

struct FeedParts {
  Env& env;
  TaskScope& tasks;
  RpcEndpoint& rpc;
  Shards& shards;
  ReadSnapshots& snapshots;
  Changes& changes;
  VersionHolds& holds;
  ClusterMetadata& metadata;
  LiveSettings& settings;
  Access& access;
  Queries& queries;
  const QueryResources& resources;
  const Draining& draining;
  // Returns Unauthenticated if the request's credentials are no longer valid.
  std::function<Task<Status>(http::Request)> check_login;
  // Makes the node ask its services again which versions they hold.
  std::function<void()> holds_changed;
  // Returns the timestamp up to which the running erasure gives up versions.
  std::function<Timestamp()> erased_through;

  // Returns the cluster metadata as this node has applied it.
  const txn::RecordTable& records() const;
};

// How long a request or a round of the feed waits for a timestamp.
inline constexpr Duration kFeedTimestampTimeout = seconds(5);

// Returns a cursor without a scope that covers every update acknowledged before the call. This
// node's accounts are then at least as new as that cursor. The error is Unavailable.
Task<StatusOr<Cursor>> PresentCursor(const FeedParts& parts);

// Does the same for a new request, after this node has applied all of the cluster metadata. Returns
// FailedPrecondition if the cluster cannot offer the feed yet.
Task<StatusOr<Cursor>> PresentCursorForRequest(const FeedParts& parts);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_FEED_PARTS_H_
