// Compiles an ontology. The work belongs to no query: if one is interrupted, the next can go on.
//
//   OntologyCompiler compiler(stored);
//   auto ontology = compiler.Continue(context);   // After DeadlineExceeded, call it again.
//
// ontology_compiler.cc computes the closure, and live_rules.cc finds the rules that need data.
#ifndef QUADRAFT_SPARQL_ENTAILMENT_ONTOLOGY_COMPILER_H_
#define QUADRAFT_SPARQL_ENTAILMENT_ONTOLOGY_COMPILER_H_

#include <memory>
#include <optional>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "sparql/entailment/class_merger.h"
#include "sparql/entailment/ontology.h"
#include "sparql/entailment/rule_instance.h"

namespace quadraft::sparql {

class OntologyCompiler {
 public:
  explicit OntologyCompiler(StoredOntology stored) : stored_(std::move(stored)) {}

  // While it runs, all of its memory and work count against `query`. After Cancelled or
  // DeadlineExceeded it may be called again, and after any other result it may not.
  StatusOr<std::shared_ptr<const Ontology>> Continue(ExecContext* query);
  // This grows with the progress.
  size_t used_bytes() const { return own_.used_bytes(); }

 private:
  struct NamedRule {
    std::string_view name;
    DemandRule rule;
  };

  bool is_owl() const { return stored_.regime == Entailment::kOwlRlOnDemand; }
  TermId Append(store::IdTag tag, rdf::Term term);
  TermId Intern(const rdf::Term& term);
  TermId Name(std::string_view name);
  void InternVocabulary();
  Status InternTriples();
  Status Begin();
  Status SortClosure();
  // Returns true if the closure has all triples of this form.
  bool IsAxiomForm(const IdTriple& pattern) const;
  bool IsReadFromClosure(const IdTriple& pattern) const;

  // These are in live_rules.cc.
  Status FindLiveRules(ExecContext* query);
  // Returns a rule for each conclusion, or none if the closure answers all premises. With
  // `reads_only_first`, the closure answers the first premise and no other.
  StatusOr<std::vector<NamedRule>> RulesOf(const Rule& rule, bool reads_only_first = false);
  Status KeepRulesBesidesEquality(ExecContext* query);
  Status KeepRulesOfDisjointness();
  Status KeepRulesOfEquality(ExecContext* query);
  // Returns false if no instance of the rule derives anything that the closure lacks.
  StatusOr<bool> NoteInstances(const NamedRule& named, ExecContext* query);
  bool NoteInstance(std::string_view name, const RuleInstance& instance);
  void NoteAxiomSource(const RuleInstance& instance);
  void KeepDependenciesOfAliases();

  const StoredOntology stored_;
  // This context has no limits, and only counts the memory.
  ExecContext own_{nullptr, {.memory_bytes_max = SIZE_MAX}};
  MemoryCharge charge_{&own_};
  Ontology out_;
  Ontology::Tables& tables_ = *out_.tables_;
  std::vector<IdTriple> triples_;
  RuleSet rules_;
  // This is true if the closure lacks the disjointness that classes inherit.
  bool defers_disjointness_ = false;
  std::optional<LenientListener> listener_;
  // The closure exists from the beginning until it is sorted into the tables.
  std::optional<Closure> closure_;
  std::optional<ClassMerger> merger_;
  std::set<Ontology::Dependency> dependencies_;
  std::vector<TermId> classes_;
  // None of these is ever iterated.
  absl::flat_hash_set<TermId> predicates_, list_predicates_, cardinalities_;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_ENTAILMENT_ONTOLOGY_COMPILER_H_
