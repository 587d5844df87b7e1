#include "sparql/entailment/rule_instance.h"

#include <optional>
#include <span>

namespace quadraft::sparql {
namespace {

// One match of a premise counts as this much work (ExecContext::CountWork).
constexpr size_t kWorkPerPremise = 16;

// Matches the premises in `open`, and returns false once `visit` has. It is as deep as a rule's
// body is long.
StatusOr<bool> MatchPremises(const Ontology& ontology, const RuleInstance& instance, uint32_t open,
                             ExecContext* context,
                             absl::FunctionRef<bool(const RuleInstance&)> visit) {
  if (open == 0) return visit(instance);
  std::optional<size_t> best;
  std::span<const IdTriple> matches;
  for (size_t i = 0; i < instance.rule.body.size(); ++i) {
    if ((open >> i & 1) == 0) continue;
    const auto found = ontology.MatchPremise(instance.PatternOf(instance.rule.body[i]));
    if (best && found.size() >= matches.size()) continue;
    best = i;
    matches = found;
  }
  for (const IdTriple& axiom : matches) {
    QR_RETURN_IF_ERROR(context->CountWork(kWorkPerPremise));
    RuleInstance deeper = instance;
    if (deeper.axiom[1] == store::kNoTerm) deeper.axiom = axiom;
    if (!deeper.Unify(instance.rule.body[*best], axiom)) continue;
    QR_ASSIGN_OR_RETURN(const bool goes_on,
                        MatchPremises(ontology, deeper, open & ~(1u << *best), context, visit));
    if (!goes_on) return false;
  }
  return true;
}

}  // namespace

bool RuleInstance::Unify(const Atom& atom, const IdTriple& pattern) {
  for (size_t i = 0; i < 3; ++i) {
    if (pattern[i] == store::kNoTerm) continue;
    if (FreeVariableOf(atom[i]) >= 0) bindings[static_cast<size_t>(atom[i].variable)] = pattern[i];
    if (ValueOf(atom[i]) != pattern[i]) return false;
  }
  return true;
}

std::vector<const Atom*> RuleInstance::DataPremises() const {
  std::vector<const Atom*> premises;
  for (size_t i = 0; i < rule.body.size(); ++i) {
    if ((rule.ontology_premises >> i & 1) == 0) premises.push_back(&rule.body[i]);
  }
  return premises;
}

Status ForEachInstance(const Ontology& ontology, const RuleInstance& instance, ExecContext* context,
                       absl::FunctionRef<bool(const RuleInstance&)> visit) {
  return MatchPremises(ontology, instance, instance.rule.ontology_premises, context, visit)
      .status();
}

}  // namespace quadraft::sparql
