// What the states of one store share, so that many replicas on a node take little more memory than
// a few, and what each of them takes on disk.
//
// There is one cache of blocks. Recent rows and characteristic sets are limited for each state, and
// all states together get kFullBudgets times those limits.
//
// Each state owns one StoreBudget, which is its membership. Use this class on the loop only.
#ifndef QUADRAFT_STORE_STATE_STORE_BUDGET_H_
#define QUADRAFT_STORE_STATE_STORE_BUDGET_H_

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <utility>

#include "store/dictionary/dictionary_writer.h"
#include "store/index/set_cache.h"
#include "store/runs/quad_index.h"
#include "store/state/graph_meta.h"

namespace quadraft::store {

class CompanionKeeper;
class GraphState;
class TermCollector;

class StoreBudget {
 public:
  // The references are members of the state that owns this object.
  struct Parts {
    KvStore& kv;
    GroupId group;
    const std::shared_ptr<DictionaryWriter>& terms;
    const std::unique_ptr<QuadIndex>& index;
    const GraphMeta& meta;
    size_t recent_rows_max = 0;
    // Returns false while the state folds, and after it has failed.
    std::function<bool()> can_fold;
    std::function<void()> start_fold;
  };
  explicit StoreBudget(Parts parts) : parts_(std::move(parts)) {}
  StoreBudget(const StoreBudget&) = delete;
  StoreBudget& operator=(const StoreBudget&) = delete;

  // `state` is the owner. Only Leave and NoteDroppedRows may be called before Join has succeeded.
  // The owner must call Leave before it is destroyed, and may do so twice.
  Status Join(GraphState* state);
  void Leave(GraphState* state);
  // Returns true if a state of `group` is open in this store.
  bool IsOpen(GroupId group) const;

  const std::shared_ptr<BlockCache>& blocks() const { return blocks_; }
  // Returns true for the one state whose metrics include blocks().
  bool ReportsSharedCache() const;
  const std::shared_ptr<SetCache>& sets() const { return sets_; }
  void DropSets() { sets_ = std::make_shared<SetCache>(); }
  // Starts a fold in some state if all of them together have too many recent rows.
  void FoldIfExceeded();

  CompanionKeeper& companions() const { return *companions_; }
  TermCollector& collector() const { return *collector_; }
  // Tells the collector of the rows that merges have dropped, and of `more` in a space given up.
  void NoteDroppedRows(uint64_t more = 0);

  // These implement the methods of GraphState with the same names.
  uint64_t stored_bytes() const;
  uint64_t term_bytes() const;
  uint64_t term_weight() const;

 private:
  struct Budget;
  struct MeasuredBytes {
    uint64_t bytes = 0;
    std::optional<MonotonicTime> at;
  };

  const Parts parts_;
  std::shared_ptr<TermCollector> collector_;
  std::shared_ptr<CompanionKeeper> companions_;
  std::shared_ptr<Budget> budget_;
  std::shared_ptr<BlockCache> blocks_;
  std::shared_ptr<SetCache> sets_ = std::make_shared<SetCache>();
  mutable std::map<std::pair<SpaceId, RunId>, MeasuredBytes> run_bytes_;
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_STATE_STORE_BUDGET_H_
