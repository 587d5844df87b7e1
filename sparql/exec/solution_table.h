// Solutions that were computed before a query was planned, such as the rows that shards have sent
// (sparql/distributed). A pattern of the kind kValues can hold one in place of its terms.
//
// The ids are those of the query's view. A table does not change while a query reads it.
#ifndef QUADRAFT_SPARQL_EXEC_SOLUTION_TABLE_H_
#define QUADRAFT_SPARQL_EXEC_SOLUTION_TABLE_H_

#include <cstddef>
#include <cstdint>

#include "core/base/status.h"
#include "sparql/exec/batch.h"

namespace quadraft::sparql {

struct ReportedOperator;  // explain.h

class SolutionTable {
 public:
  virtual ~SolutionTable() = default;

  // These two are for the planner, and may be estimates.
  virtual double ExpectedRows() const = 0;
  virtual double DistinctValues(size_t column) const = 0;
  // Returns true if no row has kNoTerm in the column.
  virtual bool IsAlwaysBound(size_t column) const = 0;

  virtual size_t batch_count() const = 0;
  // Replaces *batch by one of the batches, each of which has 1 to kBatchRows rows.
  virtual Status ReadBatch(size_t number, Batch* batch) const = 0;

  // Tells EXPLAIN where the rows have come from. *report describes the operator that reads them.
  virtual void Describe(ReportedOperator* report) const = 0;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_EXEC_SOLUTION_TABLE_H_
