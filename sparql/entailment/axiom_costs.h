// Says how many triples the axioms add to a query: beforehand for the planner, and afterwards for
// EXPLAIN.
#ifndef QUADRAFT_SPARQL_ENTAILMENT_AXIOM_COSTS_H_
#define QUADRAFT_SPARQL_ENTAILMENT_AXIOM_COSTS_H_

#include <cstdint>

#include "sparql/entailment/stored_triples.h"

namespace quadraft::sparql {

// Returns about how many triples of a pattern follow through hierarchies, inverses, domains and
// ranges. The pattern has a predicate and no subject.
StatusOr<uint64_t> EstimateDerived(OntologyTerms& terms, const StoredTriples& stored,
                                   const GraphMerge& graphs, const IdTriple& pattern);

// Adds a line for each of the axioms with the highest StoredTriples::axiom_counts.
void ReportCostliestAxioms(StoredTriples* stored, ReportedOperator* parent);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_ENTAILMENT_AXIOM_COSTS_H_
