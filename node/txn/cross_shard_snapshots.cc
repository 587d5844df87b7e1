#include "node/txn/cross_shard_snapshots.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include "core/base/mutant.h"
#include "core/base/sim_points.h"
#include "core/raft/lease.h"
#include "node/txn/awaited_shard.h"
#include "node/txn/changes.h"
#include "node/txn/marks.h"
#include "store/index/union_view.h"

namespace quadraft::node {
namespace {

DatasetView Described(const ShardSummary& sum, Timestamp at) {
  return {.digest = sum.exact ? sum.digest : DigestOfMoment(at),
          .quads = sum.quads,
          .exact = sum.exact,
          .sessions = sum.sessions,
          .outcomes = sum.outcomes};
}

}  // namespace

bool CrossShardSnapshots::ReadsWholeDataset(const std::vector<txn::ReadPattern>& reads) {
  return std::any_of(reads.begin(), reads.end(), [](const txn::ReadPattern& pattern) {
    return !pattern.subject && !pattern.predicate && !pattern.object && !pattern.graph;
  });
}

void CrossShardSnapshots::Asked::TreatAllAsRemote(const Shards& shards) {
  remote.insert(remote.end(), local.begin(), local.end());
  local.clear();
  std::ranges::sort(remote, {}, [&shards](ShardRef ref) { return shards.PositionOf(ref.id); });
}

void CrossShardSnapshots::FollowShards() {
  partial_commits_.FollowShards();
  // A replica that has just come may lack writes below that timestamp.
  whole_.reset();
  std::map<ShardId, Recent> kept;
  for (const Shards::Part& part : shards_.all()) kept.insert(recent_.extract(part.id));
  recent_ = std::move(kept);
}

CrossShardSnapshots::Asked CrossShardSnapshots::ShardsOf(const std::vector<txn::ReadPattern>& reads,
                                                         bool distrusts_followers) const {
  Asked asked;
  std::vector<size_t> positions;
  for (const txn::ReadPattern& pattern : reads) {
    if (!pattern.subject) {
      positions.resize(shards_.size());
      std::iota(positions.begin(), positions.end(), 0);
      break;
    }
    for (const BucketRange& one : shards_.map().BucketsOf(pattern)) {
      asked.buckets.push_back(one.begin);
      positions.push_back(shards_.map().OfBucket(one.begin));
    }
  }
  std::sort(positions.begin(), positions.end());
  positions.erase(std::unique(positions.begin(), positions.end()), positions.end());
  for (const size_t position : positions) {
    const Shard& shard = shards_[position];
    const bool local = shard.serves_own_reads() && (!distrusts_followers || shard.leads());
    (local ? asked.local : asked.remote).push_back(shards_.part(position).ref());
  }
  return asked;
}

// The replica that serves a remote shard counts for itself.
void CrossShardSnapshots::CountAccesses(const Asked& asked) {
  for (const uint32_t bucket : asked.buckets) {
    Shard& shard = *shards_.OfBucket(bucket).shard;
    if (shard.serves_own_reads()) shard.CountAccess(bucket);
  }
}

Task<StatusOr<ReadSnapshot>> CrossShardSnapshots::TakeAt(std::optional<Timestamp> past,
                                                         std::vector<txn::ReadPattern> reads,
                                                         MonotonicTime deadline, bool opens_all) {
  // The replicas take zero for a read without a timestamp. Nothing was written at zero, so it is
  // enough that they still keep the timestamp after it.
  const bool of_nothing = past == Timestamp();
  const Wanted wanted{.past = of_nothing ? Timestamp(1) : past, .stale = false};
  auto taken = co_await TakeWanted(wanted, std::move(reads), deadline, opens_all || of_nothing);
  if (const auto oldest = OldestLeft(taken.status()); oldest && of_nothing)
    co_return HistoryGone(Timestamp(), *oldest);
  if (!taken.ok() || !of_nothing) co_return taken;
  const Shard& system = shards_.system();
  ShardView empty = ShardView::Latest(system.state());
  if (system.holds_data()) {
    QR_CO_ASSIGN_OR_RETURN(empty, ShardView::At(system.state(), Timestamp()));
  }
  co_return ReadSnapshot{.dataset = {.view = std::move(empty.view)}};
}

Task<StatusOr<ReadSnapshot>> CrossShardSnapshots::TakeWanted(Wanted wanted,
                                                             std::vector<txn::ReadPattern> reads,
                                                             MonotonicTime deadline,
                                                             bool opens_all) {
  const std::optional<Timestamp> past = wanted.past;
  auto locks = std::make_shared<txn::Footprint>();
  locks->AddReads(reads);
  // A local replica may be far behind. In an elastic cluster the others can be read instead.
  const MonotonicTime distrusts_from =
      shards_.elastic() ? env_.clock().Now() + kAttemptTimeout : MonotonicTime::max();
  // Other replicas may keep what the local ones have dropped. If none does, opening all shards
  // finds the oldest timestamp that is left.
  bool asks_all = past && *past <= remote_.refused_as_old();
  Status cause;
  while (true) {
    const MonotonicTime begun = env_.clock().Now();
    Timestamp at = past.value_or(Timestamp());
    if (!past || at > granted_) {
      QR_CO_ASSIGN_OR_RETURN(const Timestamp fresh, co_await oracle_.AllocateTimestamp(deadline));
      NoteGranted(fresh);
      // Closing a higher timestamp would push the shards' later writes ahead of the oracle.
      if (at > fresh && !QR_MUTANT("future-timestamp-closed")) co_return NotReached(at, fresh);
      at = past.value_or(fresh);
    }
    const Timestamp start = past ? HistoryStartIn(shards_.system().state().records()) : at;
    if (at < start) co_return HistoryGone(at, start);
    std::shared_ptr<const KeyLocations> located;
    if (wanted.key_lookups != nullptr || !wanted.selective.empty()) {
      std::optional<ReadSnapshot> copy = co_await LocateAndCopy(wanted, at, deadline, &located);
      if (copy) co_return *std::move(copy);
    }
    const MonotonicTime until = std::min(deadline, env_.clock().Now() + kAttemptTimeout);
    const uint64_t generation = shards_.generation(), reroutes = shards_.reroutes();
    Asked asked = ShardsOf(reads, begun >= distrusts_from);
    if (asks_all) asked.TreatAllAsRemote(shards_);
    StatusOr<ShardViews> views = co_await LocalViews(asked.local, at, locks, until);
    // The views are put together by the present map, so they must be of its shards.
    if (shards_.generation() != generation) views = Unavailable("shards were split or merged");
    if (views.ok()) CountAccesses(asked);
    if (views.ok() && asked.remote.empty()) {
      if (!past && ReadsWholeDataset(reads) && (!whole_ || whole_->asked < begun))
        whole_ = Whole{.at = at, .asked = begun};
      co_return ReadSnapshot{.at = at, .dataset = ContentOf(*std::move(views), at)};
    }
    Status failed = views.status();
    if (views.ok()) {
      const RemoteShards::ReadOptions options{
          .past = past.has_value(), .stale = wanted.stale, .located = std::move(located)};
      auto taken = co_await WithRemote(*std::move(views), asked.remote, at, reads,
                                       opens_all || asks_all, options);
      if (taken.ok()) taken->dataset.copied_bytes = wanted.copied_bytes;
      if (taken.ok()) co_return taken;
      failed = taken.status();
    }
    if (past && absl::IsFailedPrecondition(failed)) {
      if (wanted.stale || std::exchange(asks_all, true)) co_return failed;
      continue;
    }
    // A timestamp that is no longer kept is replaced by a newer one.
    if (!absl::IsUnavailable(failed) && !absl::IsFailedPrecondition(failed)) co_return failed;
    if (AwaitsLostShard(failed)) co_return failed;
    for (const ShardRef ref : asked.local) QR_CO_RETURN_IF_ERROR(shards_.CheckMajority(ref.id));
    for (const ShardRef ref : asked.remote) QR_CO_RETURN_IF_ERROR(shards_.CheckMajority(ref.id));
    // An attempt that the deadline has cut short says less about the cause than the one before.
    const bool late = env_.clock().Now() >= deadline;
    if (!late || cause.ok() || until - begun >= kAttemptTimeout / 2) cause = std::move(failed);
    if (late) co_return Unavailable(cause.message());
    co_await shards_.AwaitReroute(reroutes, kRetryDelay);
  }
}

Task<StatusOr<ShardViews>> CrossShardSnapshots::LocalViews(
    std::vector<ShardRef> shards, Timestamp at, std::shared_ptr<const txn::Footprint> locks,
    MonotonicTime deadline) {
  return TakeQuadViews(env_, shards_, transactions_, std::move(shards), at, std::move(locks),
                       deadline,
                       [this, at](GroupId group) { return transactions_.QuietIndex(group, at); });
}

// In an elastic cluster each read needs a timestamp, since only the oracle's refusal keeps the lost
// group of a recovered shard from serving (oracle.h).
Task<std::optional<ReadSnapshot>> CrossShardSnapshots::TakeOfOneShard(
    const std::vector<txn::ReadPattern>& reads, MonotonicTime deadline) {
  if (shards_.elastic()) co_return std::nullopt;
  Asked asked = ShardsOf(reads);
  if (asked.local.size() != 1 || !asked.remote.empty()) co_return std::nullopt;
  auto locks = std::make_shared<txn::Footprint>();
  locks->AddReads(reads);
  const MonotonicTime until = std::min(deadline, env_.clock().Now() + kAttemptTimeout);
  StatusOr<ShardViews> views = co_await TakeShardViews(
      env_, shards_, transactions_, std::move(asked.local), Timestamp{}, std::move(locks), until);
  if (!views.ok() || shards_.elastic()) co_return std::nullopt;
  SIM_SOMETIMES(true, "read-without-timestamp");
  ShardView& only = views->begin()->second;
  co_return ReadSnapshot{.at = only.summary.written,
                         .dataset = {.view = std::move(only.view), .exact = false}};
}

Task<StatusOr<ReadSnapshot>> CrossShardSnapshots::WithRemote(
    ShardViews views, std::vector<ShardRef> remote, Timestamp at,
    const std::vector<txn::ReadPattern>& reads, bool opens_all, RemoteShards::ReadOptions options) {
  SIM_SOMETIMES(true, "read-of-remote-shards");
  opens_all |= remote_.may_have_older_replicas();
  ShardSummary sum{.exact = opens_all, .written = opens_all ? Timestamp{} : at};
  std::vector<ShardView> local;
  auto next_remote = remote.begin();
  const std::vector<size_t> positions = PartsFor(views, remote);
  for (const size_t position : positions) {
    const Shards::Part& part = shards_.part(position);
    if (next_remote != remote.end() && next_remote->id == part.id) {
      ++next_remote;
      local.emplace_back();
      continue;
    }
    const auto found = views.find(part.id);
    ShardView one = found != views.end() ? std::move(found->second) : Unread(*part.shard, at);
    sum.Add(one.summary);
    local.push_back(std::move(one));
  }
  const RemoteShards::RemoteReadPtr reading = remote_.Begin(at, reads, positions);
  // Each replica serves what it has when it is opened, which may be newer than all local shards.
  if (at == Timestamp{}) options.moment = std::make_shared<ReadMoment>();
  RemoteShards::SetOptions(*reading, options);
  if (opens_all) {
    QR_CO_ASSIGN_OR_RETURN(const ShardSummary more, co_await remote_.OpenAll(reading, remote));
    sum.Add(more);
  }
  const Timestamp newest = at == Timestamp{} ? sum.written : at;
  DatasetView content = Described(sum, newest);
  content.moment = options.moment;
  content.allows_fragments = content.allows_searches = !RemoteShards::HasOlderReplica(*reading);
  content.shards = remote_.SourceOf(reading, std::move(local), sum.written);
  co_return ReadSnapshot{.at = newest, .dataset = std::move(content)};
}

std::vector<size_t> CrossShardSnapshots::PartsFor(const ShardViews& views,
                                                  const std::vector<ShardRef>& remote) const {
  const bool joins = shards_.elastic() && views.size() + remote.size() < shards_.size() &&
                     (shards_.size() > kSeparatePartsMax || SIM_MAYBE("unread-shards-joined"));
  std::vector<size_t> positions(joins ? 1 : shards_.size());
  std::iota(positions.begin(), positions.end(), 0);
  if (!joins) return positions;
  const auto add = [&](ShardId shard) {
    const size_t position = shards_.PositionOf(shard);
    positions.push_back(position);
    if (position + 1 < shards_.size()) positions.push_back(position + 1);
  };
  for (const auto& [shard, view] : views) add(shard);
  for (const ShardRef ref : remote) add(ref.id);
  std::ranges::sort(positions);
  positions.erase(std::unique(positions.begin(), positions.end()), positions.end());
  return positions;
}

// The reader does not look at this shard, so any content will do. The system shard of an elastic
// cluster has none.
ShardView CrossShardSnapshots::Unread(const Shard& shard, Timestamp at) const {
  const store::GraphState& state = (shard.is_local() ? shard : shards_.system()).state();
  return {state.LatestView(),
          {.quads = state.quad_count(), .exact = false, .written = std::min(state.newest(), at)}};
}

DatasetView CrossShardSnapshots::ContentOf(ShardViews views, Timestamp at) const {
  std::vector<store::UnionView::Part> parts;
  ShardSummary sum;
  for (const size_t position : PartsFor(views, {})) {
    const Shards::Part& part = shards_.part(position);
    const auto found = views.find(part.id);
    ShardView one = found != views.end() ? std::move(found->second) : Unread(*part.shard, at);
    sum.Add(one.summary);
    parts.push_back({std::move(one.view), part.buckets.begin});
  }
  DatasetView content = Described(sum, at);
  // Unlike `at`, this timestamp stays the same while nothing is written.
  const std::optional<Hash128> version = parts.size() > 1 ? sum.Version() : std::nullopt;
  content.view = remote_.service().estimates().Remembering(
      std::make_shared<store::UnionView>(std::move(parts), sum.written, shards_.partitioner()),
      version);
  return content;
}

StatusOr<DatasetView> CrossShardSnapshots::ContentAt(Timestamp at) const {
  ShardViews views;
  for (const Shards::Part& part : shards_.all()) {
    if (!part.shard->is_current()) continue;
    QR_ASSIGN_OR_RETURN(views[part.id], ShardView::At(part.shard->state(), at));
  }
  return ContentOf(std::move(views), at);
}

void CrossShardSnapshots::Renew() {
  const auto is_local = [](const Shards::Part& part) { return part.shard->serves_own_reads(); };
  if (!std::all_of(shards_.all().begin(), shards_.all().end(), is_local)) return;
  if (!std::exchange(renewing_, true)) tasks_.Spawn(TakeWhole());
}

Task<void> CrossShardSnapshots::TakeWhole() {
  std::vector<txn::ReadPattern> everything(1);
  const auto taken = co_await Take(std::move(everything), env_.clock().Now() + kRenewTimeout);
  taken.IgnoreError();  // The next read that needs one tries again.
  renewing_ = false;
}

Task<StatusOr<ReadSnapshot>> CrossShardSnapshots::TakeLatest(std::vector<txn::ReadPattern> reads,
                                                             bool opens_all) {
  for (int attempt = 1;; ++attempt) {
    const uint64_t generation = shards_.generation();
    const Asked asked = ShardsOf(reads);
    CountAccesses(asked);
    if (asked.remote.empty()) co_return Local(reads);
    ShardViews views;
    for (const ShardRef ref : asked.local) {
      QR_CO_ASSIGN_OR_RETURN(const Shard* const shard, shards_.Find(ref));
      views[ref.id] = ShardView::Latest(shard->state());
    }
    const RemoteShards::ReadOptions options;
    auto taken =
        co_await WithRemote(std::move(views), asked.remote, Timestamp{}, reads, opens_all, options);
    if (taken.ok() || shards_.generation() == generation || attempt == kLatestAttemptsMax)
      co_return taken;
  }
}

ReadSnapshot CrossShardSnapshots::Local(const std::vector<txn::ReadPattern>& reads) {
  std::optional<Timestamp> partial;
  if (ShardsOf(reads).local.size() > 1) {
    partial = partial_commits_.OldestAbove(whole_ ? whole_->at : Timestamp{});
  }
  if (partial) {
    StatusOr<DatasetView> content = ContentAt(partial->Previous());
    // A commit that never completes here, as after `recover`, must not hold reads back for ever.
    if (!whole_ || env_.clock().Now() - whole_->asked > kLocalRenewInterval) Renew();
    if (content.ok()) return {.at = partial->Previous(), .dataset = *std::move(content)};
  }
  Timestamp newest;
  ShardViews views;
  for (const Shards::Part& part : shards_.all()) {
    if (!part.shard->is_current()) continue;
    newest = std::max(newest, part.shard->state().newest());
    views[part.id] = ShardView::Latest(part.shard->state());
  }
  return {.at = newest, .dataset = ContentOf(std::move(views), newest)};
}

}  // namespace quadraft::node
