// Rewrites a query under inference into one that needs none, so that it gets the engine's joins,
// threads and limits, and so that the shards can run it.
//
//   ?x a :Pet
//   becomes  { SELECT DISTINCT ?x { { ?x a ?c VALUES ?c { :Pet :Cat } } UNION { [] :owns ?x } } }
//
// A query is rewritten as a whole or not at all, because its stored patterns would match derived
// triples in an inferred view.
#ifndef QUADRAFT_SPARQL_ENTAILMENT_UNFOLDED_ALGEBRA_H_
#define QUADRAFT_SPARQL_ENTAILMENT_UNFOLDED_ALGEBRA_H_

#include "sparql/algebra/algebra.h"
#include "sparql/entailment/stored_triples.h"

namespace quadraft::sparql {

// Returns true if the query now has the same answer over the stored triples, and otherwise leaves
// it unchanged. If the query is measured, `stored` gets the estimated triples of each axiom.
StatusOr<bool> UnfoldIntoAlgebra(OntologyTerms& terms, StoredTriples* stored, Query* query);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_ENTAILMENT_UNFOLDED_ALGEBRA_H_
