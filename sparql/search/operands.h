// The operands of a join, each with its graph, from which the rewriting builds new joins.
#ifndef QUADRAFT_SPARQL_SEARCH_OPERANDS_H_
#define QUADRAFT_SPARQL_SEARCH_OPERANDS_H_

#include <optional>
#include <string>
#include <vector>

#include "sparql/fragment/pattern_builders.h"
#include "sparql/planner/variables.h"

namespace quadraft::sparql {

// The active graph of a pattern. Nullopt is the default graph of the query.
using GraphOfPattern = std::optional<VarOrTerm>;

struct Operand {
  OwnedPattern pattern;
  GraphOfPattern graph;

  // Returns null unless the operand is one triple.
  const TriplePattern* triple() const {
    return pattern->triples.size() == 1 ? pattern->triples.data() : nullptr;
  }
};
using Operands = std::vector<Operand>;

// Returns true if the pattern has a triple, a search or a GRAPH.
bool ReadsStore(const Pattern& pattern);

// Splits joins, groups of triples, sequence paths and GRAPH around those.
void SplitIntoOperands(OwnedPattern pattern, const GraphOfPattern& graph,
                       std::vector<std::string>* variables, Operands* operands);
// Joins the operands for a place whose active graph is `graph`. None give the empty pattern.
OwnedPattern JoinOperands(Operands operands, const GraphOfPattern& graph);

// Says which operands are linked to `variables` through shared variables. The one with the number
// `without` links nothing and is not chosen.
std::vector<bool> ConnectedOperands(const Operands& operands, VarSet variables,
                                    size_t without = SIZE_MAX);
// Returns the variables of the chosen operands, those of their graphs included.
VarSet ScopeOfOperands(const Operands& operands, const std::vector<bool>& chosen);
// Moves the chosen operands out of *operands.
Operands TakeOperands(const std::vector<bool>& chosen, Operands* operands);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_SEARCH_OPERANDS_H_
