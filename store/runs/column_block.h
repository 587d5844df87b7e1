// The quads that one block of a run toggles, by column and without timestamps. Long scans read this
// form (column_scan.h), which takes a fifth to a half of the memory of the block's rows.
//
//   const auto block = std::make_shared<const ColumnBlock>(rows, /*at=*/UINT64_MAX);
//   block->Copy(/*column=*/2, first, count, ids);
#ifndef QUADRAFT_STORE_RUNS_COLUMN_BLOCK_H_
#define QUADRAFT_STORE_RUNS_COLUMN_BLOCK_H_

#include <array>
#include <cstdint>
#include <span>
#include <vector>

#include "store/runs/row.h"

namespace quadraft::store {

inline constexpr size_t kKeyColumns = std::tuple_size_v<KeyIds>;

class ColumnBlock {
 public:
  // Keeps each quad that has an odd number of `rows` with a timestamp up to `at`. The rows ascend.
  ColumnBlock(std::span<const Row> rows, uint64_t at) : ColumnBlock(rows, at, kKeyColumns) {}
  // Keeps only the first `depth` columns of those quads. The others read as zero, so KeyAt gives a
  // lower bound. Such a block is called shallow.
  ColumnBlock(std::span<const Row> rows, uint64_t at, size_t depth);
  // Keeps the rows of `whole` that have these numbers, which ascend.
  ColumnBlock(const ColumnBlock& whole, std::span<const uint16_t> kept);

  size_t rows() const { return rows_; }
  // Returns the newest timestamp of all rows that the constructor was given.
  uint64_t newest() const { return newest_; }
  size_t bytes() const;
  size_t depth() const { return depth_; }
  // Returns all columns of the last quad, even of a shallow block. There must be a quad.
  KeyIds last_key() const { return depth_ == kKeyColumns ? KeyAt(rows_ - 1) : last_key_; }

  uint64_t At(size_t column, size_t row) const {
    const Column& it = columns_[column];
    switch (it.width) {
      case 0:
        return it.base;
      case sizeof(uint16_t):
        return it.base + short_offsets_[it.first + row];
      case sizeof(uint32_t):
        return it.base + long_offsets_[it.first + row];
      default:
        return whole_ids_[it.first + row].value();
    }
  }
  KeyIds KeyAt(size_t row) const { return {At(0, row), At(1, row), At(2, row), At(3, row)}; }
  // Returns the highest key that the row may have. No stored id has all bits set.
  KeyIds HighestKeyAt(size_t row) const {
    KeyIds key = KeyAt(row);
    for (size_t c = depth_; c < kKeyColumns; ++c) key[c] = UINT64_MAX - 1;
    return key;
  }
  // Returns the first row in [first, end) that is not below `key`, or `end`.
  size_t LowerBound(size_t first, size_t end, const KeyIds& key) const;
  // Writes the ids of `count` rows from `first` on to `out`.
  void Copy(size_t column, size_t first, size_t count, TermId* out) const;

 private:
  struct Column {
    uint64_t base = 0;
    uint32_t first = 0;  // This is where it begins in the vector for its width.
    uint32_t width = 0;  // This is the bytes for each row. If it is zero, all rows have `base`.
  };

  size_t rows_ = 0;
  size_t depth_ = kKeyColumns;
  uint64_t newest_ = 0;
  KeyIds last_key_{};
  std::array<Column, 4> columns_;
  std::vector<uint16_t> short_offsets_;
  std::vector<uint32_t> long_offsets_;
  std::vector<TermId> whole_ids_;
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_RUNS_COLUMN_BLOCK_H_
