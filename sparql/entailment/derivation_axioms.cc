// Defines the methods of Derivation that find what the facts of a graph add to the ontology.
#include "sparql/entailment/derivation.h"

namespace quadraft::sparql {

StatusOr<std::vector<IdTriple>> Derivation::NewAxioms(size_t facts_max) {
  facts_max_ = facts_max;
  seeks_axioms_ = true;
  for (const Ontology::AxiomSource& source : ontology_.axiom_sources()) {
    RuleBindings bindings{};
    for (size_t i = 0; i < bindings.size(); ++i) {
      if (source.bindings[i] == store::kNoTerm) continue;
      QR_ASSIGN_OR_RETURN(bindings[i], terms_.FromOntology(source.bindings[i]));
    }
    const uint32_t open = ((1u << source.rule.body.size()) - 1) & ~source.rule.ontology_premises;
    if (status_.ok()) status_ = Continue(source.rule, open, bindings, kAxioms);
  }
  if (status_.ok()) status_ = Saturate({});
  seeks_axioms_ = false;
  QR_RETURN_IF_ERROR(status_);
  std::vector<IdTriple> axioms;
  for (const IdTriple& axiom : axioms_) {
    QR_ASSIGN_OR_RETURN(const bool is_known, IsInOntology(axiom));
    if (!is_known) axioms.push_back(axiom);
  }
  return axioms;
}

// q:same is not transitive by itself, so this follows it from each alias.
StatusOr<std::vector<IdTriple>> Derivation::NewAliases() {
  const TermId same = ontology_.names().same;
  QR_RETURN_IF_ERROR(Solve({store::kNoTerm, same, store::kNoTerm}));
  std::vector<IdTriple> aliases;
  QR_RETURN_IF_ERROR(ForEachFact({store::kNoTerm, same, store::kNoTerm}, [&](const IdTriple& fact) {
    const StatusOr<bool> is_new = IsNewAlias(fact, /*of_any_term=*/true);
    if (is_new.value_or(false)) aliases.push_back(fact);
    return is_new.status();
  }));
  absl::flat_hash_set<TermId> reached;
  for (const IdTriple& alias : aliases) reached.insert(alias[2]);
  // NOLINTNEXTLINE(modernize-loop-convert): the loop appends to `aliases`.
  for (size_t i = 0; i < aliases.size(); ++i) {
    QR_RETURN_IF_ERROR(stored_->context()->CountWork(kWorkPerRuleStep));
    QR_RETURN_IF_ERROR(
        ForEachFact({aliases[i][2], same, store::kNoTerm}, [&](const IdTriple& fact) {
          if (reached.insert(fact[2]).second) aliases.push_back(fact);
          return OkStatus();
        }));
  }
  return aliases;
}

StatusOr<bool> Derivation::IsInOntology(const IdTriple& triple) {
  IdTriple own;
  for (size_t i = 0; i < 3; ++i) {
    QR_ASSIGN_OR_RETURN(own[i], terms_.ToOntology(triple[i]));
    if (own[i] == store::kNoTerm) return false;
  }
  return !ontology_.Match(own).empty();
}

StatusOr<bool> Derivation::IsNewAlias(const IdTriple& triple, bool of_any_term) {
  if (triple[1] != ontology_.names().same || triple[0] == triple[2]) return false;
  QR_ASSIGN_OR_RETURN(const TermId one, terms_.ToOntology(triple[0]));
  QR_ASSIGN_OR_RETURN(const TermId other, terms_.ToOntology(triple[2]));
  const auto counts = [&](TermId own) {
    return of_any_term ? own != store::kNoTerm : ontology_.IsAxiomTerm(own);
  };
  if (!counts(one) && !counts(other)) return false;
  QR_ASSIGN_OR_RETURN(const bool is_known, IsInOntology(triple));
  return !is_known;
}

}  // namespace quadraft::sparql
