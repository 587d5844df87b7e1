// Evaluates an expression for many rows at a time, one node after the other over columns of cells
// (cell.h). It is a fast path: a row with a value that cells cannot hold comes out as unknown, and
// the caller then asks the BoundExpression for that row.
//
//   ColumnProgram* const program = expression.ProgramFor(batch.rows);
//   if (program != nullptr) program->EvaluateIds(batch, &ids);
//
// A program's buffers count as a cache of the query. An expression has no program if they do not
// fit, or if it has EXISTS or a function such as RAND. Failures go to the environment.
#ifndef QUADRAFT_SPARQL_FUNCTIONS_COLUMN_PROGRAM_H_
#define QUADRAFT_SPARQL_FUNCTIONS_COLUMN_PROGRAM_H_

#include <memory>
#include <optional>
#include <vector>

#include "absl/functional/function_ref.h"
#include "sparql/functions/column_steps.h"
#include "sparql/functions/expression.h"
#include "sparql/functions/value_range.h"

namespace quadraft::sparql {

// An expression gets its program when it first meets a batch of so many rows.
inline constexpr size_t kColumnRowsMin = 48;

class ColumnProgram {
 public:
  // Returns null if the expression can have no program. It outlives the program.
  static std::unique_ptr<ColumnProgram> Compile(const BoundExpression& expression, bool reads_iris);
  ColumnProgram(const ColumnProgram&) = delete;
  ~ColumnProgram();

  // Returns false for a while after a batch in which most rows were unknown.
  bool Pays();

  // Removes those of `rows` for which the expression is false or an error. If that is unknown for
  // a row, it stays, and its entry in `undecided` is set. `rows` ascend.
  void Select(const Batch& batch, std::vector<uint32_t>* rows, std::vector<bool>* undecided);
  // Replaces *ids by what BoundExpression::EvaluateId gives for each row.
  void EvaluateIds(const Batch& batch, std::vector<TermId>* ids);
  // Calls `take` with the cells of all rows, some at a time, and with the first of these rows.
  Status Evaluate(const Batch& batch,
                  absl::FunctionRef<Status(size_t first, std::span<const Cell> cells)> take);

 private:
  friend class ColumnCompiler;

  // The expression compares a variable with another one, or with a number, a date or an IRI.
  struct IdComparison {
    ExpressionKind kind;
    size_t column;
    std::optional<size_t> other_column;
    ValueRanges range;
    TermId iri;
  };

  explicit ColumnProgram(const BoundExpression& expression) : expression_(expression) {}

  // These two return false unless bare ids decide the comparison for the whole batch.
  static bool SelectByRange(const Batch& batch, IdComparison* comparison,
                            std::vector<uint32_t>* rows);
  static bool SelectByIds(const Batch& batch, const IdComparison& comparison, size_t other_column,
                          std::vector<uint32_t>* rows);
  static void SelectByIri(const Batch& batch, const IdComparison& comparison,
                          std::vector<uint32_t>* rows);
  std::span<const Cell> RunChunk(const Batch& batch, std::span<const uint32_t> rows);
  void EndBatch(size_t rows, size_t unknown_rows);
  // Asks the dictionary for a result, once for each `input` that alone decides it. That is kNoTerm
  // if there is no such term.
  TermId IdOfComputed(const Cell& cell, TermId input) const;

  const BoundExpression& expression_;
  StepPtr root_;
  std::optional<IdComparison> comparison_;
  size_t steps_ = 0;
  size_t cache_bytes_ = 0;
  size_t term_bytes_max_ = 0;  // Each step that reads terms may hold so many.
  size_t paused_batches_ = 0;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_FUNCTIONS_COLUMN_PROGRAM_H_
