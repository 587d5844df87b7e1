// Reads the premises of a rule's instance as edges between its variables, for the unfolding of
// classes and properties.
#ifndef QUADRAFT_SPARQL_ENTAILMENT_RULE_EDGES_H_
#define QUADRAFT_SPARQL_ENTAILMENT_RULE_EDGES_H_

#include <optional>

#include "sparql/entailment/rule_instance.h"
#include "sparql/entailment/unfolding.h"

namespace quadraft::sparql {

// A premise, seen from one of its variables.
struct RuleEdge {
  RuleRelation relation;
  // This is the variable for Y, or -1 if the relation has `other`.
  int end = -1;
};

// Returns nullopt unless the premise has a predicate, and has the variable at one of its two ends.
std::optional<RuleEdge> EdgeFrom(int variable, const Atom& premise, const RuleInstance& instance);

// Returns `last` as the premise that gives `whole` its Y, which may have to be a node.
RuleRelation EndingLike(const RuleRelation& whole, RuleRelation last);

// Returns true if the instance needs a predicate without triples.
bool ReadsUnusedPredicate(const RuleInstance& instance, const Ontology& ontology);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_ENTAILMENT_RULE_EDGES_H_
