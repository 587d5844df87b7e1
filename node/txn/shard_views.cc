#include "node/txn/shard_views.h"

#include <algorithm>
#include <utility>

#include "core/base/mutant.h"
#include "core/base/sim_points.h"
#include "core/txn/replica_read.h"
#include "node/txn/awaited_shard.h"
#include "node/txn/changes.h"

namespace quadraft::node {
namespace {

// The index at which a replica has closed a timestamp.
struct ClosingIndex {
  LogIndex index;
  // It holds only for the quads (Shard::quads_closed).
  bool of_quads = false;
  // The replica has closed the timestamp before.
  bool known = false;
};

// The index is zero if only the leader can tell it. A replica that is deleted and added again
// during a wait must reach its applied index again.
ClosingIndex ClosingIndexOf(const Shard& shard, Timestamp at, const QuietIndexOf& quiet) {
  if (at == Timestamp{} || !shard.is_local()) return {};
  const LogIndex applied = shard.state().applied_index();
  if (at <= shard.closed()) return {.index = applied, .known = true};
  if (quiet == nullptr) return {};
  if (at <= shard.quads_closed()) return {.index = applied, .of_quads = true, .known = true};
  const LogIndex mark = quiet(shard.group());
  SIM_SOMETIMES(mark != LogIndex(), "read-by-quiet-mark");
  return {.index = mark, .of_quads = mark != LogIndex()};
}

// The replica may be deleted, or hand its quads to another group, during any wait.
Task<StatusOr<ShardView>> ViewOnceApplied(Env& env, const Shards& shards, Shard& shard,
                                          ClosingIndex closing,
                                          std::shared_ptr<const txn::Footprint> locks, Timestamp at,
                                          MonotonicTime deadline, bool with_internal) {
  const LogIndex index = closing.index;
  // The leader may be holding the commit back, or may not know that this replica lags.
  if (shard.holds_data() && !shard.HasCommitted(index))
    QR_CO_RETURN_IF_ERROR(co_await shard.Freshen(deadline));
  const bool latest = at == Timestamp{};
  txn::ReplicaRead read(std::move(locks), latest ? std::nullopt : std::optional(at));
  while (shard.holds_data()) {
    const store::GraphState& state = shard.state();
    const bool applied = state.applied_index() >= index;
    if (applied) shard.NoteQuadsClosed(at);
    if (applied && !closing.of_quads) shard.NoteClosed(at);
    const auto awaited = applied ? read.WaitsFor(state.transactions()) : std::nullopt;
    if (applied && !awaited) {
      shard.CountRead();
      if (latest) co_return ShardView::Latest(state);
      if (!with_internal) co_return ShardView::At(state, at);
      QR_CO_ASSIGN_OR_RETURN(auto whole, state.WholeViewAt(at));
      co_return ShardView{.view = std::move(whole)};
    }
    SIM_SOMETIMES(true, "read-waits-for-transaction");
    if (latest || env.clock().Now() >= deadline) {
      if (awaited)
        co_return LockedByTransaction(shards, *state.transactions().FindPrepared(*awaited));
      co_return Unavailable("the replica of shard ", shards.OfBucket(shard.buckets().begin).id,
                            " has not applied its log in time");
    }
    co_await shard.changed().After(shard.changed().count(), deadline);
  }
  co_return Unavailable("the shard of group ", shard.group(), " has left this node");
}

}  // namespace

ShardSummary ShardSummary::Of(const store::GraphState& state, Timestamp at) {
  const std::optional<store::ContentSum> sum = state.ContentAt(at);
  return {.digest = sum ? sum->digest : Hash128(),
          .quads = sum ? sum->quads : state.quad_count(),
          .exact = sum.has_value(),
          .written = std::min(state.newest(), at),
          .sessions = state.sessions().open(),
          .outcomes = state.sessions().outcomes()};
}

std::optional<Hash128> ShardSummary::Version() const {
  if (!exact) return std::nullopt;
  return Hash128{digest.high, digest.low ^ written.value()};
}

void ShardSummary::Add(const ShardSummary& other) {
  digest.Add(other.digest);
  quads += other.quads;
  exact &= other.exact;
  written = std::max(written, other.written);
  sessions += other.sessions;
  outcomes += other.outcomes;
}

StatusOr<ShardView> ShardView::At(const store::GraphState& state, Timestamp at) {
  auto view = state.ViewAt(at);
  if (absl::IsFailedPrecondition(view.status())) return HistoryGone(at, state.OldestKept());
  QR_RETURN_IF_ERROR(view.status());
  return ShardView{*std::move(view), ShardSummary::Of(state, at)};
}

ShardView ShardView::Latest(const store::GraphState& state) {
  return {state.LatestView(), ShardSummary::Of(state, state.newest())};
}

Task<StatusOr<ShardViews>> TakeShardViews(Env& env, Shards& shards, Transactions& transactions,
                                          std::vector<ShardRef> asked, Timestamp at,
                                          std::shared_ptr<const txn::Footprint> locks,
                                          MonotonicTime deadline) {
  return TakeQuadViews(env, shards, transactions, std::move(asked), at, std::move(locks), deadline,
                       nullptr);
}

Task<StatusOr<ShardViews>> TakeQuadViews(Env& env, Shards& shards, Transactions& transactions,
                                         std::vector<ShardRef> asked, Timestamp at,
                                         std::shared_ptr<const txn::Footprint> locks,
                                         MonotonicTime deadline, QuietIndexOf quiet,
                                         bool with_internal) {
  ShardViews views;
  // Each index belongs to the log of one group. Its replica can be read even once it is frozen.
  std::vector<std::pair<Shard*, ClosingIndex>> replicas;
  // The leaders of these shards are asked.
  std::vector<ShardRef> open;
  for (const ShardRef ref : asked) {
    QR_CO_ASSIGN_OR_RETURN(Shard* const shard, shards.Find(ref));
    replicas.emplace_back(shard, ClosingIndexOf(*shard, at, quiet));
    if (replicas.back().second.index == LogIndex()) open.push_back(ref);
  }
  std::vector<LogIndex> indexes;
  if (!open.empty()) {
    QR_CO_ASSIGN_OR_RETURN(indexes, co_await transactions.read_indexes().Ask(open, at, deadline));
  }
  for (size_t i = 0, next_open = 0; i < asked.size(); ++i) {
    auto [shard, closing] = replicas[i];
    if (closing.index == LogIndex()) closing = {.index = indexes[next_open++]};
    auto awaited = locks;
    if (closing.known && QR_MUTANT("complete-despite-prepared"))
      awaited = std::make_shared<txn::Footprint>();
    QR_CO_ASSIGN_OR_RETURN(views[asked[i].id], co_await ViewOnceApplied(
                                                   env, shards, *shard, closing, std::move(awaited),
                                                   at, deadline, with_internal));
  }
  co_return views;
}

}  // namespace quadraft::node
