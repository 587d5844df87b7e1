// What an erasure (node/cluster/compaction.h) does about named feeds.
//
// The copies that consumers keep should lose the erased data too, and a feed cannot read changes
// whose versions are gone. So the erasure takes a timestamp, and waits until each feed has
// acknowledged its last change up to there. It then moves the feed's cursor to that timestamp.
#ifndef QUADRAFT_NODE_FEED_FEED_ERASURE_H_
#define QUADRAFT_NODE_FEED_FEED_ERASURE_H_

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "node/base/service.h"
#include "node/feed/named_feeds.h"

namespace quadraft::node {

class FeedErasure {
 public:
  static constexpr Duration kPollInterval = milliseconds(100);
  // Even a forced erasure waits this long, which suffices for a consumer that is current.
  static constexpr Duration kForcedWait = seconds(2);
  // The error names at most this many feeds.
  static constexpr size_t kNamedInErrorMax = 20;

  FeedErasure(const FeatureContext& context, NamedFeeds& named)
      : context_(context), named_(named) {}

  // Returns the timestamp up to which the replicas may give up versions, or zero for all. Returns
  // Aborted with the names of the feeds that were still behind after `blocked_timeout`.
  Task<StatusOr<Timestamp>> AwaitFeeds(ErasureRequest request);
  // Replaces each value of a filter that no quad has any more by its digest.
  Task<Status> RedactFilters(Timestamp at);

 private:
  // The timestamp of a feed's last change up to the erasure, as found for the cursor `from`.
  struct LastChange {
    Cursor from;
    Timestamp at;
  };
  using LastChanges = std::map<std::string, LastChange>;

  std::vector<std::string> FeedsBehind(Timestamp through);
  // Moves the feed's cursor to `through` if it has acknowledged its changes, or has lost them, or
  // if `force` is set. Otherwise it does nothing.
  Task<Status> TryPass(std::string name, Cursor through, bool force, LastChanges* known);
  Task<StatusOr<Timestamp>> FindLastChange(NamedFeed feed, std::string dataset_id,
                                           Timestamp through);
  Task<StatusOr<bool>> HasQuad(txn::ReadPattern pattern, Timestamp at);

  const FeatureContext& context_;
  NamedFeeds& named_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_FEED_FEED_ERASURE_H_
