// Evaluates a part of a residual query over the tables that the asking node has.
#ifndef QUADRAFT_SPARQL_DISTRIBUTED_CENTRAL_EVALUATION_H_
#define QUADRAFT_SPARQL_DISTRIBUTED_CENTRAL_EVALUATION_H_

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "sparql/distributed/stage_table.h"
#include "sparql/distributed/step_output.h"
#include "sparql/exec/solutions.h"
#include "sparql/gather/gatherer.h"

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
  // This opens a pattern that reads quads, in a run of a gatherer.
  Status OpenIn(const GatherRun& run, const Pattern& pattern,
                const std::vector<std::string>& variables, const Dataset& dataset,
                const std::vector<Var>& columns);
  // Returns null if the rows take more than `bytes_max`.
  StatusOr<std::unique_ptr<StepOutput>> Partition(const RowRouting& routing, size_t page_bytes,
                                                  uint64_t bytes_max);
  // After Measure, this adds the operators below *report. A run that misses quads adds no rows.
  Status FillTable(StageTable* table, ReportedOperator* report);

 private:
  const ShardSource& shards_;
  GatheredTerms* const terms_;
  QueryLimits limits_;
  // This is null unless the pattern reads quads.
  std::function<bool()> missed_;
  size_t columns_ = 0;
  std::unique_ptr<Solutions> solutions_;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_DISTRIBUTED_CENTRAL_EVALUATION_H_
