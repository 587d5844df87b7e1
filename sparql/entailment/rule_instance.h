// The instances of a rule: its variables are bound by matching its premises in an ontology.
//
//   RuleInstance instance{rule};
//   if (instance.Unify(rule.head, goal))
//     QR_RETURN_IF_ERROR(ForEachInstance(ontology, instance, context, visit));
#ifndef QUADRAFT_SPARQL_ENTAILMENT_RULE_INSTANCE_H_
#define QUADRAFT_SPARQL_ENTAILMENT_RULE_INSTANCE_H_

#include <vector>

#include "absl/functional/function_ref.h"
#include "sparql/entailment/ontology.h"

namespace quadraft::sparql {

// All ids are those of the ontology.
struct RuleInstance {
  const DemandRule& rule;
  RuleBindings bindings{};
  // This is the first axiom that a premise has matched.
  IdTriple axiom{};

  // These return kNoTerm for a variable without a value.
  TermId ValueOf(const Slot& slot) const {
    return slot.variable < 0 ? slot.constant : bindings[static_cast<size_t>(slot.variable)];
  }
  IdTriple PatternOf(const Atom& atom) const {
    return {ValueOf(atom[0]), ValueOf(atom[1]), ValueOf(atom[2])};
  }
  // Returns -1 for a slot that has a value.
  int FreeVariableOf(const Slot& slot) const {
    return ValueOf(slot) == store::kNoTerm ? slot.variable : -1;
  }
  // Binds the variables of `atom` to the given terms of `pattern`. Returns false if they differ.
  bool Unify(const Atom& atom, const IdTriple& pattern);
  // Returns the premises that the data must supply.
  std::vector<const Atom*> DataPremises() const;
};

// Visits each extension of `instance` that matches all the premises which the ontology answers,
// until `visit` returns false. It returns only the errors of `context`.
Status ForEachInstance(const Ontology& ontology, const RuleInstance& instance, ExecContext* context,
                       absl::FunctionRef<bool(const RuleInstance&)> visit);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_ENTAILMENT_RULE_INSTANCE_H_
