// The named graphs of a query's dataset. The store has no list of its graphs, so they are read off
// an index: in one pass, as far as they are asked for, and once for all GRAPH loops of the query.
// A loop inside EXISTS therefore does not pass over the quads of dropped graphs for each row.
#ifndef QUADRAFT_SPARQL_PLANNER_NAMED_GRAPHS_H_
#define QUADRAFT_SPARQL_PLANNER_NAMED_GRAPHS_H_

#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "sparql/exec/context.h"
#include "sparql/planner/plan.h"

namespace quadraft::sparql {

class NamedGraphs {
 public:
  // `from_named` is null when the dataset has every named graph of the store.
  NamedGraphs(ExecContext* context, GraphSet from_named)
      : context_(context), from_named_(std::move(from_named)) {}

  // The graph with that number, in ascending order of ids; nullopt after the last one.
  StatusOr<std::optional<TermId>> At(size_t number);
  // Whether `id`, which may be that of any term, names one of the graphs.
  StatusOr<bool> Has(TermId id) const;

 private:
  Status ReadMore();

  ExecContext* const context_;
  const GraphSet from_named_;
  std::vector<TermId> found_;
  std::unique_ptr<store::QuadScan> scan_;
  bool complete_ = false;
};

// Returns all named graphs of the view in ascending order, for patterns over their merge
// (sparql/algebra/graph_sets.h). Their memory counts against the query's limit.
StatusOr<std::vector<TermId>> ListNamedGraphs(ExecContext* context);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_PLANNER_NAMED_GRAPHS_H_
