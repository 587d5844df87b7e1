// Rows kept by an operator, column by column, charged to the query.
//
//   RowTable table(&context, column_count);
//   QR_RETURN_IF_ERROR(table.Append(batch));  ...  table.at(column, row)
//
// JoinIndex finds the rows of a table by the values of some of its columns: chained hashing with 32-bit links, the rows of
// one chain in the order in which they were appended. KeySet numbers distinct rows in the order of their first appearance.
//
// Helper threads share the building of a large JoinIndex. Each links the rows of one range of buckets, so the chains are the
// same for any number of threads.
#ifndef QUADRAFT_SPARQL_EXEC_ROW_TABLE_H_
#define QUADRAFT_SPARQL_EXEC_ROW_TABLE_H_

#include <cstdint>
#include <memory>
#include <span>
#include <utility>
#include <vector>

#include "sparql/exec/batch.h"
#include "sparql/exec/context.h"

namespace quadraft::sparql {

inline constexpr uint32_t kNoRow = UINT32_MAX;

inline uint64_t HashStep(uint64_t hash, TermId id) {
  // Multiply and fold: ids differ in low bits and in tags; both must reach the high half.
  __extension__ using Wide = unsigned __int128;
  const Wide product = static_cast<Wide>(hash ^ id.value()) * 0x9e3779b97f4a7c15u;
  return static_cast<uint64_t>(product) ^ static_cast<uint64_t>(product >> 64);
}

inline uint64_t HashKeys(const std::vector<std::vector<TermId>>& columns, const std::vector<size_t>& keys, size_t row) {
  uint64_t hash = 0;
  for (const size_t column : keys) hash = HashStep(hash, columns[column][row]);
  return hash;
}

class RowTable {
 public:
  RowTable(ExecContext* context, size_t column_count) : charge_(context), context_(context), columns_(column_count) {}

  Status Append(const Batch& batch);  // ResourceExhausted, also beyond 2^32 - 2 rows.
  // About so many rows will come. Once some have, the table grows to that size at once if the query has room, which saves
  // copying it at each doubling.
  void Expect(double rows) { expected_rows_ = rows; }
  size_t rows() const { return rows_; }
  TermId at(size_t column, size_t row) const { return columns_[column][row]; }
  const std::vector<TermId>& column(size_t index) const { return columns_[index]; }
  const std::vector<std::vector<TermId>>& columns() const { return columns_; }
  size_t bytes() const { return charge_.bytes(); }
  size_t BytesToAppend(size_t rows) const;  // What appending so many would take.
  // Without rows and memory; the columns stay.
  void Clear();
  // Keeps the rows with these numbers, in this order.
  Status Rearrange(const std::vector<uint32_t>& order);

 private:
  Status Recharge();
  void ReserveExpected();
  MemoryCharge charge_;
  ExecContext* const context_;
  std::vector<std::vector<TermId>> columns_;
  size_t rows_ = 0;
  double expected_rows_ = 0;
};

class JoinIndex {
 public:
  explicit JoinIndex(ExecContext* context) : charge_(context), context_(context) {}

  static size_t BytesFor(size_t rows);
  // `table` must not change until Clear.
  Status Build(const RowTable* table, std::vector<size_t> key_columns) {
    return Build(table, std::move(key_columns), 0, table->rows());
  }
  // Of the rows [begin, end) alone.
  Status Build(const RowTable* table, std::vector<size_t> key_columns, size_t begin, size_t end);
  // As Build, for a caller that gets its hashes from Locate. Ids that lie close together are then
  // addressed directly, and a bitmap turns away most other ids that the table lacks.
  Status BuildToLocate(const RowTable* table, std::vector<size_t> key_columns);
  void Clear();  // Gives the memory back.
  // Makes one hash for each row of the probe. It is thread-safe, as are all const methods.
  void Locate(const Batch& probe, const std::vector<size_t>& columns, std::vector<uint64_t>* hashes) const;
  // Returns true if every row that First and Next give has the keys that were located.
  bool is_direct() const { return direct_; }
  // Returns true if it is known that no two rows have the same keys.
  bool is_unique() const { return unique_; }
  const std::vector<TermId>& key_column(size_t key) const { return table_->column(key_columns_[key]); }
  // The first row whose keys may be these (same hash bucket), kNoRow when none; then along Next. Compare with Matches.
  uint32_t First(uint64_t hash) const { return heads_[(hash >> shift_)]; }
  uint32_t Next(uint32_t row) const { return next_[row - begin_]; }
  // Whether the row's keys are the values at `row` of the probe's columns.
  bool Matches(uint32_t table_row, const Batch& probe, const std::vector<size_t>& probe_columns, size_t row) const {
    for (size_t i = 0; i < key_columns_.size(); ++i) {
      if (table_->at(key_columns_[i], table_row) != probe.columns[probe_columns[i]][row]) return false;
    }
    return true;
  }
  // Brings the rows with these hashes into the processor's cache, all at once: row by row each would be waited for.
  void Prefetch(const std::vector<uint64_t>& hashes) const;
  // One hash per row of the probe.
  static void Hash(const Batch& probe, const std::vector<size_t>& columns, std::vector<uint64_t>* hashes);

 private:
  // Makes the chains of the rows from begin_ up to `end`, whose memory is charged already.
  Status Link(size_t buckets, size_t end);
  // Does so for the buckets from `first` to `last`. Returns true if no chain has a second row.
  StatusOr<bool> LinkBuckets(size_t first, size_t last, size_t end);

  MemoryCharge charge_;
  ExecContext* const context_;
  const RowTable* table_ = nullptr;
  std::vector<size_t> key_columns_;
  // This holds both arrays. It is not initialised, so the threads that fill it also fault its pages in.
  std::unique_ptr<uint32_t[]> links_;
  std::span<uint32_t> heads_, next_;
  size_t begin_ = 0;  // The row that next_ begins with.
  int shift_ = 63;
  bool direct_ = false, unique_ = false;
  uint64_t lowest_ = 0;           // The lowest key, if the index is direct or has a bitmap.
  std::vector<uint64_t> present_;  // A bit for each key's distance from it, modulo the size.
  uint64_t absent_hash_ = 0;      // Its bucket is empty.
};

class KeySet {
 public:
  KeySet(ExecContext* context, size_t width) : charge_(context), context_(context), width_(width) {}

  struct Place {
    uint32_t number;
    bool added;
  };
  // `key` has `width` ids.
  StatusOr<Place> Insert(const TermId* key);
  // Inserts at most kBatchRows keys, which have one id in each column, and gives their numbers.
  Status InsertColumns(std::span<const TermId* const> columns, size_t rows, std::vector<uint32_t>* numbers);
  bool Find(const TermId* key) const { return NumberOf(key) != kNoRow; }
  uint32_t NumberOf(const TermId* key) const;  // kNoRow: it is not there.
  size_t size() const { return count_; }
  size_t bytes() const { return charge_.bytes(); }
  // What so many new ones would take; mostly nothing.
  size_t BytesToInsert(size_t keys) const { return 2 * (count_ + keys) <= slots_.size() ? 0 : BytesToGrow(keys); }
  const TermId* key(size_t number) const { return keys_.data() + number * width_; }

 private:
  Status Grow();
  size_t BytesToGrow(size_t keys) const;
  size_t BytesFor(size_t slots) const { return slots * sizeof(uint32_t) + slots / 2 * width_ * sizeof(TermId); }
  uint64_t HashOf(const TermId* key) const {
    uint64_t hash = 0;
    for (size_t i = 0; i < width_; ++i) hash = HashStep(hash, key[i]);
    return hash;
  }
  MemoryCharge charge_;
  ExecContext* const context_;
  const size_t width_;
  size_t count_ = 0;
  std::vector<TermId> keys_;
  std::vector<uint32_t> slots_;  // Open addressing, a power of two, at most half full.
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_EXEC_ROW_TABLE_H_
