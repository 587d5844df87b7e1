// GRAPH ?g { ... } evaluated as section 18.6 writes it: the inner pattern once for each named graph, joined with ?g. For inner
// patterns that look at a whole graph's solutions at once (subqueries, aggregates, MINUS, closures); the planner makes plain
// scans with a graph column of the others.
#ifndef QUADRAFT_SPARQL_EXEC_GRAPH_LOOP_H_
#define QUADRAFT_SPARQL_EXEC_GRAPH_LOOP_H_

#include <memory>
#include <optional>
#include <vector>

#include "sparql/exec/operator.h"
#include "sparql/planner/plan.h"

namespace quadraft::sparql {

class QueryRun;

class GraphLoopOperator : public Operator {
 public:
  // `candidates` yields the only graphs that need to be opened, each once; it may yield other terms
  // too. When it is null, or its first row is unbound, every named graph is opened.
  GraphLoopOperator(QueryRun* run, const Plan& plan, OperatorPtr candidates = nullptr);

 protected:
  Status Produce(Batch* out) override;

 private:
  // The next graph to open; nullopt after the last.
  StatusOr<std::optional<TermId>> NextGraph();
  StatusOr<bool> OpenNext();

  QueryRun* const run_;
  const Pattern* const pattern_;
  const PlanScope scope_;
  const Var variable_;
  OperatorPtr candidates_;
  Batch candidate_batch_;
  size_t next_ = 0;  // The next row of candidate_batch_, or the number of the next named graph.
  TermId graph_;
  OperatorPtr inner_;
  Batch batch_;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_EXEC_GRAPH_LOOP_H_
