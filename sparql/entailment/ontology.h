// An ontology that is compiled for inference on demand (docs/adr/0054-inference-on-demand.md): the
// closure of its triples, and the rules that can still fire with it.
//
//   QR_ASSIGN_OR_RETURN(const StoredOntology stored, ReadOntology(regime, &triples));
//   QR_ASSIGN_OR_RETURN(const auto ontology, Ontology::Compile(stored, &context));
//
// It numbers its terms itself, and never changes, so that queries over any view may share it.
#ifndef QUADRAFT_SPARQL_ENTAILMENT_ONTOLOGY_H_
#define QUADRAFT_SPARQL_ENTAILMENT_ONTOLOGY_H_

#include <array>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "sparql/entailment/closure.h"
#include "sparql/entailment/rules.h"
#include "store/read/term_id.h"

namespace quadraft::sparql {

// In a pattern, kNoTerm stands for any term.
using IdTriple = Closure::Triple;
using RuleBindings = std::array<TermId, kRuleVariablesMax>;

constexpr bool IsNodeId(TermId id) {
  return store::TagOf(id) == store::IdTag::kIri || store::TagOf(id) == store::IdTag::kBlank;
}
// Returns true for the relations that only rules know. No stored quad has such an id, so it is the
// same in an ontology and in a view.
constexpr bool IsRuleId(TermId id) { return store::TagOf(id) == store::IdTag::kLocal; }

// Returns the position that comes first in an order of triples in which the given positions of
// `pattern` precede the others. The other two positions follow it cyclically.
size_t FirstPositionFor(const IdTriple& pattern);

// These name the triples that make up an ontology: all with one of the predicates, all types with
// one of the classes, and the lists that are objects of the list predicates.
struct OntologyVocabulary {
  std::span<const std::string_view> predicates, list_predicates, classes;
};
OntologyVocabulary VocabularyOf(Entailment regime);

// All that an ontology is compiled from.
struct StoredOntology {
  Entailment regime = Entailment::kRdfsOnDemand;
  // These are encoded and ascend.
  std::vector<std::string> terms;
  // These are positions in `terms`. They ascend, and no triple comes twice.
  std::vector<std::array<uint32_t, 3>> triples;
  // This is true if any graph has a triple with the predicate owl:sameAs.
  bool has_same_as = false;
};

// A rule with one conclusion, and at least one premise that the data must supply.
struct DemandRule {
  Atom head;
  std::vector<Atom> body;
  // Bit i is set if premise i matches only the ontology's closure.
  uint32_t ontology_premises = 0;
  // The rule fires only if the predicate of its first premise is rdf:_1, rdf:_2 and so on.
  bool needs_membership = false;
  // The first marks prp-trp. The second marks a rule that copies the triple of its premise with a
  // variable predicate, so that it turns a chain of such triples into a chain of its conclusions.
  bool is_transitivity = false, keeps_chains = false;
};

class Ontology {
 public:
  // The ids of the terms that the evaluation treats specially.
  struct Names {
    TermId type, same_as, same, stored_same_as, sub_class, sub_property, domain, range;
    TermId membership_class;
  };

  // The work counts against the memory and the deadline of `context`.
  static StatusOr<std::shared_ptr<const Ontology>> Compile(const StoredOntology& stored,
                                                           ExecContext* context);

  Entailment regime() const { return regime_; }
  const Names& names() const { return names_; }
  // Returns the number of triples in the closure.
  size_t size() const { return sorted_[0].size(); }

  // Returns kNoTerm for a term that neither the closure nor a rule has.
  TermId IdOf(const rdf::Term& term) const;
  const rdf::Term& TermOf(TermId id) const { return terms_[store::IdValueOf(id) - 1]; }
  // Returns the id for a name in a rule of the regime.
  TermId IdOfName(std::string_view name) const;
  // Returns the triples of the closure that match.
  std::span<const IdTriple> Match(const IdTriple& pattern) const;

  const std::vector<DemandRule>& rules() const { return rules_; }
  // Returns true if further axioms may follow from the data, as with a subproperty of
  // rdfs:subClassOf. Then `rules` are incomplete, and each graph needs its whole closure.
  bool depends_on_data() const { return depends_on_data_; }
  // Returns true for a class, a property or a word of the rules. An alias of such a term may also
  // give further axioms.
  bool IsAxiomTerm(TermId id) const { return axiom_terms_.contains(id); }
  // Returns false if only stored triples have this predicate. It may be kNoTerm from IdOf.
  bool MayDerive(TermId predicate) const {
    return derives_any_ || derived_predicates_.contains(predicate);
  }

 private:
  friend class OntologyCompiler;

  Entailment regime_ = Entailment::kRdfsOnDemand;
  Names names_;
  std::vector<rdf::Term> terms_;
  // The closure is sorted three times, beginning with the subject, the predicate and the object.
  std::array<std::vector<IdTriple>, 3> sorted_;
  std::vector<DemandRule> rules_;
  bool depends_on_data_ = false, derives_any_ = false;
  // None of these is ever iterated. The first two have encoded terms and names as their keys.
  absl::flat_hash_map<std::string, TermId> ids_, ids_of_names_;
  absl::flat_hash_set<TermId> axiom_terms_, derived_predicates_;
};

// Returns the tables of rules whose closure defines a regime on demand.
std::array<std::span<const Rule>, 2> RuleTablesOf(Entailment regime);

// Lets a closure ignore contradictions, and keeps literals from being equal to other terms.
class LenientListener : public Closure::Listener {
 public:
  explicit LenientListener(TermId same) : same_(same) {}
  Status OnTriple(const IdTriple&, Closure*) override { return OkStatus(); }
  Status OnContradiction(std::string_view, const IdTriple&) override { return OkStatus(); }
  bool Admits(const IdTriple& triple) const override {
    return triple[1] != same_ || IsNodeId(triple[2]);
  }

 private:
  const TermId same_;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_ENTAILMENT_ONTOLOGY_H_
