// Evaluates a part of a residual query over the tables that the asking node has.
#ifndef QUADRAFT_SPARQL_DISTRIBUTED_CENTRAL_EVALUATION_H_
#define QUADRAFT_SPARQL_DISTRIBUTED_CENTRAL_EVALUATION_H_

#include <memory>
#include <string>
#include <vector>

#include "sparql/distributed/stage_table.h"
#include "sparql/distributed/step_output.h"
#include "sparql/exec/solutions.h"

namespace quadraft::sparql {

class CentralEvaluation {
 public:
  // `budget` and `terms` are those of the tables. All three must outlive the object.
  CentralEvaluation(const ShardSource& shards, const ExecContext& budget, GatheredTerms* terms);

  // Makes the operators count their rows for a plan.
  void Measure() { limits_.measure = true; }
  // `pattern` reads no quads. Afterwards, call one of the next two methods once.
  Status Open(const Pattern& pattern, const std::vector<std::string>& variables,
              const std::vector<Var>& columns);
  // Returns null if the rows take more than `bytes_max`.
  StatusOr<std::unique_ptr<StepOutput>> Partition(const RowRouting& routing, size_t page_bytes,
                                                  uint64_t bytes_max);
  // After Measure, this adds the operators below *report.
  Status FillTable(StageTable* table, ReportedOperator* report);

 private:
  const ShardSource& shards_;
  GatheredTerms* const terms_;
  QueryLimits limits_;
  size_t columns_ = 0;
  std::unique_ptr<Solutions> solutions_;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_DISTRIBUTED_CENTRAL_EVALUATION_H_
