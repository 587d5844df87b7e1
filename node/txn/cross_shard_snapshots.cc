#include "node/txn/cross_shard_snapshots.h"

#include <algorithm>
#include <utility>

#include "core/base/mutant.h"
#include "core/base/sim_points.h"
#include "core/raft/lease.h"
#include "core/txn/replica_read.h"
#include "store/index/union_view.h"

namespace quadraft::node {
namespace {

bool ReadsWholeDataset(const std::vector<txn::ReadPattern>& reads) {
  return std::any_of(reads.begin(), reads.end(), [](const txn::ReadPattern& pattern) {
    return !pattern.subject && !pattern.predicate && !pattern.object && !pattern.graph;
  });
}

}  // namespace

std::vector<ShardRef> CrossShardSnapshots::ShardsOf(
    const std::vector<txn::ReadPattern>& reads) const {
  std::vector<ShardRef> shards;
  for (const txn::ReadPattern& pattern : reads) {
    if (!pattern.subject) {
      shards.clear();
      for (const Shards::Part& part : shards_.all()) shards.push_back(part.ref());
      return shards;
    }
    shards.push_back(shards_.RefOf(*pattern.subject));
  }
  std::sort(shards.begin(), shards.end());
  shards.erase(std::unique(shards.begin(), shards.end()), shards.end());
  return shards;
}

Task<StatusOr<ReadSnapshot>> CrossShardSnapshots::Take(std::vector<txn::ReadPattern> reads,
                                                       MonotonicTime deadline) {
  auto locks = std::make_shared<txn::Footprint>();
  locks->AddReads(reads);
  const std::vector<ShardRef> asked = ShardsOf(reads);
  while (true) {
    const MonotonicTime begun = env_.clock().Now();
    QR_CO_ASSIGN_OR_RETURN(const Timestamp at, co_await oracle_.AllocateTimestamp(deadline));
    const MonotonicTime until = std::min(deadline, env_.clock().Now() + kAttemptTimeout);
    auto taken = co_await TakeAt(at, asked, locks, until);
    if (taken.ok() && ReadsWholeDataset(reads) && (!whole_ || whole_->asked < begun)) {
      whole_ = Whole{.at = at, .asked = begun};
    }
    // A moment that is not kept any more: another one is.
    const bool again =
        absl::IsUnavailable(taken.status()) || absl::IsFailedPrecondition(taken.status());
    if (!again) co_return taken;
    if (env_.clock().Now() >= deadline) co_return Unavailable(taken.status().message());
    co_await Sleep(env_.executor(), kRetryDelay);
  }
}

Task<StatusOr<ReadSnapshot>> CrossShardSnapshots::TakeAt(
    Timestamp at, std::vector<ShardRef> asked, std::shared_ptr<const txn::Footprint> locks,
    MonotonicTime deadline) {
  Views views;
  if (!asked.empty()) {
    QR_CO_ASSIGN_OR_RETURN(const std::vector<LogIndex> indexes,
                           co_await transactions_.CloseTimestamp(asked, at, deadline));
    for (size_t i = 0; i < asked.size(); ++i) {
      QR_CO_ASSIGN_OR_RETURN(Shard* const shard, shards_.Find(asked[i]));
      QR_CO_RETURN_IF_ERROR(co_await WaitFor(*shard, indexes[i], locks, at, deadline));
      QR_CO_ASSIGN_OR_RETURN(views[asked[i].id], shard->state().ViewAt(at));
    }
  }
  co_return ReadSnapshot{.at = at, .dataset = ContentOf(std::move(views), at)};
}

Task<Status> CrossShardSnapshots::WaitFor(Shard& shard, LogIndex index,
                                          std::shared_ptr<const txn::Footprint> locks, Timestamp at,
                                          MonotonicTime deadline) {
  const store::GraphState& state = shard.state();
  if (state.applied_index() < index) {
    QR_CO_RETURN_IF_ERROR(co_await Callback<Status>(
        [&](auto done) { shard.ReadBarrier(std::move(done), deadline); }));
  }
  txn::ReplicaRead read(std::move(locks), at);
  while (state.applied_index() < index || read.WaitsFor(state.transactions())) {
    SIM_SOMETIMES(true, "read-waits-for-transaction");
    if (env_.clock().Now() >= deadline)
      co_return Unavailable("a transaction over several shards is not decided in time");
    co_await shard.changed().After(shard.changed().count(), deadline);
  }
  co_return OkStatus();
}

// A shard that is missing from `views` is not read, so its latest state will do.
DatasetView CrossShardSnapshots::ContentOf(Views views, Timestamp at) const {
  std::vector<store::UnionView::Part> parts;
  DatasetView content;
  Timestamp written;  // Unlike `at`, it stays the same while nothing is written.
  for (const Shards::Part& part : shards_.all()) {
    const store::GraphState& state = part.shard->state();
    std::shared_ptr<const store::ReadView> view = std::move(views[part.id]);
    const auto sum = view != nullptr ? state.ContentAt(at) : std::nullopt;
    if (sum) content.digest.Add(sum->digest);
    content.quads += sum ? sum->quads : state.quad_count();
    content.exact &= sum.has_value();
    written = std::max(written, std::min(state.newest(), at));
    if (view == nullptr) view = state.LatestView();
    parts.push_back({std::move(view), part.buckets.begin});
  }
  if (!content.exact) content.digest = Fingerprint(StrCat("moment ", at));
  content.view = std::make_shared<store::UnionView>(std::move(parts), written);
  return content;
}

StatusOr<DatasetView> CrossShardSnapshots::ContentAt(Timestamp at) const {
  Views views;
  for (const Shards::Part& part : shards_.all()) {
    QR_ASSIGN_OR_RETURN(views[part.id], part.shard->state().ViewAt(at));
  }
  return ContentOf(std::move(views), at);
}

void CrossShardSnapshots::Renew() {
  if (!std::exchange(renewing_, true)) tasks_.Spawn(TakeWhole());
}

Task<void> CrossShardSnapshots::TakeWhole() {
  std::vector<txn::ReadPattern> everything(1);
  const auto taken = co_await Take(std::move(everything), env_.clock().Now() + kRenewTimeout);
  taken.IgnoreError();  // The next read that needs one tries again.
  renewing_ = false;
}

Task<StatusOr<ReadSnapshot>> CrossShardSnapshots::TakeRecent(std::vector<txn::ReadPattern> reads,
                                                             Duration bound,
                                                             MonotonicTime deadline) {
  if (const std::optional<Whole> whole = whole_) {
    const Duration age = env_.clock().Now() - whole->asked;
    if (age <= raft::LocalBound(bound, clock_drift_ppm_max_)) {
      StatusOr<DatasetView> content = ContentAt(whole->at);
      if (content.ok() && content->exact) {
        if (age > bound / 2) Renew();
        ++reused_;
        co_return ReadSnapshot{.at = whole->at, .dataset = *std::move(content)};
      }
    }
  }
  // A narrow read does not wait for the shards and transactions that it does not look at.
  if (!ReadsWholeDataset(reads)) Renew();
  co_return co_await Take(std::move(reads), deadline);
}

ReadSnapshot CrossShardSnapshots::Local(const std::vector<txn::ReadPattern>& reads) {
  std::optional<Timestamp> partial;
  if (ShardsOf(reads).size() > 1) {
    partial = partial_commits_.OldestAbove(whole_ ? whole_->at : Timestamp{});
  }
  if (partial) {
    StatusOr<DatasetView> content = ContentAt(partial->Previous());
    // A commit that never completes here, as after `recover`, must not hold reads back for ever.
    if (!whole_ || env_.clock().Now() - whole_->asked > kLocalRenewInterval) Renew();
    if (content.ok()) return {.at = partial->Previous(), .dataset = *std::move(content)};
  }
  Timestamp newest;
  Views views;
  for (const Shards::Part& part : shards_.all()) {
    newest = std::max(newest, part.shard->state().newest());
    views[part.id] = part.shard->state().LatestView();
  }
  return {.at = newest, .dataset = ContentOf(std::move(views), newest)};
}

}  // namespace quadraft::node
