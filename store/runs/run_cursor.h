// Reading runs: a cursor over the rows of one run that begin with a prefix, and the merge of several.
//
//   RunMerge merge;                                   // Of one permutation of a RunSet.
//   for (const auto& run : set.recent) merge.Add(RunCursor(*run, permutation, prefix));
//   for (const auto& run : set.stored) merge.Add(RunCursor(*run, snapshot, permutation, prefix));
//   QR_RETURN_IF_ERROR(merge.SeekTo(prefix));
//   while (true) { QR_ASSIGN_OR_RETURN(bool row, merge.Next()); if (!row) break; ... merge.ids(), merge.toggles() ... }
//
// A cursor over a share (shared_runs.h) leaves out the rows of other buckets, and its counts are estimates.
//
// Runs, snapshot and cache outlive cursor and merge. DataLoss: a block that is missing or malformed.
#ifndef QUADRAFT_STORE_RUNS_RUN_CURSOR_H_
#define QUADRAFT_STORE_RUNS_RUN_CURSOR_H_

#include <span>
#include <utility>
#include <vector>

#include "core/base/status.h"
#include "store/runs/block.h"
#include "store/runs/block_cache.h"
#include "store/runs/run.h"

namespace quadraft::store {

class RunCursor {
 public:
  RunCursor(const RecentRun& run, Permutation permutation, KeyPrefix prefix);
  // `cache` may be null: who reads each block once needs none.
  RunCursor(const StoredRun& run, const KvSnapshot& snapshot, Permutation permutation,
            KeyPrefix prefix, BlockCache* cache = nullptr);

  // Makes the cursor of a share return the rows of all buckets. Call it before SeekTo.
  void IgnoreBuckets() { share_ = nullptr; }

  // Lets a cursor over a stored run in the order SPOG leave out blocks that have no row above
  // `timestamp`. Call it before SeekTo.
  void SkipBlocksUpTo(Timestamp timestamp) { skips_up_to_ = timestamp.value(); }

  // The row at hand; nullptr before the first SeekTo and behind the last row. Good until the next
  // move.
  const Row* row() const { return at_ == end_ ? nullptr : at_; }
  Status Next() { return ++at_ != end_ ? OkStatus() : LoadNext(); }
  // The row at hand and those that follow it in memory. They are good until the next call of Next or SeekTo.
  std::span<const Row> rows_at_hand() const { return {at_, end_}; }
  void Skip(size_t rows) { at_ += rows; }  // Fewer than are at hand.
  // To the first row at or after `target`, which begins with the prefix. Never back.
  Status SeekTo(std::span<const uint64_t> target);
  // How many rows of the prefix the run has at least, as its fences tell.
  uint64_t RowsAtLeast() const;
  // How many it has.
  StatusOr<uint64_t> Rows() const;
  // About how many different values the column after the prefix has in them; the prefix is shorter than a row.
  StatusOr<uint64_t> Distinct() const;

 private:
  friend class RunMerge;

  const std::vector<KeyIds>& fences() const {
    return stored_->fences[static_cast<size_t>(permutation_)];
  }
  StatusOr<std::shared_ptr<const LoadedBlock>> ReadBlock(size_t block) const;
  // The blocks whose first row has the prefix: [first, second).
  std::pair<size_t, size_t> BlocksBegunInside() const;
  // How many rows of the run lie before the prefix (above: before all behind it).
  StatusOr<uint64_t> RowsBefore(bool above) const;
  // Rows of the prefix at or after `target`: of the first block from `block` on that has any.
  Status LoadFrom(size_t block, std::span<const uint64_t> target);
  Status LoadNext();
  void SeekRecent(std::span<const uint64_t> target, bool first_time);
  void DeriveRowsFrom(const Row* first);
  // Replaces the rows at hand by those of the share's buckets, which may be none.
  Status KeepRowsOfShare();
  // Estimates how many of so many rows of the prefix belong to the share.
  uint64_t InShare(uint64_t rows) const;

  KeyPrefix prefix_;
  bool started_ = false;
  const Row* at_ = nullptr;
  const Row* end_ = nullptr;
  // Of a recent run: all its rows of the prefix.
  const Row* first_ = nullptr;
  const Row* last_ = nullptr;
  // If the run does not hold the order, they have the graph first, and some at a time are copied into derived_.
  bool derives_ = false;
  const Row* underived_ = nullptr;
  std::vector<Row> derived_;
  // Of a stored one.
  const StoredRun* stored_ = nullptr;
  const KvSnapshot* snapshot_ = nullptr;
  BlockCache* cache_ = nullptr;
  std::shared_ptr<ReadAhead> ahead_;  // A cursor without a cache has this from its second block on.
  Permutation permutation_ = Permutation::kSpog;
  std::shared_ptr<const LoadedBlock> loaded_;  // The block at hand.
  size_t block_ = 0;       // Which that is; block_end_: the end was reached.
  size_t block_end_ = 0;   // Behind the last block that may have rows of the prefix.
  // This is set if stored_ is read for a share that lacks some buckets. Its rows are then copied into derived_.
  const StoredRun* share_ = nullptr;
  uint32_t skipped_rows_ = 0;  // It counts only if the cursor is paced (RunMerge::AddPaced).
  bool paced_ = false;
  uint64_t skips_up_to_ = 0;
};

class RunMerge {
 public:
  RunMerge() = default;
  explicit RunMerge(std::vector<RunCursor> cursors) : cursors_(std::move(cursors)) {}
  void Add(RunCursor cursor) { cursors_.push_back(std::move(cursor)); }
  // As Add, for a reader that must bound the work of each call, although a share may have few rows
  // in many blocks. For a block without any, the cursor returns two rows at timestamp 0 of a quad
  // that is not the share's. They cancel out, and lie below every horizon.
  void AddPaced(RunCursor cursor);
  // Returns how many rows of other buckets the paced cursors have read since the last call.
  uint64_t TakeSkippedRows() { return paces_ ? CollectSkippedRows() : 0; }
  // After the first call none is added.
  Status SeekTo(std::span<const uint64_t> target);
  // The next quad with all its rows; false: there is none.
  StatusOr<bool> Next();
  // Takes the next quads as long as each has a single row and they lie together in one run, which is much faster. If it
  // returns none, Next goes on. The rows are good until the next call of Next or SeekTo.
  std::span<const Row> NextSingles(size_t rows_max);
  const KeyIds& ids() const { return ids_; }
  const std::vector<uint64_t>& toggles() const { return toggles_; }  // Ascending; at least one.
  std::vector<uint64_t>* mutable_toggles() { return &toggles_; }

 private:
  struct Head {
    const Row* row;
    RunCursor* cursor;
  };
  // Puts `cursor`, which may be null or have ended, among the others, and takes the smallest out.
  void Pick(RunCursor* cursor);
  void Enqueue(RunCursor* cursor);
  Status Gather(RunCursor& cursor);
  uint64_t CollectSkippedRows();

  std::vector<RunCursor> cursors_;
  RunCursor* current_ = nullptr;  // The one with the smallest row; nullptr: all have ended.
  const Row* bound_ = nullptr;    // The smallest row of the others.
  absl::InlinedVector<Head, 8> others_;  // Those that have not ended, by descending rows.
  KeyIds ids_{};
  std::vector<uint64_t> toggles_;
  bool paces_ = false;  // Some paced cursor reads a share.
};

// Whether the quad is there at `at`. `snapshot` is asked only for runs whose filter says maybe.
StatusOr<bool> IsThere(const RunSet& set, const KvSnapshot& snapshot, const IdQuad& quad,
                       Timestamp at, BlockCache* cache);
StatusOr<bool> IsThere(const RunSet& set, const KvSnapshot& snapshot, const IdQuad& quad,
                       Timestamp at);
// Returns those runs of `set` that may have rows with the subject and the graph of `quad`.
StatusOr<RunSet> RunsWithSubject(const RunSet& set, const KvSnapshot& snapshot, const IdQuad& quad);
// Returns the timestamps of all rows of the quad, in ascending order.
StatusOr<std::vector<uint64_t>> TogglesOf(const RunSet& set, const KvSnapshot& snapshot,
                                          const IdQuad& quad, BlockCache* cache = nullptr);

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_RUNS_RUN_CURSOR_H_
