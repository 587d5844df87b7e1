// Takes the views of this node's replicas at one timestamp, for its own readers and for those of
// other nodes.
#ifndef QUADRAFT_NODE_TXN_SHARD_VIEWS_H_
#define QUADRAFT_NODE_TXN_SHARD_VIEWS_H_

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "core/base/task.h"
#include "core/txn/lock_table.h"
#include "node/shard/shards.h"
#include "node/txn/transactions.h"
#include "store/read/read_view.h"

namespace quadraft::node {

// What a shard adds to the description of a dataset at a timestamp.
struct ShardSummary {
  Hash128 digest;
  uint64_t quads = 0;
  // If this is false, the digest is not known and `quads` is the latest count.
  bool exact = true;
  // The shard's newest write, or the timestamp if that is lower.
  Timestamp written;
  // The latest counts of the shard's sessions and of their outcomes, which have no versions.
  uint64_t sessions = 0, outcomes = 0;

  static ShardSummary Of(const store::GraphState& state, Timestamp at);
  // Returns a value that changes with each write to the shard, or nullopt if the digest is unknown.
  std::optional<Hash128> Version() const;
  void Add(const ShardSummary& other);
};

struct ShardView {
  std::shared_ptr<const store::ReadView> view;
  ShardSummary summary;

  // Returns HistoryGone (changes.h), which is FailedPrecondition, if `state`
  // no longer keeps the versions of `at`.
  static StatusOr<ShardView> At(const store::GraphState& state, Timestamp at);
  static ShardView Latest(const store::GraphState& state);
};

using ShardViews = std::map<ShardId, ShardView>;

// Returns the quiet mark of a group that holds for the reader's timestamp, or zero.
using QuietIndexOf = std::function<LogIndex(GroupId)>;

// Has the leaders of `asked` close the timestamp, and waits until the local replicas have applied
// the earlier writes and the decisions of the prepared transactions that `locks` reads. Returns
// Unavailable if that takes too long, or if this node has no replica of one of the shards.
//
// A replica that has closed the timestamp before (Shard::closed) does not ask its leader. It still
// waits for the prepared transactions.
//
// At timestamp zero it reads the latest state of one shard, and returns Unavailable instead of
// waiting for a transaction, since new ones might keep coming.
Task<StatusOr<ShardViews>> TakeShardViews(Env& env, Shards& shards, Transactions& transactions,
                                          std::vector<ShardRef> asked, Timestamp at,
                                          std::shared_ptr<const txn::Footprint> locks,
                                          MonotonicTime deadline);

// Like TakeShardViews, for a caller that reads only quads. A replica for which `quiet` has a mark
// does not ask its leader either. At a timestamp other than zero, the views also show internal
// quads if `with_internal` is true.
Task<StatusOr<ShardViews>> TakeQuadViews(Env& env, Shards& shards, Transactions& transactions,
                                         std::vector<ShardRef> asked, Timestamp at,
                                         std::shared_ptr<const txn::Footprint> locks,
                                         MonotonicTime deadline, QuietIndexOf quiet,
                                         bool with_internal = false);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_TXN_SHARD_VIEWS_H_
