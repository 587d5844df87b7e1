// Which quads a graph must have for a pattern to have a solution in it. A GRAPH loop looks these
// quads up in all graphs at once, and then opens only the graphs that it found.
//
//   GRAPH ?g { :x (:part|^:in)+ ?y }     needs  (:x :part *) or (* :in :x)
#ifndef QUADRAFT_SPARQL_PLANNER_GRAPH_ANCHORS_H_
#define QUADRAFT_SPARQL_PLANNER_GRAPH_ANCHORS_H_

#include <vector>

#include "sparql/algebra/algebra.h"
#include "sparql/planner/variables.h"

namespace quadraft::sparql {

// A triple pattern in which null matches anything. The pointers lead into the query.
struct AnchorStep {
  const VarOrTerm* subject = nullptr;
  const rdf::Term* predicate = nullptr;
  const VarOrTerm* object = nullptr;
};

// For each solution of the pattern, the graph has a quad that matches at least one of the steps,
// with the solution's values for the steps' variables.
using GraphAnchor = std::vector<AnchorStep>;

// The variables whose values are known before the loop runs.
struct KnownVariables {
  VarSet substituted;  // By EXISTS. They stand for terms, which matters to paths of length zero.
  VarSet bound;        // By a bind join.
};

// A few anchors of the pattern, those with the most known positions first. Their variables are all
// among `known`. There is none when the pattern may have a solution in any graph.
std::vector<GraphAnchor> FindGraphAnchors(const Pattern& pattern, const KnownVariables& known);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_PLANNER_GRAPH_ANCHORS_H_
