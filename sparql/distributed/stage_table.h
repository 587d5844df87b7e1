// The rows of one step of a distributed plan, as ids. They spill when memory is short.
#ifndef QUADRAFT_SPARQL_DISTRIBUTED_STAGE_TABLE_H_
#define QUADRAFT_SPARQL_DISTRIBUTED_STAGE_TABLE_H_

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "sparql/exec/explain.h"
#include "sparql/exec/solution_table.h"
#include "sparql/fragment/row_page.h"
#include "sparql/gather/exchange.h"
#include "sparql/gather/gathered_terms.h"

namespace quadraft::sparql {

// What the shards are expected to send for a stage that gets no keys.
struct StageEstimate {
  double rows = 0;
  // The number of different values in each column.
  std::vector<double> distinct;
};

class StageTable : public SolutionTable {
 public:
  // `budget` must outlive the table. EXPLAIN shows `name` and `details`.
  StageTable(ExecContext* budget, size_t columns, std::string name, std::string details);

  // Makes a column take carried ids (GatheredTerms::InternAll).
  void Carry(size_t column) { columns_[column].carried = true; }

  // Call Finish after the last of these.
  Status AddUnit(const Exchange::Unit& unit, GatheredTerms* terms);
  Status AddPage(std::string_view bytes, GatheredTerms* terms);
  Status AddBatch(const Batch& batch);
  Status Finish();
  // Reads the finished table. DistinctValues then returns how many equally frequent values
  // would give a join of the column with itself its true size, which is far fewer under skew.
  Status MeasureSkew();
  // Makes an empty table stand for these rows, in a plan that will not run.
  void Pretend(StageEstimate estimate) { pretended_ = std::move(estimate); }

  // Makes EXPLAIN show these as the expected rows.
  void Expect(double rows) { planned_rows_ = rows; }
  // These two add to the table's line in EXPLAIN.
  void AddDetails(std::string_view text) { details_ += text; }
  void AddLine(ReportedOperator line) { units_.push_back(std::move(line)); }

  uint64_t rows() const { return rows_; }
  // Returns the line of a table that no operator reads.
  ReportedOperator Report() const;

  double ExpectedRows() const override;
  double DistinctValues(size_t column) const override;
  bool IsAlwaysBound(size_t column) const override { return columns_[column].always_bound; }
  size_t batch_count() const override { return batches_.size(); }
  Status ReadBatch(size_t number, Batch* batch) const override;
  void Describe(ReportedOperator* report) const override;

 private:
  struct Column {
    // Adds the ids from the index `first` on to the statistics.
    void Measure(size_t first);

    // The ids of the batch that is being filled.
    std::vector<TermId> ids;
    bool always_bound = true, carried = false;
    // The hashes of the values that begin with `level` zeros (Gibbons, "Distinct Sampling", 2001).
    absl::flat_hash_set<uint64_t> sample;
    int level = 0;
    // MeasureSkew sets this.
    std::optional<double> effective_values;
  };

  // Returns the ids of a page's terms by their numbers, for the carried columns or for the others.
  StatusOr<std::vector<TermId>> InternTerms(const RowPage& page, bool carried,
                                            GatheredTerms* terms) const;
  // Adds rows whose ids `fill(column, first_row, ids)` writes into a span.
  template <typename Fill>
  Status AddRows(size_t rows, const Fill& fill);
  Status StoreBatch();

  ExecContext* const budget_;
  const std::string name_;
  std::string details_;
  std::vector<Column> columns_;
  uint64_t rows_ = 0;
  // All batches but the last are full. Reading one may fill the store's cache.
  mutable PageStore batches_;
  std::optional<StageEstimate> pretended_;
  std::optional<double> planned_rows_;
  std::vector<ReportedOperator> units_;
};

// Returns the line of a unit in a plan.
ReportedOperator ReportOfUnit(const Exchange::Unit& unit);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_DISTRIBUTED_STAGE_TABLE_H_
