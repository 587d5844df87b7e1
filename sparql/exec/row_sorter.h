// Sorts rows, in memory or, when the query holds too much, by an external merge sort (Knuth, The
// Art of Computer Programming, volume 3, section 5.4): sorted runs on disk, merged
// kMergeRunsMax at a time.
//
//   RowSorter sorter(&context, column_count, {.columns = {0, 2}});
//   QR_RETURN_IF_ERROR(sorter.Append(batch));  ...  QR_RETURN_IF_ERROR(sorter.Finish());
//   do { out.Reset(column_count); QR_RETURN_IF_ERROR(sorter.Next(&out)); ... } while (out.rows > 0);
//
// Stable: rows that compare equal stay in the order in which they came, wherever they were.
#ifndef QUADRAFT_SPARQL_EXEC_ROW_SORTER_H_
#define QUADRAFT_SPARQL_EXEC_ROW_SORTER_H_

#include <memory>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "sparql/exec/row_stream.h"
#include "sparql/exec/row_table.h"

namespace quadraft::sparql {

inline constexpr size_t kMergeRunsMax = 32;    // Each has a page in memory.
inline constexpr size_t kTopRowsSlack = 256;   // Rows beyond a limit that are let grow before a cut.

struct RowOrder {
  std::vector<size_t> columns;   // Compared first, by id.
  std::vector<bool> descending;  // Then so many values that come with each row, by OrderCompare.
};

// Removes each of `rows` that has the same ids in the columns `keys` as an earlier one, and keeps
// at most `rows_max`. Returns Cancelled or DeadlineExceeded if the query has to stop.
Status KeepDistinctRows(ExecContext* context, const Columns& columns, const std::vector<size_t>& keys,
                        size_t rows_max, std::vector<uint32_t>* rows);

class RunMerger;

class RowSorter {
 public:
  // `limit`: only so many first rows are wanted.
  RowSorter(ExecContext* context, size_t column_count, RowOrder order,
            std::optional<uint64_t> limit = std::nullopt);
  ~RowSorter();

  // Makes the limit count only the rows that differ in `columns` from all rows before them in the
  // order. Duplicates and rows beyond the limit may still come out, so the caller has to remove
  // them. Call it before the first row.
  void LimitDistinctRows(std::vector<size_t> columns) { distinct_ = std::move(columns); }

  // When the order has values: MakeRoom, then AddValue for each row of the batch and each of them, then Append.
  Status MakeRoom(size_t rows);
  void AddValue(Value value) { values_.push_back(std::move(value)); }
  // False: a row whose first value is this one, and that comes now, is not among the first `limit`, nor is a later one.
  bool MayCome(const Value& first) const;
  // The value that MayCome compares with, once there is one.
  const std::optional<Value>& last_wanted() const { return last_; }
  Status Append(const Batch& batch);
  // No further Append.
  Status Finish();
  // Fills the emptied *out with the next rows; leaves it empty only at the end.
  Status Next(Batch* out);

 private:
  bool Before(uint32_t a, uint32_t b) const;
  // Sorts what is in memory, and cuts it to the limit.
  // After the last sort, nothing reads the values.
  Status Sort(bool is_last = false);
  Status SortNumbers(std::vector<uint32_t>* numbers) const;
  Status SortByComparing(std::span<uint32_t> numbers) const;
  // Runs may repeat each other's rows, so a merge cannot count distinct ones.
  uint64_t merged_rows_max() const { return distinct_ ? UINT64_MAX : limit_.value_or(UINT64_MAX); }
  // What is in memory becomes a sorted run on disk.
  Status Spill();
  // Merges neighbouring runs until they can be merged into the answer.
  Status MergeUntilFew();
  RowShape shape() const { return {rows_.columns().size(), order_.descending.size()}; }

  ExecContext* const context_;
  const RowOrder order_;
  const std::optional<uint64_t> limit_;
  std::optional<std::vector<size_t>> distinct_;
  RowTable rows_;
  std::vector<Value> values_;  // order_.descending.size() for each row.
  std::optional<Value> last_;  // The first value of the last row that was wanted when they were cut.
  MemoryCharge values_charge_;
  std::shared_ptr<RowFile> file_;  // Of runs_; null while there are none.
  std::vector<RowStream> runs_;    // In the order in which their rows came.
  std::unique_ptr<RunMerger> merger_;
  uint64_t next_ = 0;  // Rows handed out.
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_EXEC_ROW_SORTER_H_
