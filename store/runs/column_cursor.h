// Reads the quads that a stored run, or all recent runs together, toggle up to a timestamp. Each
// quad comes once, in ascending order and in blocks of columns.
//
//   ColumnCursor cursor(range, run, snapshot, &cache);
//   QR_RETURN_IF_ERROR(cursor.SeekTo(first_key));
//   while (!cursor.done()) { ... cursor.block() ...; QR_RETURN_IF_ERROR(cursor.Skip(rows)); }
//
// The range, the runs, the snapshot and the cache outlive the cursor. A method returns DataLoss if
// a block is missing or malformed.
#ifndef QUADRAFT_STORE_RUNS_COLUMN_CURSOR_H_
#define QUADRAFT_STORE_RUNS_COLUMN_CURSOR_H_

#include <memory>
#include <span>
#include <vector>

#include "store/runs/block_cache.h"
#include "store/runs/column_block.h"
#include "store/runs/run_cursor.h"

namespace quadraft::store {

// What the cursors of one scan read.
struct ColumnRange {
  Permutation permutation = Permutation::kSpog;
  KeyPrefix prefix;
  KeyIds end{};  // This is the first key that is not read.
  uint64_t at = 0;
  // Blocks may be shallow, with only so many columns. It must exceed the length of the prefix, and
  // the later columns of `end` and of the keys that are sought must be zero.
  size_t depth = kKeyColumns;
};

// Removes quads from the blocks that one cursor reads. The filters of a scan must all remove the
// same quads, or a deletion in one run would no longer cancel the insertion in another.
class BlockFilter {
 public:
  virtual ~BlockFilter() = default;
  // Returns what remains of a block of the cursor's stored run, at the scan's timestamp.
  virtual StatusOr<std::shared_ptr<const ColumnBlock>> Read(const StoredRun& run,
                                                            size_t number) = 0;
  // Returns what remains of any block.
  virtual StatusOr<std::shared_ptr<const ColumnBlock>> Filter(const ColumnBlock& block) = 0;
};

class ColumnCursor {
 public:
  ColumnCursor(const ColumnRange& range, const StoredRun& run, const KvSnapshot& snapshot,
               BlockCache* cache);
  ColumnCursor(const ColumnRange& range, std::span<const std::shared_ptr<const RecentRun>> runs);

  // Call this before SeekTo. The filter outlives the cursor.
  void set_filter(BlockFilter* filter) { filter_ = filter; }

  // Moves to the first quad that is not below `key`, which begins with the prefix. It never moves
  // back. This must be the first call.
  Status SeekTo(const KeyIds& key);
  // Moves past so many of the rows at hand.
  Status Skip(size_t rows);
  // Gives the rows at hand all their columns, if the block is shallow.
  Status Deepen();

  bool done() const { return row_ == end_; }
  // The rows at hand are those of block() from row() up to end(). All later quads are above them.
  const ColumnBlock& block() const { return *block_; }
  size_t row() const { return row_; }
  size_t end() const { return end_; }
  const KeyIds& key() const { return key_; }

 private:
  // Loads blocks until there is a row at hand, or the range has ended.
  Status Fill();
  // These two return false at the end of the range.
  StatusOr<bool> LoadStored();
  StatusOr<bool> LoadRecent();
  Status ReadBlock(size_t number, size_t depth);
  const std::vector<KeyIds>& fences() const;

  const ColumnRange* range_;
  BlockFilter* filter_ = nullptr;
  std::shared_ptr<const ColumnBlock> block_;
  size_t row_ = 0, end_ = 0;
  KeyIds key_{};
  KeyIds wanted_{};  // This is the last key that SeekTo was given.
  bool ended_ = false;

  const StoredRun* run_ = nullptr;  // It is null for the recent runs.
  const KvSnapshot* snapshot_ = nullptr;
  BlockCache* cache_ = nullptr;
  size_t next_block_ = 0;
  // A quad's rows may go on in the next block. This says that the earlier blocks toggle it.
  bool carries_ = false;
  // The cursor has loaded so many blocks, and loaded so many of them again with all columns.
  size_t loaded_ = 0, deepened_ = 0;
  // It has passed over no block since this one.
  size_t sought_block_ = 0;
  LongRead long_read_;

  RunMerge recent_;
  size_t recent_rows_ = 0;  // So many are read next.
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_RUNS_COLUMN_CURSOR_H_
