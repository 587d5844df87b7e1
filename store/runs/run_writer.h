// Writes one stored run: permutation after permutation, rows ascending. Its blocks go to the store as
// they fill; it is a run only once the batch of Finish is written, and until then its marker (key
// 'y') makes whoever opens the store sweep it away.
//
//   RunWriter writer(kv, {group, space, id, level, horizon}, shape, rows_at_most, block_rows);
//   QR_RETURN_IF_ERROR(writer.Begin());
//   for (each permutation) { for (row) QR_RETURN_IF_ERROR(writer.Add(row)); QR_RETURN_IF_ERROR(writer.EndPermutation()); }
//   // Of a long run: WriteFilterSlice until it says false, so that Finish has little left.
//   KvBatch batch; auto run = writer.Finish(&batch); QR_RETURN_IF_ERROR(kv.Write(&batch, false));
//
// The blocks and the filter of a large packed run go into a run table (store/kv/run_table.h).
#ifndef QUADRAFT_STORE_RUNS_RUN_WRITER_H_
#define QUADRAFT_STORE_RUNS_RUN_WRITER_H_

#include <algorithm>
#include <memory>
#include <vector>

#include "core/base/ids.h"
#include "store/runs/run.h"

namespace quadraft::store {

inline constexpr size_t kRunBatchBytes = 256u << 10;  // Blocks are written in batches of about this, filters in pieces.
// A run gets a table if all its orders together may have this many rows. Each table costs a sync.
inline constexpr uint64_t kRunTableRowsMin = 96u << 10;

class RunWriter {
 public:
  struct Place {
    GroupId group;
    SpaceId space = 0;
    RunId id = 0;
    uint32_t level = 0;
    Timestamp horizon;    // Of the runs that it is made of.
    bool staged = false;  // Not yet of the state: key 'v', and the marker stays.
    // For packed runs. If `graph` is not zero, all rows have it, and only kGraphFirstOrders are written.
    uint64_t graph = 0;
    uint64_t subjects_max = UINT64_MAX;  // An upper bound, by which the filter is sized.
  };
  RunWriter(KvStore& kv, const Place& place, const RunShape& shape, uint64_t rows_max,
            uint32_t block_rows);

  Status Begin();
  Status Add(const Row& row);
  Status AddAll(std::span<const Row> rows);
  Status EndPermutation();
  int orders() const { return orders_; }
  bool complete() const { return permutation_ == orders(); }
  bool has_table() const { return table_ != nullptr; }
  // Returns true if the run is complete, and its table, if any, is durable.
  bool sealed() const;
  // Once complete(), this writes a slice of what the table lacks. A worker may call it. Finish and
  // the write of its batch do whatever is left.
  Status SealSlice();
  // The order whose rows come now.
  Permutation order() const {
    return run_->graph == 0 ? static_cast<Permutation>(permutation_) : kGraphFirstOrders[static_cast<size_t>(permutation_)];
  }
  // After this call the store is written only by Begin, WriteFullBatch and WriteFilterSlice, so a worker may add the rows.
  void HoldWrites() { holds_writes_ = true; }
  size_t unwritten_bytes() const { return batch_.bytes(); }
  Status WriteFullBatch();
  uint64_t rows() const { return run_->rows; }  // Of the first permutation, once it ended.
  RunId id() const { return run_->id; }
  Timestamp horizon() const { return run_->horizon; }
  // A row of this moment was left out (DropToggles).
  void NoteDropped(uint64_t at) { run_->horizon = std::max(run_->horizon, Timestamp(at)); }

  // Once complete(): another piece of the filter; false: there is none left.
  StatusOr<bool> WriteFilterSlice();
  // After the last permutation; not for a run without rows.
  std::shared_ptr<const StoredRun> Finish(KvBatch* batch);

 private:
  Status FlushBlock();
  void PutValue(const std::string& key, std::string_view value);
  void PutFences();
  void PutFilterPiece();
  bool filter_in_pieces() const { return run_->packed || run_->filter.words().size() > filter_piece_; }
  size_t filter_written() const { return run_->filter_pieces * filter_piece_; }  // Words.
  bool filter_left() const { return filter_written() < run_->filter.words().size(); }
  void AddToFilter();

  KvStore* kv_;
  GroupId group_;
  RunShape shape_;
  bool staged_;
  bool holds_writes_ = false;
  std::shared_ptr<StoredRun> run_;
  int orders_ = shape_.permutations;
  int permutation_ = 0;  // How many of them are written.
  uint64_t rows_ = 0;  // Of this permutation.
  uint64_t subject_ = 0;  // The last one that entered the filter, if there is any.
  std::vector<Row> block_;
  size_t filter_piece_;  // Words.
  KvBatch batch_;
  uint64_t rows_max_;
  std::shared_ptr<RunTableWriter> table_;
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_RUNS_RUN_WRITER_H_
