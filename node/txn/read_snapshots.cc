#include "node/txn/read_snapshots.h"

#include <algorithm>

#include "core/base/mutant.h"
#include "node/shard/restore_mark.h"

namespace quadraft::node {

namespace {

// How long a read waits for the directory of a cluster that is being founded.
constexpr Duration kDirectoryTimeout = seconds(3);

StatusOr<ReadSnapshot> SnapshotOf(const store::GraphState& state, std::optional<Timestamp> past) {
  const Timestamp at = past.value_or(state.newest());
  if (at > state.newest()) return InvalidArgument("the cluster has not reached timestamp ", at);
  ReadSnapshot snapshot{.at = at};
  if (at == state.newest()) {
    snapshot.dataset = DatasetView::Of(state);
  } else {
    QR_ASSIGN_OR_RETURN(snapshot.dataset.view, state.ViewAt(at));
    snapshot.dataset.digest = Fingerprint(StrCat("moment ", at));
    snapshot.dataset.quads = state.quad_count();
    snapshot.dataset.exact = false;
  }
  snapshot.dataset.at = at;
  return snapshot;
}

}  // namespace

Task<StatusOr<ReadSnapshot>> ReadSnapshots::Take(ReadRequest request) {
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
    if (!local && !QR_MUTANT("read-without-barrier"))
      QR_CO_RETURN_IF_ERROR(co_await AwaitSystemShard(request));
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
      co_return SnapshotOf(system.state(), request.freshness.at);
    }
    // The cluster has become elastic during the wait, and the caller may have left the read set
    // out.
    request.read_set = WholeDataset();
  }
  QR_CO_ASSIGN_OR_RETURN(ReadSnapshot snapshot, co_await TakeStamped(request));
  snapshot.dataset.at = snapshot.at;
  if (!shards_.elastic() || request.restores) co_return snapshot;
  // A restore closes the cluster and raises the reserved timestamps in one entry, before it writes.
  // So a node that has applied this timestamp's reservation knows of any restore that it shows.
  const txn::RecordTable& records = shards_.system().state().records();
  if (!local && snapshot.at > ReservedTimestampIn(records)) {
    request.freshness = Freshness();
    QR_CO_RETURN_IF_ERROR(co_await AwaitSystemShard(request));
  }
  QR_CO_RETURN_IF_ERROR(CheckNotRestoring(records));
  co_return snapshot;
}

Task<StatusOr<ReadSnapshot>> ReadSnapshots::TakeStamped(ReadRequest& request) {
  const sparql::Consistency consistency = request.freshness.consistency;
  std::vector<txn::ReadPattern>& reads = request.read_set;
  if (consistency == sparql::Consistency::kLocal)
    co_return co_await cross_shard_->TakeLatest(std::move(reads), request.opens_all);
  MonotonicTime until = request.deadline;
  if (request.retry_timeout) until = std::min(until, env_.clock().Now() + *request.retry_timeout);
  if (const std::optional<Timestamp> at = request.freshness.at)
    co_return co_await cross_shard_->TakeAt(at, std::move(reads), until, request.opens_all);
  if (consistency == sparql::Consistency::kBounded) {
    co_return co_await cross_shard_->TakeRecent(std::move(reads), request.freshness.bound, until,
                                                request.opens_all);
  }
  if (request.only_view) {
    std::optional<ReadSnapshot> latest = co_await cross_shard_->TakeOfOneShard(reads, until);
    if (latest) co_return *std::move(latest);
  }
  co_return co_await cross_shard_->Take(std::move(reads), until, request.opens_all);
}

Task<Status> ReadSnapshots::AwaitAccounts(ReadRequest request) {
  // With one shard, accounts and quads are applied together.
  if (!shards_.stamped() || request.freshness.consistency == sparql::Consistency::kLocal ||
      QR_MUTANT("rights-older-than-grant")) {
    co_return OkStatus();
  }
  request.freshness = Freshness();
  co_return co_await AwaitSystemShard(request);
}

Task<Status> ReadSnapshots::AwaitOpenAccess(Freshness freshness, MonotonicTime deadline) {
  using sparql::Consistency;
  if (!shards_.stamped() || freshness.consistency == Consistency::kLocal) co_return OkStatus();
  const Duration staleness =
      freshness.consistency == Consistency::kBounded ? freshness.bound : Duration(0);
  co_return co_await shards_.system().FreshenAccounts(/*has_login=*/false, deadline, staleness);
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
