// What a filter says about the joins below it, read off its form: `?a = ?b` or `STR(?a) = LCASE(?b)` joins two sides that share no variable,
// `?a = <iri>` is a constant of the patterns, `?a IN (<iri>, ...)` a table to join with, `!BOUND(?a)` above an OPTIONAL that binds ?a keeps what
// found no partner.
#ifndef QUADRAFT_SPARQL_PLANNER_FILTER_SHAPES_H_
#define QUADRAFT_SPARQL_PLANNER_FILTER_SHAPES_H_

#include <memory>
#include <optional>
#include <vector>

#include "sparql/planner/join_order.h"

namespace quadraft::sparql {

// A filter that may join: it is true only where two expressions are equal.
struct Equality {
  EqualSides sides;
  VarSet left_vars, right_vars;  // None is empty.
};
std::optional<Equality> EqualityOf(const PlannedFilter& filter);
std::vector<Equality> EqualitiesOf(const std::vector<PlannedFilter>& filters);

// Whether rows of `plan` decide an expression with these variables. `elsewhere`: variables that something else may bind in rows that lack them.
bool Decides(const Plan& plan, const VarSet& vars, const VarSet& elsewhere);
// Those that compare something that `left` decides with something that `right` does, and that neither decides alone.
std::vector<EqualSides> EqualitiesBetween(const std::vector<Equality>& equalities, const VarSet& elsewhere, const Plan& left, const Plan& right);

struct PinnedVar {
  Var var;
  const Expression* constant;
};
// `?a = constant`, when only the constant itself is equal to it: an IRI, or a string with or without a language.
std::optional<PinnedVar> PinnedBy(const Expression& expression);

struct ListedVar {
  Var var;
  std::vector<const rdf::Term*> constants;
};
// `?a IN (constants)` or `?a = constant || ?a = constant ...`, when only the constants themselves are equal to them.
std::optional<ListedVar> ListedBy(const Expression& expression);

// Appends the operands of a condition's outer `&&`, or the condition itself.
void SplitConjuncts(const Expression& condition, std::vector<const Expression*>* out);

// Returns conditions on single variables that follow from a disjunction over several. For example,
// `(?a = 1 && ?b = 2) || (?a = 3 && ?b = 4)` implies `?a = 1 || ?a = 3` and `?b = 2 || ?b = 4`.
// These can be tested before the join that the whole condition has to wait for.
std::vector<std::unique_ptr<Expression>> ImpliedConditions(const Expression& condition);

// Returns true if putting the values of `outer` into the pattern, as EXISTS does, is the same as
// selecting from the solutions of the plain pattern.
bool IsSelectable(const Pattern& pattern, const VarSet& outer);

// The variable of `!BOUND(?a)`.
std::optional<Var> UnboundVar(const Expression& expression);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_PLANNER_FILTER_SHAPES_H_
