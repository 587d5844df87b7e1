// The part of CrossShardSnapshots that serves stale reads at timestamps which it has used before.
//
// Any timestamp that the oracle gave within the bound is correct for such a read. An old one is
// better than a new one, because the replicas that have closed it (Shard::closed) need no leader.
#include <algorithm>
#include <memory>
#include <utility>

#include "core/base/mutant.h"
#include "core/raft/lease.h"
#include "node/base/parallel_steps.h"
#include "node/txn/cross_shard_snapshots.h"
#include "node/txn/marks.h"

namespace quadraft::node {
namespace {

// From this bound on, all replicas of a remote shard close the timestamp of a stale read. A shorter
// bound ends before the reader could turn from a failed replica to another one.
constexpr Duration kAllReplicasFromBound = RemoteShards::kFirstAttemptTimeout;

// A local read with `after` prefers a timestamp of at most this age.
constexpr Duration kLocalAfterBound = seconds(2);
// No process runs for this long.
constexpr Duration kAnyAge = seconds(int64_t{1} << 30);

bool Covers(Timestamp reused, Timestamp after) {
  return reused >= after || QR_MUTANT("after-ignored-by-reused-snapshot");
}

Task<Status> WithoutResult(Task<bool> step) {
  co_await std::move(step);
  co_return OkStatus();
}

}  // namespace

std::optional<ReadSnapshot> CrossShardSnapshots::ReuseWhole(
    const std::vector<txn::ReadPattern>& reads, Duration bound, Timestamp after) {
  if (!whole_ || !Covers(whole_->at, after)) return std::nullopt;
  const Whole whole = *whole_;
  const Duration age = env_.clock().Now() - whole.asked;
  if (age > raft::LocalBound(bound, clock_drift_ppm_max_)) return std::nullopt;
  StatusOr<DatasetView> content = ContentAt(whole.at);
  if (!content.ok() || !content->exact) return std::nullopt;
  if (age > bound / 2) Renew();
  if (shards_.elastic()) CountAccesses(ShardsOf(reads));
  ++reused_;
  return ReadSnapshot{.at = whole.at, .dataset = *std::move(content)};
}

Task<std::optional<ReadSnapshot>> CrossShardSnapshots::ReuseRecent(
    std::vector<txn::ReadPattern> reads, Duration bound, Timestamp after, MonotonicTime deadline,
    bool opens_all) {
  const MonotonicTime now = env_.clock().Now();
  const Asked asked = ShardsOf(reads);
  // A replica that has closed a timestamp has closed all lower ones, so the lowest serves all.
  std::optional<Whole> lowest;
  std::vector<ShardRef> due;
  for (const auto* shards : {&asked.local, &asked.remote}) {
    for (const ShardRef ref : *shards) {
      const auto known = recent_.find(ref.id);
      if (known == recent_.end()) co_return std::nullopt;
      const Whole& grant = known->second.grant;
      if (!lowest || grant.at < lowest->at) lowest = grant;
      if (now - grant.asked > bound / 2 && !known->second.renewing) due.push_back(ref);
    }
  }
  if (!lowest || !Covers(lowest->at, after) || lowest->at <= remote_.refused_as_old() ||
      now - lowest->asked > raft::LocalBound(bound, clock_drift_ppm_max_)) {
    co_return std::nullopt;
  }
  for (const ShardRef ref : due) tasks_.Spawn(RenewRecent(ref, bound));
  const Wanted wanted{.past = lowest->at, .stale = true};
  const MonotonicTime until = std::min(deadline, now + kAttemptTimeout);
  StatusOr<ReadSnapshot> taken = co_await TakeWanted(wanted, std::move(reads), until, opens_all);
  if (!taken.ok()) co_return std::nullopt;
  // A reader that opens all shards wants their digest, which is known only for recent timestamps.
  if (opens_all && !taken->dataset.exact && bound != kAnyAge) co_return std::nullopt;
  if (asked.remote.empty()) ++reused_;
  co_return *std::move(taken);
}

Task<void> CrossShardSnapshots::RenewRecent(ShardRef shard, Duration bound) {
  recent_[shard.id].renewing = true;
  const MonotonicTime asked = env_.clock().Now();
  const StatusOr<Timestamp> at = co_await oracle_.AllocateTimestamp(asked + kRenewTimeout);
  bool closed = false;
  if (at.ok()) {
    NoteGranted(*at);
    closed = co_await CloseForStaleReads(shard, *at, bound);
  }
  const auto known = recent_.find(shard.id);
  if (known == recent_.end()) co_return;
  known->second.renewing = false;
  if (closed && *at > known->second.grant.at) known->second.grant = {.at = *at, .asked = asked};
}

Task<bool> CrossShardSnapshots::CloseForStaleReads(ShardRef shard, Timestamp at, Duration bound) {
  const StatusOr<Shard*> found = shards_.Find(shard);
  if (!found.ok()) co_return false;
  if (!(*found)->serves_own_reads()) {
    if (bound < kAllReplicasFromBound) co_return true;
    co_return co_await remote_.CloseOnReplicas(shard, at);
  }
  std::vector<ShardRef> one(1, shard);
  const auto no_locks = std::make_shared<txn::Footprint>();
  const MonotonicTime deadline = env_.clock().Now() + kRenewTimeout;
  const StatusOr<ShardViews> views = co_await LocalViews(std::move(one), at, no_locks, deadline);
  co_return views.ok();
}

Task<StatusOr<ReadSnapshot>> CrossShardSnapshots::TakeRecent(std::vector<txn::ReadPattern> reads,
                                                             Duration bound, MonotonicTime deadline,
                                                             bool opens_all, Timestamp after) {
  if (auto whole = ReuseWhole(reads, bound, after)) co_return *std::move(whole);
  // A narrow read does not wait for the shards and transactions that it does not look at.
  if (!ReadsWholeDataset(reads)) Renew();
  std::optional<ReadSnapshot> reused =
      co_await ReuseRecent(reads, bound, after, deadline, opens_all);
  if (reused) co_return *std::move(reused);
  const MonotonicTime begun = env_.clock().Now();
  QR_CO_ASSIGN_OR_RETURN(ReadSnapshot fresh, co_await Take(reads, deadline, opens_all));
  const Asked asked = ShardsOf(reads);
  for (const auto* shards : {&asked.local, &asked.remote}) {
    for (const ShardRef ref : *shards) {
      Whole& grant = recent_[ref.id].grant;
      if (fresh.at > grant.at) grant = {.at = fresh.at, .asked = begun};
    }
  }
  // The read does not wait for the other replicas.
  ParallelSteps closings(env_, tasks_);
  for (const ShardRef ref : asked.remote)
    closings.Add(WithoutResult(CloseForStaleReads(ref, fresh.at, bound)));
  co_return fresh;
}

Task<StatusOr<ReadSnapshot>> CrossShardSnapshots::TakeAfter(Timestamp after,
                                                            std::vector<txn::ReadPattern> reads,
                                                            MonotonicTime deadline,
                                                            bool opens_all) {
  Status failed = Unavailable("no leader is known");
  if (shards_.system().leader()) {
    const MonotonicTime until = std::min(deadline, env_.clock().Now() + kAttemptTimeout);
    auto recent = co_await TakeRecent(reads, kLocalAfterBound, until, opens_all, after);
    if (!absl::IsUnavailable(recent.status())) co_return recent;
    failed = recent.status();
  }
  if (auto whole = ReuseWhole(reads, kAnyAge, after)) co_return *std::move(whole);
  std::optional<ReadSnapshot> reused =
      co_await ReuseRecent(std::move(reads), kAnyAge, after, deadline, opens_all);
  if (reused) co_return *std::move(reused);
  co_return NotReachedHere(after, failed);
}

}  // namespace quadraft::node
