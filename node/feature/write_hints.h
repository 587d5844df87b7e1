// Lets any part of a node wait until some shard of the cluster has written.
//
//   WriteHints& hints = context.services.Get<WriteHints>();
//   while (true) {
//     const uint64_t seen = hints.count();
//     ... take a timestamp, and read the changes up to it ...
//     co_await hints.After(seen, clock.Now() + seconds(10));
//   }
//
// A local replica gives a hint when it applies a write. For the other shards, this node keeps one
// request open at each node that holds any, which answers once a shard that it leads has written.
// A hint may come without a write, and it is late or lost while a leader cannot be reached, so a
// caller that must not stall passes a deadline.
//
// Nothing is observed or sent before the first wait, or later than kLinger after the last one.
// Use this class on the event loop only.
#ifndef QUADRAFT_NODE_FEATURE_WRITE_HINTS_H_
#define QUADRAFT_NODE_FEATURE_WRITE_HINTS_H_

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "core/base/task.h"
#include "core/env/env.h"
#include "node/base/rpc.h"
#include "node/base/service.h"
#include "node/base/signal.h"

namespace quadraft::node {

class Shard;
class Shards;

class WriteHints : public Service {
 public:
  // A node answers a request after this time even if it has not written.
  static constexpr Duration kRequestLife = seconds(20);
  static constexpr Duration kLinger = seconds(60);
  // A node that has failed to answer is asked again after this time.
  static constexpr Duration kRetryDelay = milliseconds(500);

  // The references must outlive this object, and `tasks` must be destroyed before it.
  WriteHints(Env& env, TaskScope& tasks, RpcEndpoint& rpc, Shards& shards);

  // Returns the number of hints so far.
  uint64_t count() const { return hinted_.count(); }
  // Returns once a shard may have written since count() was `seen`, or at `deadline`.
  Task<void> After(uint64_t seen, MonotonicTime deadline);
  // Wakes this node's waiters as a write would.
  void Nudge() { hinted_.Notify(); }

  void OnShardsChanged() override;
  void EndStreams() override { StopAnswering(); }
  void StopAnswering();

 private:
  struct Peer {
    // What the node last answered.
    std::string version;
    bool asking = false;
  };

  void Use();
  bool InUse() const;
  void ObserveShards();
  void OnWrite(const Shard& shard);
  std::set<NodeId> RemoteHolders() const;
  void AskPeers();
  Task<void> Ask(NodeId node);
  Task<void> Answer(std::string known, RpcEndpoint::Reply reply);
  std::string Version() const;

  Env& env_;
  TaskScope& tasks_;
  RpcEndpoint& rpc_;
  Shards& shards_;
  Signal hinted_;
  // This counts the writes of the shards that this node leads.
  Signal led_;
  // It tells the counts of this process from those of earlier ones, and is zero before any use.
  uint64_t incarnation_ = 0;
  // Each waiter holds a copy.
  const std::shared_ptr<bool> waiting_ = std::make_shared<bool>(true);
  MonotonicTime used_until_;
  // Writes are observed.
  bool active_ = false;
  bool stopping_ = false;
  std::set<GroupId> observed_;
  std::map<NodeId, Peer> peers_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_FEATURE_WRITE_HINTS_H_
