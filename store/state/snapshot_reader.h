// Reads a state out for another replica: all of it, or what has changed since what that one has.
#ifndef QUADRAFT_STORE_STATE_SNAPSHOT_READER_H_
#define QUADRAFT_STORE_STATE_SNAPSHOT_READER_H_

#include <memory>
#include <optional>
#include <vector>

#include "core/replica/state_machine.h"
#include "core/txn/session_table.h"
#include "core/txn/transaction_table.h"
#include "store/dictionary/dictionary.h"
#include "store/kv/kv_store.h"
#include "store/kv/work_budget.h"
#include "store/runs/run.h"
#include "store/state/graph_meta.h"
#include "store/state/keyed_table.h"
#include "store/state/retired_spaces.h"
#include "store/state/snapshot_base.h"
#include "store/state/snapshot_chunk.h"
#include "store/state/snapshot_sorter.h"

namespace quadraft::store {

struct StateStats;

// What is read from: of one moment.
struct SnapshotSource {
  GraphMeta meta;  // With the transactions' summary; that of the sessions stands in their table.
  txn::SessionTable sessions;  // Shared with the state until that changes it.
  txn::TransactionTable::Records transactions;  // The same.
  txn::RecordTable records;
  std::shared_ptr<const RunSet> runs;
  std::shared_ptr<const KvSnapshot> snapshot;
  std::shared_ptr<const Dictionary> dictionary;
  std::shared_ptr<StateStats> stats;
  // These two are set for a timestamped snapshot. For each part of the base, `since` has the
  // timestamp above which rows are sent.
  std::optional<SnapshotStart::Sender> timestamped = std::nullopt;
  std::vector<Timestamp> since = {};
  // The rows of a dense store are not in the order of places, so they are sorted with `sort`.
  bool dense = false;
  SnapshotSortOptions sort = {};
  // A chunk ends after this much work (ReadBudget), even if it only says how far the sender is.
  // That takes 5 to 10 ms, and the loop has other things to do.
  uint64_t work_per_chunk = 128u << 10;
  std::vector<KeyedTable> keyed = {};  // Their summary is in `meta`.
  // The parts of a timestamped snapshot that are sent whole include the rows of these spaces.
  std::vector<RetiredSpace> retired = {};
};
// Whether so much has changed since then that all there is comes cheaper. By a sample.
StatusOr<bool> MostHasChanged(const SnapshotSource& source, LogIndex since);

// `base`: what the other one has, of which the source can tell what has changed (its horizon is not behind it).
// nullopt: it knows nothing of that, and gets chunks of the older kinds.
std::unique_ptr<replica::SnapshotReader> ReadSnapshot(SnapshotSource source, std::optional<BaseParts> base);
// Returns a reader that charges its chunks to `account`, and follows the budget's pauses and portions.
std::unique_ptr<replica::SnapshotReader> ReadSnapshot(SnapshotSource source, std::optional<BaseParts> base,
                                                      std::shared_ptr<WorkBudget> budget, WorkAccount account);

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_STATE_SNAPSHOT_READER_H_
