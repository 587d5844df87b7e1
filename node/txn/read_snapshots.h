// The one source of views of the dataset, for queries, updates of several shards, and backups.
//
//   ReadRequest read{.read_set = WholeDataset(), .deadline = deadline};
//   QR_CO_ASSIGN_OR_RETURN(const ReadSnapshot snapshot, co_await snapshots.Take(std::move(read)));
//
// With one shard a snapshot is the latest state behind a read barrier. With several it is the state
// of all shards at one timestamp (cross_shard_snapshots.h). Use it on the event loop only.
#ifndef QUADRAFT_NODE_TXN_READ_SNAPSHOTS_H_
#define QUADRAFT_NODE_TXN_READ_SNAPSHOTS_H_

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/task.h"
#include "core/env/env.h"
#include "node/base/wakeup.h"
#include "node/shard/shards.h"
#include "node/txn/cross_shard_snapshots.h"
#include "sparql/protocol/protocol.h"

namespace quadraft::node {

// How far a snapshot may be behind what is committed.
struct Freshness {
  sparql::Consistency consistency = sparql::Consistency::kLinearizable;
  // The greatest age that kBounded allows.
  Duration bound{0};
  // If this is set, the snapshot has exactly the commits up to this timestamp.
  std::optional<Timestamp> at;
  // If this is set, the last mark at or before this time (marks.h) takes the place of `at`.
  std::optional<WallTime> at_time;
  // Unless this is zero, the snapshot has a closed timestamp that is at least as high.
  Timestamp after;
  static Freshness Of(const sparql::RequestOptions& options) {
    return {options.consistency, milliseconds(options.max_staleness_ms), options.at,
            options.at_time, options.after};
  }
};

// Returns the read set that covers every quad.
inline std::vector<txn::ReadPattern> WholeDataset() { return {{}}; }

struct ReadRequest {
  // Every quad that the reader looks at must match one of these. Other quads may be of any age.
  std::vector<txn::ReadPattern> read_set;
  Freshness freshness;
  MonotonicTime deadline = MonotonicTime::max();
  // How long to go on asking shards that cannot answer, if that is less than the deadline leaves.
  std::optional<Duration> retry_timeout;
  // A reader that can be cancelled sets this flag and then calls Wake. Both may be null.
  const std::atomic<bool>* cancelled = nullptr;
  std::shared_ptr<Wakeup> wakeup;
  // A remote shard is opened when it is first read, unless this is set. Then Take opens all shards
  // of the read set, which keep their versions for as long as the snapshot lives. Only then are the
  // digest and the count of a dataset with remote shards known.
  bool opens_all = false;
  // Only a restore itself may read a cluster that it has closed (node/shard/restore_mark.h).
  bool restores = false;
  // The reader uses only the view, and neither the timestamp nor the digest or the counts.
  bool only_view = false;
  // Unless this is empty, the reader looks at no quad outside these patterns, and expects few. If
  // some lie on other nodes, the snapshot may then be a copy of just those quads.
  std::vector<txn::ReadPattern> selective;
  // If this is set, a linearizable snapshot may ask key indexes which shards the reader needs.
  KeyLookupsAt key_lookups = nullptr;
};

class ReadSnapshots {
 public:
  // `cross_shard` is used only while the cluster is stamped (Shards::stamped).
  ReadSnapshots(Env& env, Shards& shards, CrossShardSnapshots* cross_shard)
      : env_(env), shards_(shards), cross_shard_(cross_shard) {}

  // Returns Unavailable if no snapshot as fresh as that can be had in time, and on a witness. It
  // returns InvalidArgument for a moment that the cluster has not reached, and HistoryGone
  // (changes.h) for one that it no longer keeps.
  Task<StatusOr<ReadSnapshot>> Take(ReadRequest request);
  // Waits until this node's accounts are no older than the data of a snapshot that Take has
  // returned for a request with the same freshness. That snapshot's timestamp may spare the wait.
  Task<Status> AwaitAccounts(ReadRequest request, Timestamp taken_at = Timestamp());
  // Returns true if this node has applied all that the system group had committed when `fresh` was
  // allocated.
  bool HasAccountsAsOf(Timestamp fresh) const {
    return cross_shard_->oracle().HasAppliedAsOf(fresh);
  }
  // The same for a reader without a login, who only needs to know whether logins are required.
  Task<Status> AwaitOpenAccess(Freshness freshness, MonotonicTime deadline);

  // A dataset has no moment before its start (marks.h). The first returns the error that replaces
  // a `failure` of Take if that recommends such a moment. The second refuses a snapshot of one, or
  // raises a timestamp that the reader did not choose.
  Status ErrorInDataset(std::string_view id, const Freshness& freshness,
                        const Status& failure) const;
  Status FitToDataset(std::string_view id, const Freshness& freshness, bool only_view,
                      ReadSnapshot* snapshot) const;
  // Returns true if a node that knows of no further dataset cannot rule out that `stale`, which it
  // has just taken, has the quads of one.
  bool MayShowUnknownDatasets(const DatasetView& stale, bool opens_all) const;

  // Returns false if a caller need not compute the read set, and may pass an empty one.
  bool uses_read_set() const { return shards_.stamped() || shards_.awaits_directory(); }
  const Shards& shards() const { return shards_; }
  size_t shard_count() const { return shards_.size(); }
  bool has_families() const { return shards_.partitioner().has_families(); }
  // Tells the placer which shards a query reads together.
  void CountJoin(const std::vector<txn::ReadPattern>& patterns) { shards_.CountJoin(patterns); }
  bool has_data() const { return !shards_.system().is_witness(); }
  // Returns how many bounded reads of several shards asked no other node.
  uint64_t reused() const { return cross_shard_->reused(); }

  // Refuses local reads until `caught_up` has returned true. A node that has just joined may have
  // data and still lack the cluster's settings and rights.
  void RefuseLocalReadsUntil(std::function<bool()> caught_up) { caught_up_ = std::move(caught_up); }

 private:
  const txn::RecordTable& records() const { return shards_.system().state().records(); }
  Task<Status> AwaitSystemShard(const ReadRequest& request);
  Task<Status> AwaitTimestamp(Timestamp needed, ReadRequest request);
  Task<StatusOr<ReadSnapshot>> TakeAtTime(ReadRequest request);
  Task<StatusOr<ReadSnapshot>> TakeStamped(ReadRequest& request);

  Env& env_;
  Shards& shards_;
  CrossShardSnapshots* const cross_shard_;
  std::function<bool()> caught_up_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_TXN_READ_SNAPSHOTS_H_
