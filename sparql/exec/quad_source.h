// Reads the rows that match one quad pattern out of a view: opens the scan, drops rows of graphs that do not count, rows
// where a repeated variable differs, doubles of merged graphs, and yields one column per distinct variable.
//
//   QuadSource source(&context, quad, permutation);       // Columns: ScanVars(quad, permutation).
//   QR_ASSIGN_OR_RETURN(size_t rows, source.Next(&batch));
#ifndef QUADRAFT_SPARQL_EXEC_QUAD_SOURCE_H_
#define QUADRAFT_SPARQL_EXEC_QUAD_SOURCE_H_

#include <memory>
#include <optional>
#include <vector>

#include "sparql/exec/batch.h"
#include "sparql/exec/context.h"
#include "sparql/planner/plan.h"

namespace quadraft::sparql {

// The part of a scan that one morsel reads (morsels.h).
struct ScanPart {
  const store::ReadView* view = nullptr;  // One of the context's view's parts, or null for all of it.
  // The first free column is at least `begin` and below `end`. kNoTerm is no bound.
  TermId begin, end;
};

// How a scan operator reads.
struct ScanOptions {
  store::ScanNeed need = store::ScanNeed::kAllRows;
  bool by_column = false;  // It asks the view for a column scan.
  bool ordered = true;     // The consumer relies on the order of the first column, or seeks.
  ScanPart part;
  uint64_t rows_max = UINT64_MAX;  // The scan ends with the batch that reaches so many rows.
  double progress_rows = 0;        // It stands for so many rows of the query's progress.
  bool fully_ordered = false;      // The consumer relies on the order of all columns.
  // This is ColumnNeed::objects. Only the constructor of the scan reads it.
  const store::TermRange* objects = nullptr;
};

class QuadSource {
 public:
  // Yields only the columns of `outputs`, which are some of ScanVars in their order.
  QuadSource(ExecContext* context, const QuadPattern& quad, store::Permutation permutation, const std::vector<Var>& outputs,
             const ScanOptions& options);
  QuadSource(ExecContext* context, const QuadPattern& quad, store::Permutation permutation,
             store::ScanNeed need = store::ScanNeed::kAllRows);

  // Replaces the batch's rows; 0 only at the end. Checks for interruption while it finds nothing.
  StatusOr<size_t> Next(Batch* out);
  // Skips to rows whose first free column is at least `value`, when that column is the first of the output.
  Status SkipTo(TermId value);

 private:
  struct FreeColumn {
    store::Position position;
    int output = -1;        // Column of the output; -1: not kept.
    int equals = -1;        // An earlier free column with the same variable.
  };

  bool NeedsRowChecks() const { return check_graph_ || has_repeated_ || merge_ || excluded_ != nullptr; }
  // Without `outputs`, every variable is one.
  void FindColumns(const QuadPattern& quad, const store::ScanSpec& spec, const std::vector<Var>* outputs);
  // These two remove rows from kept_.
  void DropFailingRows();
  void DropMergedDuplicates();
  void TakeRows(size_t rows, Batch* out);

  ExecContext* const context_;
  std::unique_ptr<store::QuadScan> scan_;
  std::vector<FreeColumn> columns_;
  size_t output_columns_ = 0;
  GraphSet graphs_;
  std::shared_ptr<const std::vector<TermId>> excluded_;
  bool check_graph_ = false;
  bool has_repeated_ = false;
  bool merge_ = false;
  bool done_ = false;
  TermId begin_, end_;  // As in ScanPart, as far as scan_ does not see to them.
  std::vector<TermId> last_;  // The last row that passed, without the graph: for merging.
  store::ColumnBatch raw_;
  std::vector<uint32_t> kept_;
};

// The permutation that serves the pattern's constants.
store::Permutation BestPermutation(const QuadPattern& quad);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_EXEC_QUAD_SOURCE_H_
