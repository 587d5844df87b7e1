// The index of one space: its recent rows in memory, and its stored runs (run_store.h).
//
//   QR_ASSIGN_OR_RETURN(auto index, QuadIndex::Open(kv, group, space, options, on_old_run));
//   index->Add(changes);                                    // In memory: the log has them.
//   if (index->WantsFold()) QR_RETURN_IF_ERROR(index->Fold(&batch));   // Now in the store.
//
// Or a fold in slices, while changes go on coming: BeginFold, FoldSlice until it says true, FinishFold.
// Recent runs are merged like the digits of a counter, as stored ones are.
//
// Invariants: 1. every row is in exactly one run of runs(); 2. a RunSet once taken never changes, and a snapshot
// of the store taken with it has its blocks; 3. no run has rows of both users' and internal graphs.
#ifndef QUADRAFT_STORE_RUNS_QUAD_INDEX_H_
#define QUADRAFT_STORE_RUNS_QUAD_INDEX_H_

#include <memory>
#include <optional>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "core/base/ids.h"
#include "core/env/random.h"
#include "store/kv/layout.h"
#include "store/runs/run.h"
#include "store/runs/run_store.h"

namespace quadraft::store {

struct QuadChange {
  IdQuad quad;
  Timestamp at;
};

using RecentRuns = std::vector<std::shared_ptr<const RecentRun>>;
// `changes` sorted in every order; at least one.
std::shared_ptr<const RecentRun> RunOf(const std::vector<QuadChange>& changes);
// The same, but with only four orders if all changes have one graph (orders.h).
std::shared_ptr<const RecentRun> CompactRunOf(const std::vector<QuadChange>& changes);
// Merges the last of `runs` into `run` as a counter carries its digits, and no more than kRecentRowsTogether rows at once.
void AddRecent(std::shared_ptr<const RecentRun> run, RecentRuns* runs);
// The same for changes, of which those of internal graphs get a run of their own. Internal runs stand first in `runs`.
void AddRecentChanges(const std::vector<QuadChange>& changes, RecentRuns* runs);
// Returns `runs` without the internal ones.
std::shared_ptr<const RunSet> UserRunsOf(std::shared_ptr<const RunSet> runs);
inline constexpr size_t kRecentRowsTogether = 64u << 10;

class QuadIndex {
 public:
  struct Options {
    // Then a fold is wanted, or somewhat before: replicas of one group should not fold at the same
    // entry, or all of them are busy with it at the same time. 160 or 320 bytes each.
    size_t recent_rows_max = 8u << 10;
    uint32_t block_rows = kBlockRowsMax;
    size_t merged_rows_per_slice = 1u << 10;  // Of all permutations together, as below.
    size_t folded_rows_per_slice = 1u << 10;
    Layout layout = Layout::kBucketed;  // That of the store. GraphState sets it.
    std::shared_ptr<SharedRuns> shared_runs;  // GraphState sets this too.
  };
  // A run that left the index, or never came into it: its keys are to be swept, its marker is there.
  using OnOldRun = absl::AnyInvocable<void(SpaceId, RunId)>;

  static StatusOr<std::unique_ptr<QuadIndex>> Open(KvStore& kv, GroupId group, SpaceId space,
                                                   const Options& options, OnOldRun on_old_run);

  // What a snapshot changes of the state, until it is installed: runs() has those of `under` as well, what is added
  // here is seen here alone, and `under`, which outlives this, takes it over by Adopt.
  static StatusOr<std::unique_ptr<QuadIndex>> OpenStaged(KvStore& kv, GroupId group, const QuadIndex& under,
                                                         OnOldRun on_old_run);

  SpaceId space() const { return stored_->space(); }
  // As of now; cheap when nothing changed since the last call.
  std::shared_ptr<const RunSet> runs() const;
  // The same without the internal runs. Views read these.
  const std::shared_ptr<const RunSet>& user_runs() const;
  // What was there before this may be missing from the runs.
  Timestamp horizon() const { return stored_->horizon(); }

  // `changes` came or went, each for itself; the caller has looked (IsThere).
  void Add(const std::vector<QuadChange>& changes);
  void Add(std::shared_ptr<const RecentRun> run);  // The same, sorted before: what is left takes a moment.
  size_t recent_rows() const { return recent_rows_; }  // Of which none is being folded.
  bool WantsFold() const { return recent_rows_ >= fold_rows_; }

  // All rows that are recent now go into a stored run; what comes meanwhile does not. One at a time. Errors are
  // final.
  Status BeginFold();
  // A worker writes a large fold into its run table. FoldSlice blocks for it while this is true.
  bool fold_is_offloaded() const { return fold_job_.pending(); }
  StatusOr<bool> FoldSlice();  // True: all is written, and FinishFold may be called.
  // In one write with `more` (the state's own record of how far it was when the fold began).
  Status FinishFold(KvBatch* more);
  bool folding() const { return !folds_.empty(); }
  // The three in one, or the last two if no rows have come since BeginFold. OK: nothing is recent.
  Status Fold(KvBatch* more);

  // What lies in `staged` (OpenStaged; nothing recent) is of this index from now on, in one write with `more`. Nothing
  // here may be recent either. Final.
  Status Adopt(QuadIndex* staged, KvBatch* more);
  // Of a staged index that nobody will adopt; SweepAll once `batch` is written.
  void GiveUp(KvBatch* batch) { stored_->GiveUp(batch); }
  void SweepAll() { stored_->SweepAll(); }
  uint64_t stored_rows() const;
  uint64_t rows_merged() const { return stored_->rows_merged(); }
  uint64_t rows_owed() const { return stored_->rows_owed(); }

  // Folds and merges from now on may drop what only reads before `horizon` need. When far more rows
  // are stored than `live_quads`, all runs are merged.
  void AllowDropBefore(Timestamp horizon, uint64_t live_quads) {
    stored_->AllowDropBefore(horizon, live_quads);
  }
  bool ReviewDeadRows(Timestamp horizon) { return stored_->ReviewDeadRows(horizon); }
  void MergeAll() { stored_->MergeAll(); }
  RunStore& stored() { return *stored_; }
  // Returns how many rows folds and merges have left out since the last call.
  uint64_t TakeDroppedRows() { return std::exchange(dropped_rows_, 0) + stored_->TakeDroppedRows(); }
  bool merging() const { return stored_->merging(); }
  // Caches the blocks that writers read to see whether a quad is there.
  BlockCache* blocks() { return &blocks_; }
  // Of what happens in the background. Final.
  const Status& failed() const { return failed_.ok() ? stored_->failed() : failed_; }

 private:
  static StatusOr<std::unique_ptr<QuadIndex>> Make(KvStore& kv, GroupId group, SpaceId space,
                                                   const Options& options, OnOldRun on_old_run,
                                                   const QuadIndex* under);
  QuadIndex(KvStore& kv, const Options& options)
      : kv_(kv), options_(options), random_(kv.env().random("store/fold")) {
    DrawFoldRows();
  }

  void OffloadFold();
  void Changed() {
    taken_.reset();
    taken_for_users_.reset();
  }
  void DrawFoldRows() {
    fold_rows_ = options_.recent_rows_max - random_.Below(options_.recent_rows_max / 2 + 1);
  }


  KvStore& kv_;
  const Options options_;
  RecentRuns recent_;  // As AddRecent leaves them.
  size_t recent_rows_ = 0;
  uint64_t dropped_rows_ = 0;
  Random random_;
  size_t fold_rows_ = 0;  // When the next fold is wanted.
  // A fold writes up to three runs: of internal rows, of a load's graph, and of the users' other rows.
  std::vector<RunCopier> folds_;
  std::unique_ptr<RunStore> stored_;
  BlockCache blocks_{kv_.cache()};
  const QuadIndex* under_ = nullptr;
  mutable std::shared_ptr<const RunSet> taken_;  // The last that runs() gave, while it holds,
  mutable std::shared_ptr<const RunSet> taken_under_;  // and what `under` gave then.
  mutable std::shared_ptr<const RunSet> taken_for_users_;
  Status failed_;
  Status offloaded_fold_;   // The result of fold_job_.
  BackgroundJob fold_job_;  // While it is pending, the folds with a table belong to the worker.
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_RUNS_QUAD_INDEX_H_
