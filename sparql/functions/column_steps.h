// The steps of a column program. Each computes one node of an expression for some rows of a batch.
#ifndef QUADRAFT_SPARQL_FUNCTIONS_COLUMN_STEPS_H_
#define QUADRAFT_SPARQL_FUNCTIONS_COLUMN_STEPS_H_

#include <functional>
#include <memory>
#include <span>
#include <vector>

#include "sparql/exec/batch.h"
#include "sparql/functions/cell_functions.h"
#include "sparql/functions/environment.h"

namespace quadraft::sparql {

// A step works on so many rows at a time, so that the cells of an expression stay in the cache.
inline constexpr size_t kChunkRows = 256;

class ColumnStep {
 public:
  virtual ~ColumnStep() = default;

  // Returns a cell for each of `rows`, which are at most kChunkRows. The cells are valid until the
  // next call of either method. A failure goes to the environment.
  virtual const Cell* Run(const Batch& batch, std::span<const uint32_t> rows) = 0;
  // Frees the terms that the cells point to.
  virtual void Release() = 0;
};

using StepPtr = std::unique_ptr<ColumnStep>;
using Steps = std::vector<StepPtr>;

StepPtr ConstantStep(const Cell& constant);
// Reads a variable. It holds about `*bytes_max` of terms at most, and leaves further rows unknown.
// Without `reads_iris`, an IRI becomes a kName.
StepPtr LoadStep(EvaluationEnvironment* env, size_t column, bool reads_iris,
                 const size_t* bytes_max);
// Tests the tags of a variable's ids against `tags`, in which bit i stands for tag i. An unbound
// variable gives `unbound`.
StepPtr TagStep(size_t column, uint32_t tags, const Cell& unbound);
StepPtr KernelStep(CellKernel kernel, Steps arguments);
// `kind` is kOr, kAnd, kNot, a comparison, kIn, kNotIn, or one of the four kinds of arithmetic.
StepPtr OperatorStep(ExpressionKind kind, Steps arguments);
StepPtr IfStep(Steps arguments);
StepPtr CoalesceStep(Steps arguments);
StepPtr RegexStep(EvaluationEnvironment* env, StepPtr text, std::string pattern, std::string flags);

// Evaluates a part of an expression for one row in the general way.
using RowEvaluator = std::function<Value(const Batch& batch, size_t row)>;

// This is the memory of a MemoStep besides its cells.
inline constexpr size_t kMemoSlots = 1024,
                        kMemoBytes = kMemoSlots * (sizeof(TermId) + sizeof(Cell));

// Runs `inner`, which reads only `column`, once for each term: equal neighbours share a result, and
// results without text are remembered. `general` decides what `inner` leaves unknown. Either may be
// null. With `reads_iris`, IRIs count as terms that are costly to read. The memo may grow
// within `budget`, which must outlive the step.
StepPtr MemoStep(size_t column, bool reads_iris, StepPtr inner, RowEvaluator general,
                 CacheBudget* budget = nullptr);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_FUNCTIONS_COLUMN_STEPS_H_
