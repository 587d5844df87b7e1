#include "sparql/entailment/rule_edges.h"

#include <algorithm>

#include "core/base/mutant.h"

namespace quadraft::sparql {

std::optional<RuleEdge> EdgeFrom(int variable, const Atom& premise, const RuleInstance& instance) {
  const int subject = instance.FreeVariableOf(premise[0]),
            object = instance.FreeVariableOf(premise[2]);
  if (variable < 0 || instance.FreeVariableOf(premise[1]) >= 0 ||
      (subject == variable) == (object == variable)) {
    return std::nullopt;
  }
  const bool inverted = object == variable;
  return RuleEdge{
      {instance.ValueOf(premise[1]), instance.ValueOf(premise[inverted ? 0 : 2]), inverted},
      inverted ? subject : object};
}

RuleRelation EndingLike(const RuleRelation& whole, RuleRelation last) {
  if (!last.inverted && !QR_MUTANT("literal-inverted-twice"))
    last.between_nodes = whole.between_nodes || whole.inverted;
  return last;
}

bool ReadsUnusedPredicate(const RuleInstance& instance, const Ontology& ontology) {
  return std::ranges::any_of(instance.DataPremises(), [&](const Atom* premise) {
    return ontology.IsUnused(instance.ValueOf((*premise)[1]));
  });
}

}  // namespace quadraft::sparql
