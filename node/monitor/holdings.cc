#include "node/monitor/holdings.h"

#include <memory>
#include <utility>

#include "node/base/signal.h"

namespace quadraft::node {
namespace {

struct PendingTotals {
  explicit PendingTotals(Env& env) : ended(env) {}
  Signal ended;
  std::optional<DatasetTotals> totals;
};

Task<void> TakeTotals(ReadSnapshots& snapshots, MonotonicTime deadline,
                      std::shared_ptr<PendingTotals> pending) {
  ReadRequest request{.read_set = WholeDataset(), .deadline = deadline, .opens_all = true};
  const StatusOr<ReadSnapshot> snapshot = co_await snapshots.Take(std::move(request));
  if (snapshot.ok() && snapshot->dataset.exact) {
    const DatasetView& dataset = snapshot->dataset;
    pending->totals = {dataset.quads, dataset.digest, dataset.sessions, dataset.outcomes};
  }
  pending->ended.Notify();
}

}  // namespace

LocalHoldings HoldingsOf(const Shards& shards) {
  using txn::SessionCounters;
  LocalHoldings local;
  for (const Shards::Part& part : shards.all()) {
    if (!part.shard->holds_data()) continue;
    const txn::SessionTable& table = part.shard->state().sessions();
    ++local.replicas;
    local.sessions += table.open();
    local.outcomes += table.outcomes();
    for (uint64_t SessionCounters::* const counter :
         {&SessionCounters::registered, &SessionCounters::closed, &SessionCounters::evicted,
          &SessionCounters::expired, &SessionCounters::deduplicated, &SessionCounters::refused,
          &SessionCounters::enrolments}) {
      local.session_counters.*counter += table.counters().*counter;
    }
  }
  return local;
}

// The read of a remote shard may outlast its deadline, so it runs as a task of its own.
Task<std::optional<DatasetTotals>> TotalsOfDataset(Env& env, ReadSnapshots& snapshots,
                                                   TaskScope& tasks) {
  const MonotonicTime deadline = env.clock().Now() + kTotalsTimeout;
  const auto pending = std::make_shared<PendingTotals>(env);
  tasks.Spawn(TakeTotals(snapshots, deadline, pending));
  co_await pending->ended.After(0, deadline);
  co_return pending->totals;
}

}  // namespace quadraft::node
