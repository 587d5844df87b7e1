#include "node/txn/read_snapshots.h"

#include <algorithm>

#include "core/base/mutant.h"
#include "node/base/service.h"
#include "node/shard/restore_mark.h"
#include "node/txn/changes.h"
#include "node/txn/marks.h"

namespace quadraft::node {

namespace {

// How long a read waits for the directory of a cluster that is being founded.
constexpr Duration kDirectoryTimeout = seconds(3);

// Returns the snapshot of a cluster with one shard, whose timestamps are log indexes.
StatusOr<ReadSnapshot> SnapshotOf(const store::GraphState& state, const Freshness& freshness) {
  const Timestamp at = freshness.at.value_or(state.newest());
  const Timestamp needed = std::max(at, freshness.after);
  if (needed > state.newest()) return NotReached(needed, state.newest());
  ReadSnapshot snapshot{.at = at};
  if (at == state.newest()) {
    snapshot.dataset = DatasetView::Of(state);
  } else {
    QR_ASSIGN_OR_RETURN(ShardView past, ShardView::At(state, at));
    snapshot.dataset.view = std::move(past.view);
    snapshot.dataset.digest = Fingerprint(StrCat("moment ", at));
    snapshot.dataset.quads = state.quad_count();
    snapshot.dataset.exact = false;
  }
  snapshot.dataset.at = at;
  return snapshot;
}

// The planted bug takes accounts that are as new as the data for new enough.
bool KeepsOldRights(const Freshness& freshness) {
  return freshness.at.has_value() && QR_MUTANT("past-uses-old-rights");
}

// With one shard, the cluster metadata and the quads are applied together.
bool RecordsMayLagQuads(const Shards& shards) { return shards.stamped(); }

}  // namespace

Task<StatusOr<ReadSnapshot>> ReadSnapshots::Take(ReadRequest request) {
  if (request.freshness.at_time) co_return co_await TakeAtTime(std::move(request));
  const sparql::Consistency consistency = request.freshness.consistency;
  // A witness has nothing, however little is asked for. Its read barrier says so.
  const bool witness = !has_data();
  const bool local = consistency == sparql::Consistency::kLocal && !witness;
  if (local && caught_up_) {
    if (!caught_up_()) {
      co_return Unavailable(
          "this node is joining, and does not have the cluster's data yet; retry, or ask another "
          "node");
    }
    caught_up_ = nullptr;
  }
  if (!shards_.stamped() || witness) {
    const Timestamp needed =
        std::max(request.freshness.at.value_or(Timestamp()), request.freshness.after);
    if (needed != Timestamp() && !witness && needed > shards_.system().state().newest()) {
      QR_CO_RETURN_IF_ERROR(co_await AwaitTimestamp(needed, request));
    } else if (!local && !QR_MUTANT("read-without-barrier") && !KeepsOldRights(request.freshness)) {
      QR_CO_RETURN_IF_ERROR(co_await AwaitSystemShard(request));
    }
    if (shards_.awaits_directory()) {
      const MonotonicTime until =
          std::min(request.deadline, env_.clock().Now() + kDirectoryTimeout);
      while (shards_.awaits_directory()) {
        if (env_.clock().Now() >= until)
          co_return Unavailable("this node does not know yet where the shards lie");
        co_await Sleep(env_.executor(), Shard::kLeaderPollInterval);
      }
    }
    if (!shards_.elastic()) {
      Shard& system = shards_.system();
      system.CountRead();
      co_return SnapshotOf(system.state(), request.freshness);
    }
    // The cluster has become elastic during the wait, and the caller may have left the read set
    // out.
    request.read_set = WholeDataset();
  }
  QR_CO_ASSIGN_OR_RETURN(ReadSnapshot snapshot, co_await TakeStamped(request));
  snapshot.dataset.at = snapshot.at;
  // No timestamp that was reused is below `after`, so this one is fresh.
  if (snapshot.at < request.freshness.after && !QR_MUTANT("after-ignored-by-reused-snapshot"))
    co_return NotReached(request.freshness.after, snapshot.at);
  if (!shards_.elastic() || request.restores) co_return snapshot;
  // A restore closes the cluster and raises the reserved timestamps in one entry, before it writes.
  // So a node that has applied this timestamp's reservation knows of any restore that it shows.
  if (!local && snapshot.at > ReservedTimestampIn(records())) {
    request.freshness = Freshness();
    QR_CO_RETURN_IF_ERROR(co_await AwaitSystemShard(request));
  }
  QR_CO_RETURN_IF_ERROR(CheckNotRestoring(records()));
  co_return snapshot;
}

Task<StatusOr<ReadSnapshot>> ReadSnapshots::TakeAtTime(ReadRequest request) {
  const WallTime time = *std::exchange(request.freshness.at_time, std::nullopt);
  Shard& system = shards_.system();
  // The marks are logged in order, so a later one shows that this node has all before it.
  const bool settled = has_data() && Marks(system.state().records()).After(time).has_value();
  if (!settled && (request.freshness.consistency != sparql::Consistency::kLocal || !has_data()))
    QR_CO_RETURN_IF_ERROR(co_await AwaitSystemShard(request));
  QR_CO_RETURN_IF_ERROR(CheckApplicationFormats(system.formats(), "reads at a time"));
  QR_CO_ASSIGN_OR_RETURN(const Mark mark,
                         Marks(system.state().records()).Resolve(time, env_.clock().WallNow()));
  cross_shard_->NoteGranted(mark.at);
  request.freshness.at = mark.at;
  QR_CO_ASSIGN_OR_RETURN(ReadSnapshot snapshot, co_await Take(std::move(request)));
  snapshot.dataset.moment = std::make_shared<ReadMoment>(ReadMoment{.mark = mark.time});
  co_return snapshot;
}

// Only a full barrier tells a log index that this node lacks from one that does not exist.
Task<Status> ReadSnapshots::AwaitTimestamp(Timestamp needed, ReadRequest request) {
  const bool local = request.freshness.consistency == sparql::Consistency::kLocal;
  request.freshness = Freshness();
  const Status barrier = co_await AwaitSystemShard(request);
  if (local && absl::IsUnavailable(barrier)) co_return NotReachedHere(needed, barrier);
  co_return barrier;
}

Task<StatusOr<ReadSnapshot>> ReadSnapshots::TakeStamped(ReadRequest& request) {
  const sparql::Consistency consistency = request.freshness.consistency;
  std::vector<txn::ReadPattern>& reads = request.read_set;
  const Timestamp after = request.freshness.after;
  const bool local = consistency == sparql::Consistency::kLocal;
  if (local && !request.freshness.at && after == Timestamp())
    co_return co_await cross_shard_->TakeLatest(std::move(reads), request.opens_all);
  MonotonicTime until = request.deadline;
  if (request.retry_timeout) until = std::min(until, env_.clock().Now() + *request.retry_timeout);
  if (const std::optional<Timestamp> at = request.freshness.at)
    co_return co_await cross_shard_->TakeAt(at, std::move(reads), until, request.opens_all);
  if (local)
    co_return co_await cross_shard_->TakeAfter(after, std::move(reads), until, request.opens_all);
  if (consistency == sparql::Consistency::kBounded) {
    co_return co_await cross_shard_->TakeRecent(std::move(reads), request.freshness.bound, until,
                                                request.opens_all, after);
  }
  if (request.only_view && after == Timestamp()) {
    std::optional<ReadSnapshot> latest = co_await cross_shard_->TakeOfOneShard(reads, until);
    if (latest) co_return *std::move(latest);
  }
  co_return co_await cross_shard_->TakeSelective(std::move(reads), until, request.opens_all,
                                                 std::move(request.selective),
                                                 std::move(request.key_lookups));
}

Task<Status> ReadSnapshots::AwaitAccounts(ReadRequest request, Timestamp taken_at) {
  if (!RecordsMayLagQuads(shards_) ||
      request.freshness.consistency == sparql::Consistency::kLocal ||
      QR_MUTANT("rights-older-than-grant") || KeepsOldRights(request.freshness)) {
    co_return OkStatus();
  }
  const bool fresh = request.freshness.consistency == sparql::Consistency::kLinearizable &&
                     !request.freshness.at && !request.freshness.at_time;
  if (fresh && HasAccountsAsOf(taken_at)) co_return OkStatus();
  request.freshness = Freshness();
  co_return co_await AwaitSystemShard(request);
}

Task<Status> ReadSnapshots::AwaitOpenAccess(Freshness freshness, MonotonicTime deadline) {
  using sparql::Consistency;
  if (!RecordsMayLagQuads(shards_) || freshness.consistency == Consistency::kLocal)
    co_return OkStatus();
  const Duration staleness =
      freshness.consistency == Consistency::kBounded ? freshness.bound : Duration(0);
  co_return co_await shards_.system().FreshenAccounts(/*has_login=*/false, deadline, staleness);
}

Status ReadSnapshots::ErrorInDataset(std::string_view id, const Freshness& freshness,
                                     const Status& failure) const {
  const std::optional<Timestamp> oldest = OldestLeft(failure);
  return oldest ? CheckDatasetExisted(records(), id, *oldest, freshness.at_time) : OkStatus();
}

Status ReadSnapshots::FitToDataset(std::string_view id, const Freshness& freshness, bool only_view,
                                   ReadSnapshot* snapshot) const {
  if (freshness.at || freshness.at_time)
    return CheckDatasetExisted(records(), id, snapshot->at, freshness.at_time);
  // A read of one shard names that shard's last write, which `at` might refuse. The dataset was
  // just as empty at its start.
  DatasetView& read = snapshot->dataset;
  if (only_view && freshness.consistency != sparql::Consistency::kLocal && !read.exact &&
      read.view != nullptr)
    read.at = std::max(read.at, DatasetStartIn(records(), id).at);
  return OkStatus();
}

bool ReadSnapshots::MayShowUnknownDatasets(const DatasetView& stale, bool opens_all) const {
  // Under older formats the names of datasets are ordinary ones, which other nodes could not hide.
  if (!RecordsMayLagQuads(shards_) || shards_.system().formats() < kFormatsWithApplications)
    return false;
  // The first creation waits for the lease to end, but a remote shard may be opened later still.
  return (stale.shards != nullptr && !opens_all) || !shards_.system().HasOpenAccessLease();
}

Task<Status> ReadSnapshots::AwaitSystemShard(const ReadRequest& request) {
  const auto wakeup = request.wakeup != nullptr ? request.wakeup : std::make_shared<Wakeup>(env_);
  const auto barrier = std::make_shared<std::optional<Status>>();
  const auto done = [barrier, wakeup](Status status) {
    *barrier = std::move(status);
    wakeup->Wake();
  };
  if (request.freshness.consistency == sparql::Consistency::kBounded) {
    shards_.system().ReadStale(request.freshness.bound, done, request.deadline);
  } else {
    shards_.system().ReadBarrier(done, request.deadline);
  }
  while (!barrier->has_value()) {
    if (request.cancelled != nullptr && request.cancelled->load())
      co_return absl::CancelledError("the read was cancelled");
    // The barrier ends by the deadline, so this wait needs no timer of its own.
    co_await wakeup->Until(MonotonicTime::max());
  }
  co_return **barrier;
}

}  // namespace quadraft::node
