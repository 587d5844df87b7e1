// The part of Node that wires the change feed.
#include "node/feed/feeds.h"
#include "node/node.h"

namespace quadraft::node {

void Node::MakeFeeds() { feeds_ = AddService<Feeds>(env_, tasks_, *rpc_, *shards_); }

}  // namespace quadraft::node
