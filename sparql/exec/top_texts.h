// Finds the rows that cannot be among the first of an ORDER BY with LIMIT whose first key is a
// variable. It reads the key's terms in batches, and compares IRIs, blank nodes and strings as they
// are encoded, so that a Value is built only for the few rows that remain.
//
//   texts.Reset(batch);
//   QR_ASSIGN_OR_RETURN(const size_t end, texts.Judge(row, sorter.last_wanted()));
//   for (; row < end; ++row) if (!texts.IsLate(row)) ...
#ifndef QUADRAFT_SPARQL_EXEC_TOP_TEXTS_H_
#define QUADRAFT_SPARQL_EXEC_TOP_TEXTS_H_

#include <cstdint>
#include <optional>
#include <vector>

#include "sparql/exec/term_column.h"
#include "sparql/functions/value.h"

namespace quadraft::sparql {

class TopTexts {
 public:
  TopTexts(ExecContext* context, size_t column, bool descending, uint64_t limit)
      : context_(context),
        column_(column),
        descending_(descending),
        limit_(limit),
        terms_(context, 1) {}

  void Reset(const Batch& batch);
  // Judges the rows from `first` on, as far as one batch of terms goes, and returns where they end.
  // `last_wanted` is a value such that the rows before this batch fill the limit up to it.
  StatusOr<size_t> Judge(size_t first, const std::optional<Value>& last_wanted);

  // The following take a row that the last call of Judge covered.
  // Returns true if at least `limit` rows come strictly before this one.
  bool IsLate(size_t row) const { return late_[row] != 0; }
  // Returns false if the key is unbound or inline, and so was not read.
  bool HasTerm(size_t row) const { return ids_[row] != kNoTerm; }
  Value ValueOf(size_t row) const;

 private:
  bool Before(const rdf::TermView& a, const rdf::TermView& b) const;

  ExecContext* const context_;
  const size_t column_;
  const bool descending_;
  const uint64_t limit_;
  TermColumn terms_;
  // These three are indexed by row.
  std::vector<TermId> ids_;
  std::vector<rdf::TermView> views_;
  std::vector<uint8_t> late_;
  // The rows with texts that may be among the first.
  std::vector<uint32_t> candidates_;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_EXEC_TOP_TEXTS_H_
