// An ontology that is compiled for inference on demand (docs/adr/0054-inference-on-demand.md): the
// closure of its triples, and the rules that can still fire with it.
//
//   QR_ASSIGN_OR_RETURN(const StoredOntology stored, OntologyReader(regime, &triples).Read());
//   QR_ASSIGN_OR_RETURN(const auto ontology, Ontology::Compile(stored, &context));
//
// It numbers its terms itself, and never changes, so that queries over any view may share it.
#ifndef QUADRAFT_SPARQL_ENTAILMENT_ONTOLOGY_H_
#define QUADRAFT_SPARQL_ENTAILMENT_ONTOLOGY_H_

#include <array>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "core/base/hash.h"
#include "sparql/entailment/closure.h"
#include "sparql/entailment/rules.h"
#include "store/read/term_id.h"

namespace quadraft::sparql {

class UnfoldingCache;  // unfolding.h
struct AliasOrigins;   // alias_candidates.h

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
  // These are positions in `terms`. They ascend, and no triple comes twice. The predicate q:same
  // says that the facts of a graph make two terms equal.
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

  // An instance of a rule whose conclusion is an axiom. `bindings` has matched the premises that
  // the ontology answers.
  struct AxiomSource {
    DemandRule rule;
    RuleBindings bindings;
  };

  // The work counts against the memory and the deadline of `context`.
  static StatusOr<std::shared_ptr<const Ontology>> Compile(const StoredOntology& stored,
                                                           ExecContext* context);

  Entailment regime() const { return regime_; }
  const Names& names() const { return names_; }
  // Returns the number of triples in the closure.
  size_t size() const { return tables_->sorted[0].size() + tables_->premises[0].size(); }
  // Returns true if both were made by the same compilation.
  bool SharesClosureWith(const Ontology& other) const { return tables_ == other.tables_; }

  // Returns kNoTerm for a term that neither the closure nor a rule has.
  TermId IdOf(const rdf::Term& term) const;
  const rdf::Term& TermOf(TermId id) const { return tables_->terms[store::IdValueOf(id) - 1]; }
  // Returns the id for a name in a rule of the regime.
  TermId IdOfName(std::string_view name) const;
  // Returns the triples of the closure that match. What follows for the copies of a class
  // (class_merger.h) is left to `rules`.
  std::span<const IdTriple> Match(const IdTriple& pattern) const;
  // Returns the matches of a rule's premise, in which representatives stand for their copies.
  std::span<const IdTriple> MatchPremise(const IdTriple& pattern) const;

  const std::vector<DemandRule>& rules() const { return rules_; }
  // Any thread may use it.
  UnfoldingCache& unfoldings() const { return *unfoldings_; }
  // Returns true if further axioms may follow from the data, as with a subproperty of
  // rdfs:subClassOf. Then `rules` are complete only for a graph in which no source yields one.
  bool depends_on_data() const { return depends_on_data_; }
  std::span<const AxiomSource> axiom_sources() const { return tables_->axiom_sources; }
  // Returns this ontology for graphs whose facts are known to yield no further axiom.
  Ontology WithoutAxiomSources() const;

  // Returns the predicates whose triples may help to make two terms equal, or to complete a
  // property chain.
  std::span<const TermId> alias_predicates() const { return tables_->alias_predicates; }
  // Returns this ontology for graphs that store only the given ones of those predicates.
  Ontology WithAliasPredicates(std::span<const TermId> stored) const;
  // Copies of one ontology have the same value if they were given the same such predicates.
  const Hash128& fitting() const { return fitting_; }
  // Returns true for one of those predicates that is neither stored nor derived.
  bool IsUnused(TermId predicate) const { return unused_predicates_.contains(predicate); }

  // Returns null if any term may get an alias, or if none can.
  const AliasOrigins* alias_origins() const { return tables_->alias_origins.get(); }
  // Returns this ontology for graphs in which only terms with these ascending keys have aliases.
  Ontology WithAliasCandidates(std::vector<uint64_t> keys) const;
  // Returns null unless the ontology was made by that method.
  const std::vector<uint64_t>* alias_candidates() const { return alias_candidates_.get(); }

  // Returns true for a class, a property or a word of the rules. An alias of such a term may also
  // give further axioms.
  bool IsAxiomTerm(TermId id) const { return tables_->axiom_terms.contains(id); }
  // Returns false if only stored triples have this predicate. It may be kNoTerm from IdOf.
  bool MayDerive(TermId predicate) const { return depends_on_data_ || RulesDerive(predicate); }
  // Does the same for a graph whose facts yield no further axiom.
  bool RulesDerive(TermId predicate) const {
    return HasRulesOfEquality() || DerivesBesidesEquality(predicate);
  }
  // Returns false if no two terms can be equal.
  bool HasRulesOfEquality() const { return rules_.size() > tables_->rules_besides_equality; }
  bool DerivesBesidesEquality(TermId predicate) const {
    return tables_->derived_predicates.contains(predicate);
  }

 private:
  friend class OntologyCompiler;

  // Triples of `derived` may exist if there are triples of all the premises.
  struct Dependency {
    TermId derived;
    std::vector<TermId> premises = {};

    friend auto operator<=>(const Dependency&, const Dependency&) = default;
  };
  // Only the compiler changes these, and all copies of an ontology share them.
  struct Tables {
    std::vector<rdf::Term> terms;
    // Both are sorted three times, beginning with the subject, the predicate and the object. The
    // second is empty unless classes were merged.
    std::array<std::vector<IdTriple>, 3> sorted, premises;
    // The rules of equality follow the others.
    size_t rules_besides_equality = 0;
    std::vector<AxiomSource> axiom_sources;
    std::vector<TermId> alias_predicates;
    std::vector<Dependency> alias_dependencies;
    std::shared_ptr<const AliasOrigins> alias_origins;
    // None of these is ever iterated. The first two have encoded terms and names as their keys.
    absl::flat_hash_map<std::string, TermId> ids, ids_of_names;
    absl::flat_hash_set<TermId> axiom_terms, derived_predicates;
  };

  Entailment regime_ = Entailment::kRdfsOnDemand;
  Names names_;
  std::shared_ptr<Tables> tables_ = std::make_shared<Tables>();
  std::vector<DemandRule> rules_;
  bool depends_on_data_ = false;
  std::shared_ptr<UnfoldingCache> unfoldings_;
  Hash128 fitting_;
  std::shared_ptr<const std::vector<uint64_t>> alias_candidates_;
  // This is never iterated.
  absl::flat_hash_set<TermId> unused_predicates_;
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
