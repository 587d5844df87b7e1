// Join and left join whose right side is evaluated for what the left one has: the left rows' values of shared variables stand in the
// right side's plan as one more thing to join. For few left rows beside a right side that is large by itself, as a UNION or an OPTIONAL part.
//
// Every left row has its values there, so that nothing but right rows without a partner is left out; what a join is beyond that
// HashJoinOperator does: of a left join the left rows probe, else the right ones, as they come. The left side is taken in rounds that grow: the first one is short, for those who want few answers, and
// a left side that is much larger than expected has the right one evaluated a few times, not thousands.
#ifndef QUADRAFT_SPARQL_EXEC_BIND_JOIN_H_
#define QUADRAFT_SPARQL_EXEC_BIND_JOIN_H_

#include <optional>
#include <vector>

#include "sparql/exec/operator.h"
#include "sparql/exec/row_table.h"
#include "sparql/planner/plan.h"

namespace quadraft::sparql {

class PlanMeasures;
class QueryRun;

inline constexpr size_t kBindRowsFirst = kBatchRows;  // Left rows of the first round,
inline constexpr size_t kBindRowsGrowth = 8;          // so many times more in the next one,
inline constexpr size_t kBindRowsMax = 1u << 20;      // and never more.

// Rows that someone else keeps.
class KeptRowsOperator : public Operator {
 public:
  // `rows` outlives it. `ascending`: by the first column.
  KeptRowsOperator(ExecContext* context, std::vector<Var> vars, const RowTable* rows, bool ascending)
      : Operator(context, std::move(vars)), rows_(rows), ascending_(ascending) {}
  Status SkipTo(TermId value) override;

 protected:
  Status Produce(Batch* out) override;

 private:
  const RowTable* const rows_;
  const bool ascending_;
  size_t next_ = 0;
};

class BindJoinOperator : public Operator {
 public:
  BindJoinOperator(QueryRun* run, const Plan& plan, OperatorPtr left, PlanMeasures* measures);
  // Begins with a long round, for a consumer that reads all rows. Each round reads the right side's scans again.
  void SkipShortRounds();
  Status SkipTo(TermId value) override { return left_->SkipTo(value); }
  uint64_t compared() const override { return compared_ + (join_ == nullptr ? 0 : join_->compared()); }

 protected:
  Status Produce(Batch* out) override;

 private:
  StatusOr<bool> OpenRound();  // False: no left rows are left.
  Status CollectLeft();
  Status CollectBindings();

  QueryRun* const run_;
  Plan plan_;             // Of the hash join.
  const PlanPtr right_;
  PlanMeasures* const measures_;  // May be null.
  const OperatorPtr left_;
  std::vector<size_t> keys_;  // Left columns of the bindings.
  size_t round_rows_ = kBindRowsFirst;
  bool left_done_ = false;
  // Of this round; the join reads the tables.
  std::optional<RowTable> left_rows_, bindings_;
  OperatorPtr join_;
  uint64_t compared_ = 0;  // By the joins of earlier rounds.
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_EXEC_BIND_JOIN_H_
