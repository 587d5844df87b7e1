// Turns a property that follows from chains and from transitivity into a finite automaton over
// stored triples, which is searched like a property path. OWL 2 allows only chains for which that
// is possible (Horrocks and Sattler, "Decidability of SHIQ with complex role inclusion axioms").
//
//   :occursIn owl:propertyChainAxiom ( :occursIn :partOf )   becomes   :occursIn / :partOf*
//
// Unlike a path of SPARQL, a step can refuse a literal, which no rule inverts or passes through.
#ifndef QUADRAFT_SPARQL_ENTAILMENT_PROPERTY_AUTOMATON_H_
#define QUADRAFT_SPARQL_ENTAILMENT_PROPERTY_AUTOMATON_H_

#include <array>
#include <cstdint>
#include <memory>
#include <vector>

#include "sparql/entailment/unfolding.h"

namespace quadraft::sparql {

// The property has a pair if steps lead from its X in state 0 to its Y in a state that accepts.
struct PropertyAutomaton {
  struct Step {
    // These are the states at the X and at the Y of the source.
    std::array<uint32_t, 2> states;
    Unfolding::Source source;
  };

  // Both have all steps. List i ascends by `states[i]`, and then by the source's relation.
  std::array<std::vector<Step>, 2> steps;
  std::vector<bool> accepts;
};

// Returns null if the property needs a rule of another form, if its chains are not regular, or if
// the automaton would be too large. It returns only the errors of `context`.
StatusOr<std::shared_ptr<const PropertyAutomaton>> BuildAutomaton(const Ontology& ontology,
                                                                  const RuleRelation& relation,
                                                                  ExecContext* context);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_ENTAILMENT_PROPERTY_AUTOMATON_H_
