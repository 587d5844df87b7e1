// Reads the axioms of all graphs of a view, and spells them independently of the view's ids.
#ifndef QUADRAFT_SPARQL_ENTAILMENT_ONTOLOGY_READER_H_
#define QUADRAFT_SPARQL_ENTAILMENT_ONTOLOGY_READER_H_

#include <span>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "sparql/entailment/stored_triples.h"

namespace quadraft::sparql {

class OntologyReader {
 public:
  // Calls `use` for the triples that match a pattern.
  using Source = absl::FunctionRef<Status(const IdTriple& pattern, StoredTriples::Use use)>;

  // `stored` outlives the reader.
  OntologyReader(Entailment regime, StoredTriples* stored)
      : regime_(regime), stored_(stored), charge_(stored->context()) {}

  // Adds axioms that follow from facts, and takes the lists that they name from `facts`.
  Status AddDerived(std::span<const IdTriple> axioms, Source facts);
  // Returns the stored and the added axioms. It reads the stored ones only once. A run of a
  // gatherer that has missed some triples gets Aborted.
  StatusOr<StoredOntology> Read();

 private:
  StatusOr<TermId> Id(std::string_view name);
  Status ReadStored();
  Status Add(const IdTriple& pattern, Source source);
  // Adds the lists that are objects of the triples from the position `begin` on.
  Status AddLists(size_t begin, Source source);
  Status Spell(StoredOntology* out);

  const Entailment regime_;
  StoredTriples* const stored_;
  MemoryCharge charge_;
  std::vector<IdTriple> triples_;
  bool has_read_ = false, has_same_as_ = false;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_ENTAILMENT_ONTOLOGY_READER_H_
