// The axiomatic triples of the regimes, and the short names that axioms and rules use.
#ifndef QUADRAFT_SPARQL_ENTAILMENT_AXIOMS_H_
#define QUADRAFT_SPARQL_ENTAILMENT_AXIOMS_H_

#include <span>
#include <string_view>

#include "core/rdf/term.h"

namespace quadraft::sparql {

struct Axiom {
  std::string_view subject, predicate, object;
};
// The first two are those of RDF 1.2 Semantics, sections 8 and 9, without the triples about rdf:_1,
// rdf:_2 and so on.
extern const std::span<const Axiom> kRdfAxioms, kRdfsAxioms, kOwlAxioms;

// Returns the term for a name in an axiom or a rule (rules.h). A name without a prefix is RDF's.
rdf::Term NameOf(std::string_view name);

// Returns true for rdf:_1, rdf:_2 and so on.
bool IsMembershipProperty(const rdf::Term& term);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_ENTAILMENT_AXIOMS_H_
