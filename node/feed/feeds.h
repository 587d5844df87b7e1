// The change feed of one node (docs/feeds.md). It owns the write hints, the shared rounds, the
// named feeds and the consumers, and connects them to the node's hooks.
#ifndef QUADRAFT_NODE_FEED_FEEDS_H_
#define QUADRAFT_NODE_FEED_FEEDS_H_

#include "node/base/service.h"
#include "node/feed/write_hints.h"

namespace quadraft::node {

class Feeds : public Service {
 public:
  Feeds(Env& env, TaskScope& tasks, RpcEndpoint& rpc, Shards& shards)
      : hints_(env, tasks, rpc, shards) {}

  WriteHints& hints() { return hints_; }

  void OnShardsChanged() override { hints_.OnShardsChanged(); }
  void EndStreams() override { hints_.StopAnswering(); }

 private:
  WriteHints hints_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_FEED_FEEDS_H_
