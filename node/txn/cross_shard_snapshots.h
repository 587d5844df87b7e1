// Takes snapshots of the dataset in a cluster with several shards. A snapshot may span any number
// of shards, can be taken on any node, and includes everything that was committed before it was
// requested.
//
//   StatusOr<ReadSnapshot> now = co_await snapshots.Take(reads, deadline);
//   now->dataset.view  // All shards as one (store/index/union_view.h).
//
// A snapshot is a timestamp from the oracle. The leaders of the shards close that timestamp, so
// that they write nothing more at or below it, and this node's replicas apply the earlier writes.
// The leader of a quiet shard has done so in advance (quiet_marks.h). The snapshot then waits for
// the prepared transactions that affect its reads. A shard that this node does not hold is read in
// the same way by one of its replicas (remote_shards.h).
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
#include "node/txn/key_entries.h"
#include "node/txn/oracle.h"
#include "node/txn/partial_commits.h"
#include "node/txn/remote_shards.h"
#include "node/txn/transactions.h"

namespace quadraft::node {

struct ReadSnapshot {
  Timestamp at;
  DatasetView dataset;
};

// Returns what stands in for the digest of a snapshot whose content is not known as a whole.
inline Hash128 DigestOfMoment(Timestamp at) { return Fingerprint(StrCat("moment ", at)); }

class CrossShardSnapshots {
 public:
  static constexpr Duration kAttemptTimeout = seconds(1);
  static constexpr Duration kRetryDelay = milliseconds(10);
  // A snapshot that is taken in the background is given up after this time.
  static constexpr Duration kRenewTimeout = seconds(1);
  // Local reads that have to leave out a transaction take such a snapshot at most this often.
  static constexpr Duration kLocalRenewInterval = seconds(1);

  // A read without a timestamp begins anew at most this often because shards split or merge.
  static constexpr int kLatestAttemptsMax = 16;

  // In an elastic cluster with more shards than this, a snapshot has one part for each run of
  // shards that it does not read. Its cost then depends only on the shards that it names.
  static constexpr size_t kSeparatePartsMax = 32;

  // `tasks` are destroyed before this object.
  CrossShardSnapshots(Env& env, Shards& shards, Oracle& oracle, Transactions& transactions,
                      RemoteShards& remote, TaskScope& tasks, int64_t clock_drift_ppm_max)
      : env_(env),
        shards_(shards),
        oracle_(oracle),
        transactions_(transactions),
        remote_(remote),
        tasks_(tasks),
        clock_drift_ppm_max_(clock_drift_ppm_max),
        partial_commits_(shards) {}

  // Every quad that the caller reads must match one of `reads`, and {{}} matches all. The quads of
  // other subjects may be of any age. Returns Unavailable if some shard could not be read in time.
  // `opens_all` is that of ReadRequest.
  Task<StatusOr<ReadSnapshot>> Take(std::vector<txn::ReadPattern> reads, MonotonicTime deadline,
                                    bool opens_all = false) {
    return TakeSelective(std::move(reads), deadline, opens_all, {}, nullptr);
  }
  // Like Take, with two further members of ReadRequest.
  Task<StatusOr<ReadSnapshot>> TakeSelective(std::vector<txn::ReadPattern> reads,
                                             MonotonicTime deadline, bool opens_all,
                                             std::vector<txn::ReadPattern> selective,
                                             KeyLookupsAt key_lookups) {
    return TakeWanted(
        {.stale = false, .selective = std::move(selective), .key_lookups = std::move(key_lookups)},
        std::move(reads), deadline, opens_all);
  }
  // Like Take, at the timestamp `past` if that is set. Returns InvalidArgument if the cluster has
  // not reached it, and HistoryGone (changes.h) if its versions are gone.
  Task<StatusOr<ReadSnapshot>> TakeAt(std::optional<Timestamp> past,
                                      std::vector<txn::ReadPattern> reads, MonotonicTime deadline,
                                      bool opens_all);
  // Like Take, for reads of one shard of a classic cluster, which need no timestamp. The snapshot
  // has only that shard. Returns nullopt for other reads, and if one attempt is not enough.
  Task<std::optional<ReadSnapshot>> TakeOfOneShard(const std::vector<txn::ReadPattern>& reads,
                                                   MonotonicTime deadline);
  // Like Take, but the snapshot may miss what was committed within the last `bound`. It returns the
  // last snapshot of the whole dataset at once if that is recent enough, and renews it in the
  // background after half of the bound. Otherwise it does the same with the last timestamps at
  // which it has read the shards of `reads`, whose replicas then need not ask their leaders. The
  // snapshot's timestamp is at least `after`.
  Task<StatusOr<ReadSnapshot>> TakeRecent(std::vector<txn::ReadPattern> reads, Duration bound,
                                          MonotonicTime deadline, bool opens_all = false,
                                          Timestamp after = {});
  // Returns a snapshot at a closed timestamp of at least `after`. It is a recent one if the
  // cluster can give that, and otherwise of any age.
  Task<StatusOr<ReadSnapshot>> TakeAfter(Timestamp after, std::vector<txn::ReadPattern> reads,
                                         MonotonicTime deadline, bool opens_all);
  // Says that the oracle has handed out this timestamp, so that a read of it needs no new one.
  void NoteGranted(Timestamp granted) { granted_ = granted > granted_ ? granted : granted_; }
  // Returns what this node has applied, without waiting, at the highest timestamp that shows no
  // transaction in part. A shard that lags lacks whole updates. If some shard no longer keeps that
  // timestamp, each shard is read as it is.
  // Every shard that `reads` names must be local.
  ReadSnapshot Local(const std::vector<txn::ReadPattern>& reads);

  // Like Local, for any shards. Each replica that is asked serves what it has applied, so a
  // transaction may show in part.
  Task<StatusOr<ReadSnapshot>> TakeLatest(std::vector<txn::ReadPattern> reads, bool opens_all);

  // Call this whenever the directory has changed.
  void FollowShards();

  // Returns how many calls of TakeRecent were answered without asking another node.
  uint64_t reused() const { return reused_; }
  const Oracle& oracle() const { return oracle_; }

 private:
  // A timestamp up to which this node has applied every write of every shard.
  struct Whole {
    Timestamp at;
    // The snapshot has everything that was committed before this time.
    MonotonicTime asked;
  };

  // The last timestamp at which this node has read one shard for a stale read.
  struct Recent {
    Whole grant;
    bool renewing = false;
  };

  // The timestamp that a reader wants. By default that is a new one.
  struct Wanted {
    std::optional<Timestamp> past;
    // The reader has taken `past` from `recent_`, and takes a new timestamp if it fails.
    bool stale;
    std::vector<txn::ReadPattern> selective;
    KeyLookupsAt key_lookups = nullptr;
    // This becomes DatasetView::copied_bytes.
    uint64_t copied_bytes = 0;
  };

  // The shards that a reader looks at.
  struct Asked {
    std::vector<ShardRef> local, remote;
    // The buckets of the subjects that the reader names.
    std::vector<uint32_t> buckets;

    void TreatAllAsRemote(const Shards& shards);
  };

  static bool ReadsWholeDataset(const std::vector<txn::ReadPattern>& reads);
  Task<StatusOr<ReadSnapshot>> TakeWanted(Wanted wanted, std::vector<txn::ReadPattern> reads,
                                          MonotonicTime deadline, bool opens_all);
  // Takes the views of local shards for a reader of quads.
  Task<StatusOr<ShardViews>> LocalViews(std::vector<ShardRef> shards, Timestamp at,
                                        std::shared_ptr<const txn::Footprint> locks,
                                        MonotonicTime deadline);
  // These three are in selective_snapshots.cc. The first takes `key_lookups` and `selective` out
  // of `wanted`, so that only one attempt pays for them. It returns a snapshot that has only the
  // quads of `selective`, or nullopt if there are too many, if all their shards are local, or if
  // anything fails. The second returns null in the same cases.
  Task<std::optional<ReadSnapshot>> LocateAndCopy(Wanted& wanted, Timestamp at,
                                                  MonotonicTime deadline,
                                                  std::shared_ptr<const KeyLocations>* located);
  Task<std::shared_ptr<const KeyLocations>> LocateKeys(const KeyLookups& lookups, Timestamp at,
                                                       MonotonicTime deadline,
                                                       uint64_t* copied_bytes);
  Duration CopyTimeout(MonotonicTime deadline) const;
  // These four are in stale_snapshots.cc.
  std::optional<ReadSnapshot> ReuseWhole(const std::vector<txn::ReadPattern>& reads, Duration bound,
                                         Timestamp after);
  Task<std::optional<ReadSnapshot>> ReuseRecent(std::vector<txn::ReadPattern> reads, Duration bound,
                                                Timestamp after, MonotonicTime deadline,
                                                bool opens_all);
  Task<void> RenewRecent(ShardRef shard, Duration bound);
  Task<bool> CloseForStaleReads(ShardRef shard, Timestamp at, Duration bound);
  void Renew();
  Task<void> TakeWhole();
  StatusOr<DatasetView> ContentAt(Timestamp at) const;
  // With `distrusts_followers`, a local replica counts as remote unless it leads.
  Asked ShardsOf(const std::vector<txn::ReadPattern>& reads,
                 bool distrusts_followers = false) const;
  void CountAccesses(const Asked& asked);
  Task<StatusOr<ReadSnapshot>> WithRemote(ShardViews views, std::vector<ShardRef> remote,
                                          Timestamp at, const std::vector<txn::ReadPattern>& reads,
                                          bool opens_all, RemoteShards::ReadOptions options);
  // Returns the position of the first shard of each part of a snapshot, ascending from zero.
  std::vector<size_t> PartsFor(const ShardViews& views, const std::vector<ShardRef>& remote) const;
  ShardView Unread(const Shard& shard, Timestamp at) const;
  DatasetView ContentOf(ShardViews views, Timestamp at) const;

  Env& env_;
  Shards& shards_;
  Oracle& oracle_;
  Transactions& transactions_;
  RemoteShards& remote_;
  TaskScope& tasks_;
  const int64_t clock_drift_ppm_max_;
  PartialCommits partial_commits_;
  std::optional<Whole> whole_;
  std::map<ShardId, Recent> recent_;
  // The highest timestamp that the oracle is known to have handed out.
  Timestamp granted_;
  bool renewing_ = false;
  uint64_t reused_ = 0;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_TXN_CROSS_SHARD_SNAPSHOTS_H_
