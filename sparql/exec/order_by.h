// ORDER BY (section 15.1): evaluates the keys, and RowSorter sorts by them; only the first rows are kept when no more are
// wanted.
#ifndef QUADRAFT_SPARQL_EXEC_ORDER_BY_H_
#define QUADRAFT_SPARQL_EXEC_ORDER_BY_H_

#include <memory>
#include <optional>
#include <vector>

#include "sparql/exec/id_cache.h"
#include "sparql/exec/operator.h"
#include "sparql/exec/row_sorter.h"
#include "sparql/exec/top_texts.h"
#include "sparql/functions/expression.h"

namespace quadraft::sparql {

struct SortKey {
  std::unique_ptr<BoundExpression> expression;
  bool descending = false;
};

inline constexpr size_t kLateSlots = 1u << 18;  // 4 MiB while it reads, when so many terms were seen.

class OrderByOperator : public Operator {
 public:
  OrderByOperator(ExecContext* context, OperatorPtr child, EvaluationEnvironment* env, std::vector<SortKey> keys,
                  std::optional<uint64_t> limit);

  // See RowSorter::LimitDistinctRows. Variables that the rows lack are ignored.
  void LimitDistinctRows(const std::vector<Var>& distinct);

 protected:
  Status Produce(Batch* out) override;

 private:
  Status Consume();
  StatusOr<size_t> TakeRows(const Batch& batch, size_t row);

  OperatorPtr child_;  // Gone once it is consumed.
  EvaluationEnvironment* const env_;
  const std::vector<SortKey> keys_;
  RowSorter sorter_;
  IdCache<bool> late_{kLateSlots};  // Terms whose rows are not among the first ones that are wanted.
  std::vector<uint32_t> kept_;
  // Set if the first key is a variable.
  std::optional<TopTexts> texts_;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_EXEC_ORDER_BY_H_
