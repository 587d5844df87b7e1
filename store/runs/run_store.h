// The stored runs of one space: who writes one adds it here, and they are merged in the background.
//
//   QR_ASSIGN_OR_RETURN(auto runs, RunStore::Open(kv, group, space, options, hooks));
//   RunWriter writer = runs->NewRun(rows_at_most);          // Filled by the caller, in as many turns as it likes;
//   QR_RETURN_IF_ERROR(runs->Add(&writer, &batch));         // a run from here on, in one write with `batch`.
//
// Four (kRunsPerLevel) runs of one level become one of the next, like the digits of a counter, so that a row is
// written a few times and a read looks into a few runs (an LSM tree of tiers; O'Neil 1996, "The log-structured
// merge-tree"). A merge drops what no read at its horizon or later needs. Its slices run on workers, within the budget of
// store/kv/background_work.h, and the loop writes what they produce. Packed runs are merged many at a time during a bulk load,
// and all into one when no run has come for kIdleMergeDelay.
//
// Merges keep up with whoever writes (Sears & Ramakrishnan 2012, "bLSM", section 4): a row that is added will be
// merged once on every level, so each run that comes owes that many rows. Merges of several levels go on at the
// same time, the smallest first; slices grow with what is owed, and who adds runs faster than that pays at once.
// So a run of a level is merged before the next four are there, and nobody ever waits for a long merge to end.
// A merge writes all that it merges before the old runs go: on a disk without room for that it waits.
//
// Internal runs (run.h) are merged only with each other, so a merge of all runs is one of each kind.
//
// The shares of other spaces' runs (shared_runs.h) are merged into one ordinary run kShareRewriteDelay after the store is opened.
//
// Invariants: 1. the permutations of a run hold the same rows; 2. what runs() gave once never changes, and a
// snapshot of the store taken with it has its blocks. For the loop, on which it must also end.
#ifndef QUADRAFT_STORE_RUNS_RUN_STORE_H_
#define QUADRAFT_STORE_RUNS_RUN_STORE_H_

#include <memory>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "core/base/ids.h"
#include "store/kv/background_work.h"
#include "store/runs/run.h"
#include "store/runs/run_copier.h"
#include "store/runs/run_cursor.h"
#include "store/runs/run_writer.h"

namespace quadraft::store {

inline constexpr size_t kRunsPerLevel = 4;
inline constexpr uint64_t kRunsOwedMax = 4;     // Merges may be behind by what so many runs like the last one owe;
inline constexpr uint64_t kSliceGrowthMax = 8;  // their slices are up to so many times as long then. Beyond that
inline constexpr uint64_t kPaidAtOnceMax = 2;   // a run that comes pays up to so many times what it owes itself.

inline constexpr size_t kBulkRunsPerLevel = 8;
inline constexpr uint64_t kBulkRunRows = 32u << 10;  // A packed run of this size comes from a bulk load.
inline constexpr Duration kIdleMergeDelay = seconds(5);
// A new shard first elects a leader and serves the clients that have waited for it.
inline constexpr Duration kShareRewriteDelay = seconds(1);

using StoredRuns = std::vector<std::shared_ptr<const StoredRun>>;

// What is known about the rows of a run before it is written. The numbers are upper bounds.
struct RunContents {
  uint64_t rows = 0;
  uint64_t subjects = UINT64_MAX;
  uint64_t graph = 0;  // If it is not zero, all rows have this graph.
};

class RunStore {
 public:
  struct Options {
    RunShape shape;
    uint32_t block_rows = kBlockRowsMax;
    size_t merged_rows_per_slice = 4u << 10;  // Of all permutations together.
    uint64_t dead_rows_min = 1024;            // Fewer than that to drop are not worth merging all.
    bool staged = false;  // Of a snapshot that is being received: no reader sees them before Adopt.
    std::shared_ptr<SharedRuns> shared_runs;  // It may be null if the space has no shares.
  };
  struct Hooks {
    // A run that left, or never came: its keys are to be swept, its marker is there.
    absl::AnyInvocable<void(SpaceId, RunId)> on_old_run;
    // runs() gives others from now on; nothing of the old ones is swept before this returned.
    absl::AnyInvocable<void()> on_change;
  };
  // `beside`: the store of the same space that is open already; they share its numbers.
  static StatusOr<std::unique_ptr<RunStore>> Open(KvStore& kv, GroupId group, SpaceId space,
                                                  const Options& options, Hooks hooks,
                                                  const RunStore* beside = nullptr);

  GroupId group() const { return group_; }
  SpaceId space() const { return space_; }
  const StoredRuns& runs() const { return stored_; }  // By id.
  bool has_shares() const;
  RunId next_run() const { return *next_run_; }  // No run of the space has this number or a higher one.
  // What was there before this may be missing from the runs.
  Timestamp horizon() const { return horizon_; }
  // What is written from now on may drop what only reads before this need.
  Timestamp droppable() const { return droppable_; }
  // When far more rows are stored than `live_rows`, all runs are merged; on a disk that is nearly full, when some more are.
  void AllowDropBefore(Timestamp horizon, uint64_t live_rows);
  // A merge of all runs that could drop little is not repeated until the rows have doubled. This
  // lifts that rule once, if `horizon` lies above that merge's. Returns false, and does nothing,
  // while such a merge is under way.
  bool ReviewDeadRows(Timestamp horizon);

  // Of level 0; its Begin is for the caller. At most `rows_max` rows in each permutation.
  RunWriter NewRun(uint64_t rows_max) { return NewRun(RunContents{.rows = rows_max}); }
  // The same for a caller that knows more, which makes a packed run smaller.
  RunWriter NewRun(const RunContents& contents) { return NewRun(0, contents, Timestamp()); }
  // Starts a merge of all runs, in place of those that are under way. It ignores the room on the disk.
  void MergeAll();
  bool HasRoomToMergeAll() const { return stored_.empty() || HasRoomToMergeAll(live_rows_); }
  bool merging() const { return !merges_.empty(); }
  // Whether a merge of all runs is under way, and how many have ended since the store was opened.
  bool merging_all() const;
  uint64_t full_merges() const { return full_merges_; }
  // Returns how many rows merges have left out since the last call.
  uint64_t TakeDroppedRows() { return std::exchange(dropped_rows_, 0); }
  // What `writer` wrote, complete, becomes a run (or nothing, when it has no rows), in one write with `more`.
  // An error is final.
  Status Add(RunWriter* writer, KvBatch* more);
  // The same for several writers, in one write.
  Status AddAll(std::span<RunWriter* const> writers, KvBatch* more);
  // All runs of `staged`, of the same space, become runs of this one, in one write with `more`. An error is final.
  Status Adopt(RunStore* staged, KvBatch* more);
  // The runs of a staged store are of no use any more: once `batch` is written, say so by SweepAll.
  void GiveUp(KvBatch* batch);
  void SweepAll();
  // For metrics, since the store was opened, of all permutations together: rows that merges went over, and by how
  // many they are behind.
  uint64_t rows_merged() const { return rows_merged_; }
  uint64_t rows_owed() const { return rows_owed_; }
  // Returns true if the writer of another run like the last one may have to merge.
  bool lags() const;
  // Of merging in the background, which no call could return. Final.
  const Status& failed() const { return failed_; }

 private:
  struct MergeTask {
    StoredRuns inputs;
    uint64_t rows;  // Of these.
    bool all;       // Of everything that was stored, for what may be dropped.
    RunCopier copier;
    StatusOr<size_t> copied = size_t{0};  // The result of the last slice, until Collect takes it.
    BackgroundJob job;                    // While it is pending, the two above belong to the worker.
  };
  RunStore(KvStore& kv, GroupId group, SpaceId space, const Options& options, Hooks hooks)
      : kv_(kv), group_(group), space_(space), options_(options), hooks_(std::move(hooks)) {}

  RunWriter NewRun(uint32_t level, const RunContents& contents, Timestamp horizon);
  uint64_t BytesOfRows(uint64_t rows) const;
  bool IsLoading() const;
  size_t RunsToMerge(const StoredRuns& level) const;
  void AwaitIdleness();
  void MergeIfScattered();
  size_t SliceRows() const;
  void OffloadSlice();
  Status Collect(MergeTask& task);
  bool WorthMergingAll(uint64_t live_rows) const;
  void PickMerges();
  void PickMergesOf(const StoredRuns& runs);
  void AwaitRewriteOfShares();
  Status Retire(const StoredRuns& inputs, KvBatch* batch) const;
  void StartMerge(StoredRuns inputs, uint32_t level, bool all);
  void GiveUpMerges();
  bool HasRoomToMerge(const StoredRuns& inputs) const;
  bool HasRoomToMergeAll(uint64_t live_rows) const;
  Timestamp Newest() const;  // Of all rows that are stored.
  void LookForRoomLater();
  void ScheduleMerge(Duration pause = Duration(0));
  Status MergeSlice();
  Status FinishMerge();
  // `added_rows` counts the rows of all permutations together.
  Status PayFor(uint64_t added_rows);
  std::string KeyOf(RunId run) const {
    return options_.staged ? StagedRunKey(space_, run) : RunKey(space_, run);
  }

  KvStore& kv_;
  const GroupId group_;
  const SpaceId space_;
  const Options options_;
  Hooks hooks_;
  StoredRuns stored_;
  std::shared_ptr<RunId> next_run_;
  Timestamp horizon_;
  Timestamp droppable_;
  uint64_t live_rows_ = 0;  // As AllowDropBefore was told.
  // Of the last merge of all runs: its horizon, and the rows that it left or was to leave.
  Timestamp all_merged_at_;
  uint64_t rows_after_all_ = 0;
  uint64_t rows_of_finished_kinds_ = 0;  // What the merge of all runs that is under way has left so far.
  std::vector<std::unique_ptr<MergeTask>> merges_;  // No run is in two of them. By rows; the first is worked at.
  uint64_t rows_owed_ = 0;      // Of all permutations together, as in a slice.
  uint64_t rows_owed_max_ = 1;
  uint64_t rows_merged_ = 0;
  uint64_t full_merges_ = 0;
  uint64_t dropped_rows_ = 0;
  const std::shared_ptr<BackgroundWork> background_ = BackgroundWork::Of(kv_);
  MonotonicTime last_added_;
  MonotonicTime loads_until_;  // This is kIdleMergeDelay after the last run of a bulk load.
  bool awaits_idleness_ = false;
  bool rewrites_shares_ = false;  // kShareRewriteDelay has passed.
  bool scheduled_ = false;
  bool waits_for_room_ = false;
  Status failed_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_RUNS_RUN_STORE_H_
