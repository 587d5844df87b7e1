// Takes snapshots of the dataset in a cluster with several shards. A snapshot may span any number
// of shards, can be taken on any node, and includes everything that was committed before it was
// requested.
//
//   StatusOr<ReadSnapshot> now = co_await snapshots.Take(reads, deadline);
//   now->dataset.view  // All shards as one (store/index/union_view.h).
//
// A snapshot is a timestamp from the oracle. The leaders of the shards close that timestamp, so
// that they write nothing more at or below it, and this node's replicas apply the earlier writes.
// The snapshot then waits for the prepared transactions that affect its reads.
#ifndef QUADRAFT_NODE_TXN_CROSS_SHARD_SNAPSHOTS_H_
#define QUADRAFT_NODE_TXN_CROSS_SHARD_SNAPSHOTS_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "core/base/task.h"
#include "core/env/env.h"
#include "core/txn/lock_table.h"
#include "core/txn/write_set.h"
#include "node/shard/content_tag.h"
#include "node/shard/shards.h"
#include "node/txn/oracle.h"
#include "node/txn/partial_commits.h"
#include "node/txn/transactions.h"

namespace quadraft::node {

struct ReadSnapshot {
  Timestamp at;
  DatasetView dataset;
};

class CrossShardSnapshots {
 public:
  static constexpr Duration kAttemptTimeout = seconds(1);
  static constexpr Duration kRetryDelay = milliseconds(10);
  // A snapshot that is taken in the background is given up after this time.
  static constexpr Duration kRenewTimeout = seconds(1);
  // Local reads that have to leave out a transaction take such a snapshot at most this often.
  static constexpr Duration kLocalRenewInterval = seconds(1);

  // `tasks` are destroyed before this object.
  CrossShardSnapshots(Env& env, Shards& shards, Oracle& oracle, Transactions& transactions,
                      TaskScope& tasks, int64_t clock_drift_ppm_max)
      : env_(env),
        shards_(shards),
        oracle_(oracle),
        transactions_(transactions),
        tasks_(tasks),
        clock_drift_ppm_max_(clock_drift_ppm_max),
        partial_commits_(shards) {}

  // Every quad that the caller reads must match one of `reads`, and {{}} matches all. The quads of
  // other subjects may be of any age. Returns Unavailable if some shard could not be read in time.
  Task<StatusOr<ReadSnapshot>> Take(std::vector<txn::ReadPattern> reads, MonotonicTime deadline);
  // Like Take, but the snapshot may miss what was committed within the last `bound`. It returns the
  // last snapshot of the whole dataset at once if that is recent enough, and renews it in the
  // background after half of the bound.
  Task<StatusOr<ReadSnapshot>> TakeRecent(std::vector<txn::ReadPattern> reads, Duration bound,
                                          MonotonicTime deadline);
  // Returns what this node has applied, without waiting, at the highest timestamp that shows no
  // transaction in part. A shard that lags lacks whole updates. If some shard no longer keeps that
  // timestamp, each shard is read as it is.
  ReadSnapshot Local(const std::vector<txn::ReadPattern>& reads);

  // Returns how many calls of TakeRecent were answered without asking another node.
  uint64_t reused() const { return reused_; }

 private:
  // A timestamp up to which this node has applied every write of every shard.
  struct Whole {
    Timestamp at;
    // The snapshot has everything that was committed before this time.
    MonotonicTime asked;
  };

  using Views = std::map<ShardId, std::shared_ptr<const store::ReadView>>;

  void Renew();
  Task<void> TakeWhole();
  StatusOr<DatasetView> ContentAt(Timestamp at) const;
  std::vector<ShardRef> ShardsOf(const std::vector<txn::ReadPattern>& reads) const;
  Task<StatusOr<ReadSnapshot>> TakeAt(Timestamp at, std::vector<ShardRef> asked,
                                      std::shared_ptr<const txn::Footprint> locks,
                                      MonotonicTime deadline);
  Task<Status> WaitFor(Shard& shard, LogIndex index, std::shared_ptr<const txn::Footprint> locks,
                       Timestamp at, MonotonicTime deadline);
  DatasetView ContentOf(Views views, Timestamp at) const;

  Env& env_;
  Shards& shards_;
  Oracle& oracle_;
  Transactions& transactions_;
  TaskScope& tasks_;
  const int64_t clock_drift_ppm_max_;
  PartialCommits partial_commits_;
  std::optional<Whole> whole_;
  bool renewing_ = false;
  uint64_t reused_ = 0;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_TXN_CROSS_SHARD_SNAPSHOTS_H_
