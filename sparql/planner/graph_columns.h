// Decides when GRAPH ?g { P } can match P once, with the graph as one more column of its scans and
// one more key of its joins, instead of once for each graph.
//
// The parts of such a P are planned in a scope whose graph is ActiveGraph::Kind::kVariable. Each
// part keeps this invariant, and so does the pattern of each EXISTS in it: for any named graph G,
// the rows of its plan that are compatible with ?g = G are its solutions in G that are compatible
// with ?g = G. A row that leaves ?g unbound, such as one of VALUES, therefore holds in all graphs.
#ifndef QUADRAFT_SPARQL_PLANNER_GRAPH_COLUMNS_H_
#define QUADRAFT_SPARQL_PLANNER_GRAPH_COLUMNS_H_

#include "sparql/planner/plan.h"
#include "sparql/planner/variables.h"

namespace quadraft::sparql {

// Returns true if every solution comes from at least one quad of the active graph.
bool BindsGraph(const Pattern& pattern);

// Returns true if `pattern` can be matched with the column `graph`. The result does not hold under
// a substitution if the pattern has MINUS.
bool AllowsGraphColumn(const Pattern& pattern, Var graph);

// Returns true if the pattern has no MINUS, EXISTS or GRAPH, and does not mention `graph`. Only
// other patterns keep the loop as a second way.
bool IsPlainInGraph(const Pattern& pattern, Var graph);

// Returns true if the pattern has a MINUS anywhere. A substitution takes variables out of the
// domains that MINUS compares, so it can make two overlapping sides disjoint.
bool HasMinus(const Pattern& pattern);

// Adds the graph column to `vars`, if the scope has one.
VarSet WithGraphColumn(VarSet vars, const PlanScope& scope);
// Returns Certain(pattern), and the graph column if every row of the pattern has it.
VarSet CertainColumns(const Pattern& pattern, const PlanScope& scope);
// Returns VariablesOf(expression), and the graph column if an EXISTS needs it.
VarSet ColumnsReadBy(const Expression& expression, const PlanScope& scope);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_PLANNER_GRAPH_COLUMNS_H_
