// Predicates that other stores give a meaning beyond the SPARQL standard. Matching them against the
// data, as the standard asks, would give an empty answer and no error.
//
// The parser drops query hints. A pattern with any other such predicate is refused unless the data
// uses the predicate (sparql/exec/supported.h).
#ifndef QUADRAFT_SPARQL_ALGEBRA_FOREIGN_VOCABULARY_H_
#define QUADRAFT_SPARQL_ALGEBRA_FOREIGN_VOCABULARY_H_

#include <string_view>
#include <vector>

#include "sparql/algebra/algebra.h"

namespace quadraft::sparql {

// Whether the triple is a query hint of Blazegraph or Neptune, like
// `hint:Prior hint:runFirst true`. A triple with a variable is no hint: it asks for data.
bool IsQueryHint(const VarOrTerm& subject, const VarOrTerm& predicate, const VarOrTerm& object);

// A predicate that another store computes instead of looking it up.
struct ComputedPredicate {
  const rdf::Term* iri;      // Points into the triple pattern.
  std::string_view feature;  // For messages: "Jena's text search".
  // The predicate is ordinary between resources, and computed only when its object is a literal.
  bool with_literal;
};

// The computed predicates of a triple pattern, including those in its property path.
std::vector<ComputedPredicate> ComputedPredicatesOf(const TriplePattern& triple);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_ALGEBRA_FOREIGN_VOCABULARY_H_
