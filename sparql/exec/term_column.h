// Reads the terms of a column of ids in batches (ReadView::LookupAll), without copying their texts.
//
//   TermColumn column(&context, /*columns=*/batch.columns.size());
//   column.Reset(batch.columns[0]);
//   rdf::TermView term;
//   for (size_t row = 0; row < batch.rows; ++row) QR_RETURN_IF_ERROR(column.Read(row, &term));
//
// A literal may have megabytes, so a batch is bounded by its bytes and may end before the column
// does. The next batch is read when one of its rows is asked for. Rows should be read in order.
#ifndef QUADRAFT_SPARQL_EXEC_TERM_COLUMN_H_
#define QUADRAFT_SPARQL_EXEC_TERM_COLUMN_H_

#include <span>
#include <vector>

#include "core/rdf/term_view.h"
#include "sparql/exec/context.h"

namespace quadraft::sparql {

// The batches of columns that are read together hold at most this many bytes, and one more term or
// block of terms each. The bound is lower if the query has little memory or the node's is scarce.
inline constexpr size_t kTermBatchBytesMax = 2u << 20;

class TermColumn {
 public:
  // `columns` is the number of TermColumns that share the bound on bytes.
  TermColumn(ExecContext* context, size_t columns) : context_(context), columns_(columns) {}

  // Starts on other ids, which must not change until the next Reset. They may be kNoTerm, inline,
  // local or of the view.
  void Reset(std::span<const TermId> ids);
  // Frees the batch. Its rows can be read again.
  void Drop();

  // Sets *term to the term in `row`, which is not kNoTerm. The view is valid until a row outside
  // the batch is read. Returns the errors of the context's view.
  Status Read(size_t row, rdf::TermView* term);
  // The same with blank node labels as clients see them (core/rdf/portable_labels.h). The view is
  // valid until another row is read.
  Status ReadPortable(size_t row, rdf::TermView* term);

  // Makes sure that the batch holds `row`, and returns the row at which the batch ends.
  StatusOr<size_t> Load(size_t row);

 private:
  bool Holds(size_t row) const { return row >= first_ && row - first_ < batch_.terms.size(); }

  ExecContext* const context_;
  const size_t columns_;
  std::span<const TermId> ids_;
  // The terms of the rows from first_ on. Those of local ids are empty.
  store::EncodedTerms batch_;
  size_t first_ = 0;
  // The term of renamed_id_ with portable labels.
  rdf::Term renamed_;
  TermId renamed_id_;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_EXEC_TERM_COLUMN_H_
