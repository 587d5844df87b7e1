// Merges the terms that stored triples of owl:sameAs connect, so that a derivation works with one
// REPRESENTATIVE for all of them. The rules of equality would give each triple to each alias, and
// take cubic time for that.
//
// Terms that are connected with a term of the ontology stay apart, because rules name such terms.
// They are left to the rules of equality, as are the equalities that rules derive.
#ifndef QUADRAFT_SPARQL_ENTAILMENT_STORED_ALIASES_H_
#define QUADRAFT_SPARQL_ENTAILMENT_STORED_ALIASES_H_

#include <cstddef>
#include <cstdint>
#include <list>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "sparql/entailment/stored_triples.h"

namespace quadraft::sparql {

class StoredAliases {
 public:
  // The arguments outlive this object. Without `merges`, it leaves all terms apart.
  StoredAliases(StoredTriples* stored, const GraphMerge& graphs, OntologyTerms& terms, bool merges)
      : stored_(stored),
        graphs_(graphs),
        terms_(terms),
        merges_(merges),
        charge_(stored->context()) {}

  // Returns true if no stored owl:sameAs connects the representative with another one.
  StatusOr<bool> IsSettled(TermId representative);
  // Replaces each given term of the pattern by its representative.
  StatusOr<IdTriple> Represent(IdTriple pattern);
  // Calls `use` for each pattern that `represented` stands for. Where `fixed` has a term, all of
  // them have that one.
  Status ForEachSpelling(IdTriple represented, const IdTriple& fixed, StoredTriples::Use use) {
    return Spell(represented, fixed, 0, use);
  }

 private:
  struct Group {
    // This is empty unless terms were merged. The first is their representative.
    std::vector<TermId> members;
    bool is_settled = false;
  };

  StatusOr<const Group*> GroupOf(TermId term);
  // Returns the term, and all that stored triples connect it with.
  StatusOr<std::vector<TermId>> Connected(TermId term);
  Status Spell(IdTriple pattern, const IdTriple& fixed, size_t position, StoredTriples::Use use);

  StoredTriples* const stored_;
  const GraphMerge& graphs_;
  OntologyTerms& terms_;
  const bool merges_;
  MemoryCharge charge_;
  const Group alone_{.is_settled = true}, apart_{};
  // This is never iterated.
  absl::flat_hash_map<TermId, const Group*> groups_;
  std::list<Group> merged_;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_ENTAILMENT_STORED_ALIASES_H_
