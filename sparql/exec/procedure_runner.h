// Replaces the calls of procedures in a pattern by their results. It evaluates no query itself.
//
//   ProcedureRunner runner(pattern, variables, dataset, context);
//   while (true) {
//     QR_ASSIGN_OR_RETURN(std::vector<Query> queries, runner.Next(view, nullptr));
//     if (queries.empty()) break;
//     runner.Take(... the rows of each query ...);
//   }
#ifndef QUADRAFT_SPARQL_EXEC_PROCEDURE_RUNNER_H_
#define QUADRAFT_SPARQL_EXEC_PROCEDURE_RUNNER_H_

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "sparql/exec/procedure.h"
#include "sparql/exec/solutions.h"

namespace quadraft::sparql {

bool HasProcedure(const Pattern& pattern);

class ProcedureRunner {
 public:
  // The arguments must outlive the runner, and `context` also the tables that it puts into the
  // pattern. A result of at most `listed_rows_max` rows becomes a list of terms instead of a table.
  ProcedureRunner(Pattern* pattern, const std::vector<std::string>& variables,
                  const Dataset& dataset, std::shared_ptr<ExecContext> context,
                  size_t listed_rows_max = 0);
  ~ProcedureRunner();

  // Returns the queries that must be answered next, or none once no call is left. If `missed` is
  // not null and returns true afterwards, the result is void and the caller repeats the call.
  StatusOr<std::vector<Query>> Next(std::shared_ptr<const store::ReadView> view,
                                    std::function<bool()> missed);
  void Take(std::vector<RowsPtr> answers) { answers_ = std::move(answers); }
  // Returns true if the queries are those of a built-in service.
  bool runs_graph_service() const;

  // Returns the limits for one of the queries. Each has a seed of its own, so that no two make the
  // same blank nodes or random values.
  QueryLimits NextLimits();

  // Runs all procedures over the view of the context.
  Status RunHere();

 private:
  class Host;

  Pattern* const root_;
  const std::vector<std::string>& variables_;
  const Dataset& dataset_;
  const std::shared_ptr<ExecContext> context_;
  const size_t listed_rows_max_;
  // This is null between two procedures.
  std::unique_ptr<Host> host_;
  std::vector<RowsPtr> answers_;
};

// Returns the limits of `context` for a query that runs inside of its own.
QueryLimits LimitsWithin(const ExecContext& context);

// Returns all rows of a SELECT query with the ids of `context`. `same_ids` says that `view` has the
// ids of the context's view.
StatusOr<RowsPtr> SelectRows(const Query& query, std::shared_ptr<const store::ReadView> view,
                             const QueryLimits& limits, bool same_ids,
                             const std::shared_ptr<ExecContext>& context);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_EXEC_PROCEDURE_RUNNER_H_
