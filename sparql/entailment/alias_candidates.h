// Finds a small set that has every term with an alias, so that a query need not seek the aliases of
// any other term. That search tries each key, functional property and restriction of cardinality,
// although the facts for which they matter are often only those of the vocabulary itself.
//
// A term's first alias follows from a stored triple or an axiom that names the term. The compiler
// finds those ORIGINS in the rules, and each version of the data supplies their CANDIDATES.
#ifndef QUADRAFT_SPARQL_ENTAILMENT_ALIAS_CANDIDATES_H_
#define QUADRAFT_SPARQL_ENTAILMENT_ALIAS_CANDIDATES_H_

#include <cstddef>
#include <memory>
#include <set>
#include <utility>

#include "sparql/entailment/stored_triples.h"

namespace quadraft::sparql {

// These have the ids of the ontology.
struct AliasOrigins {
  // Each is a predicate, and the position in its triples of the term that may get an alias.
  std::set<std::pair<TermId, size_t>> positions;
  // The axioms name these terms in such positions.
  std::set<TermId> terms;
};

// Returns null if a term may get an alias only because of its class. `ontology` has the rules of
// equality.
StatusOr<std::shared_ptr<const AliasOrigins>> FindAliasOrigins(const Ontology& ontology,
                                                               ExecContext* context);

// Returns a copy of the ontology that knows the candidates in all graphs, or the ontology itself if
// there are too many of them.
StatusOr<std::shared_ptr<const Ontology>> NoteAliasCandidates(
    std::shared_ptr<const Ontology> ontology, StoredTriples* triples);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_ENTAILMENT_ALIAS_CANDIDATES_H_
