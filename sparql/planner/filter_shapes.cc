#include "sparql/planner/filter_shapes.h"

#include <algorithm>
#include <utility>

#include "sparql/planner/graph_columns.h"

namespace quadraft::sparql {

namespace {

bool IsVariable(const Expression& expression) { return expression.kind == ExpressionKind::kVariable; }

bool IsCallOf(const Expression& expression, std::string_view name, size_t args) {
  if (expression.kind != ExpressionKind::kFunction || expression.function.size() != name.size() || expression.args.size() != args) return false;
  for (size_t i = 0; i < name.size(); ++i) {
    if ((expression.function[i] & ~0x20) != name[i]) return false;
  }
  return true;
}

// Whether `=` holds for the same term only, and is never an error that another comparison could hide.
bool IsNameOrString(const rdf::Term& term) {
  return term.kind == rdf::TermKind::kIri || (term.kind == rdf::TermKind::kLiteral && term.datatype.empty());
}

// Adds the constants of `expression` to *listed, when it is such a list for the same variable.
bool AddListed(const Expression& expression, std::optional<ListedVar>* listed) {
  if (expression.kind == ExpressionKind::kOr) {
    return std::all_of(expression.args.begin(), expression.args.end(), [listed](const auto& arg) { return AddListed(*arg, listed); });
  }
  if ((expression.kind != ExpressionKind::kIn && expression.kind != ExpressionKind::kEqual) || expression.args.size() < 2) return false;
  const Expression* variable = expression.args[0].get();
  const Expression* first = expression.args[1].get();
  if (expression.kind == ExpressionKind::kEqual && !IsVariable(*variable)) std::swap(variable, first);
  if (!IsVariable(*variable)) return false;
  if (!listed->has_value()) *listed = ListedVar{variable->variable, {}};
  if ((*listed)->var != variable->variable) return false;
  for (size_t i = 1; i < expression.args.size(); ++i) {
    const Expression& constant = i == 1 ? *first : *expression.args[i];
    if (constant.kind != ExpressionKind::kTerm || !IsNameOrString(constant.term)) return false;
    (*listed)->constants.push_back(&constant.term);
  }
  return true;
}

bool HasZeroLength(const Path& path) {
  if (path.kind == PathKind::kZeroOrMore || path.kind == PathKind::kZeroOrOne) return true;
  return std::any_of(path.args.begin(), path.args.end(),
                     [](const auto& arg) { return HasZeroLength(*arg); });
}

// A disjunction over more variables than this implies no conditions.
constexpr size_t kImpliedVariablesMax = 16;

void SplitDisjuncts(const Expression& condition, std::vector<const Expression*>* out) {
  if (condition.kind != ExpressionKind::kOr) {
    out->push_back(&condition);
    return;
  }
  for (const auto& arg : condition.args) SplitDisjuncts(*arg, out);
}

// The expression must not contain EXISTS.
std::unique_ptr<Expression> CopyOf(const Expression& expression) {
  auto copy = std::make_unique<Expression>();
  copy->kind = expression.kind;
  copy->term = expression.term;
  copy->variable = expression.variable;
  copy->function = expression.function;
  for (const auto& arg : expression.args) copy->args.push_back(CopyOf(*arg));
  return copy;
}

std::unique_ptr<Expression> Combined(ExpressionKind kind,
                                     std::vector<std::unique_ptr<Expression>> operands) {
  if (operands.size() == 1) return std::move(operands[0]);
  auto combined = std::make_unique<Expression>();
  combined->kind = kind;
  combined->args = std::move(operands);
  return combined;
}

// Returns null unless each disjunct has a conjunct that mentions only `var`.
std::unique_ptr<Expression> ImpliedFor(const std::vector<const Expression*>& disjuncts, Var var) {
  std::vector<std::unique_ptr<Expression>> cases;
  for (const Expression* disjunct : disjuncts) {
    std::vector<const Expression*> conjuncts;
    SplitConjuncts(*disjunct, &conjuncts);
    std::vector<std::unique_ptr<Expression>> own;
    for (const Expression* conjunct : conjuncts) {
      if (VariablesOf(*conjunct) == VarSet{var}) own.push_back(CopyOf(*conjunct));
    }
    if (own.empty()) return nullptr;
    cases.push_back(Combined(ExpressionKind::kAnd, std::move(own)));
  }
  return Combined(ExpressionKind::kOr, std::move(cases));
}

}  // namespace

std::vector<std::unique_ptr<Expression>> ImpliedConditions(const Expression& condition) {
  std::vector<std::unique_ptr<Expression>> implied;
  if (condition.kind != ExpressionKind::kOr || HasExists(condition) || !IsDeterministic(condition))
    return implied;
  const VarSet vars = VariablesOf(condition);
  if (vars.size() < 2 || vars.size() > kImpliedVariablesMax) return implied;
  std::vector<const Expression*> disjuncts;
  SplitDisjuncts(condition, &disjuncts);
  for (const Var var : vars) {
    if (auto one = ImpliedFor(disjuncts, var)) implied.push_back(std::move(one));
  }
  return implied;
}

void SplitConjuncts(const Expression& condition, std::vector<const Expression*>* out) {
  if (condition.kind != ExpressionKind::kAnd) {
    out->push_back(&condition);
    return;
  }
  for (const auto& arg : condition.args) SplitConjuncts(*arg, out);
}

bool IsSelectable(const Pattern& pattern, const VarSet& outer) {
  switch (pattern.kind) {
    case PatternKind::kBasic:
      return std::none_of(pattern.triples.begin(), pattern.triples.end(),
                          [](const TriplePattern& triple) {
                            return triple.path != nullptr && HasZeroLength(*triple.path);
                          });
    case PatternKind::kLeftJoin:
    case PatternKind::kMinus: {
      // An outer value may narrow the right side only as each left row does anyway.
      const Pattern &left = *pattern.children[0], &right = *pattern.children[1];
      const VarSet narrowed = Intersection(InScope(right), outer);
      if (narrowed.empty()) break;
      if (!IsSubset(narrowed, Certain(left))) return false;
      // A substituted variable leaves both domains, so another one must make them overlap.
      if (pattern.kind == PatternKind::kMinus && IsSubset(Intersection(Certain(left), Certain(right)), outer)) return false;
      break;
    }
    case PatternKind::kGraph: {
      // A loop over graphs would be sound, but its cost without the outer values is not known.
      const Var* const graph = std::get_if<Var>(&pattern.graph);
      if (graph != nullptr && !AllowsGraphColumn(*pattern.children[0], *graph)) return false;
      break;
    }
    case PatternKind::kProject:  // It is evaluated on its own, and nothing is put into it.
    case PatternKind::kSearch:   // Outer values only select among its arguments and its matches.
    case PatternKind::kValues:
      return true;
    case PatternKind::kFilter:
    case PatternKind::kExtend:
    case PatternKind::kJoin:
    case PatternKind::kUnion:
    case PatternKind::kDistinct:
    case PatternKind::kReduced:
      break;
    default:
      return false;
  }
  if (pattern.condition != nullptr) {
    const VarSet used = Intersection(VariablesOf(*pattern.condition), outer);
    if (!IsDeterministic(*pattern.condition) || !IsSubset(used, Certain(*pattern.children[0]))) return false;
  }
  return std::all_of(pattern.children.begin(), pattern.children.end(),
                     [&](const auto& child) { return IsSelectable(*child, outer); });
}

std::optional<Equality> EqualityOf(const PlannedFilter& filter) {
  const Expression& expression = *filter.expression;
  if (expression.kind != ExpressionKind::kEqual && !IsCallOf(expression, "SAMETERM", 2)) return std::nullopt;
  const Expression &left = *expression.args[0], &right = *expression.args[1];
  Equality equality{{&left, &right, filter.scope}, VariablesOf(left), VariablesOf(right)};
  if (equality.left_vars.empty() || equality.right_vars.empty()) return std::nullopt;
  if (HasExists(expression) || !IsDeterministic(expression)) return std::nullopt;
  return equality;
}

std::vector<Equality> EqualitiesOf(const std::vector<PlannedFilter>& filters) {
  std::vector<Equality> equalities;
  for (const PlannedFilter& filter : filters) {
    if (auto equality = EqualityOf(filter)) equalities.push_back(*std::move(equality));
  }
  return equalities;
}

bool Decides(const Plan& plan, const VarSet& vars, const VarSet& elsewhere) {
  return std::all_of(vars.begin(), vars.end(),
                     [&](Var var) { return plan.IsCertain(var) || (plan.Has(var) && !Contains(elsewhere, var)); });
}

std::vector<EqualSides> EqualitiesBetween(const std::vector<Equality>& equalities, const VarSet& elsewhere, const Plan& left, const Plan& right) {
  std::vector<EqualSides> found;
  for (const Equality& equality : equalities) {
    const EqualSides& sides = equality.sides;
    const bool left_first = Decides(left, equality.left_vars, elsewhere), right_first = Decides(right, equality.left_vars, elsewhere);
    const bool left_second = Decides(left, equality.right_vars, elsewhere), right_second = Decides(right, equality.right_vars, elsewhere);
    if ((left_first && left_second) || (right_first && right_second)) continue;  // It was applied there.
    if (left_first && right_second) found.push_back(sides);
    if (left_second && right_first) found.push_back({sides.right, sides.left, sides.scope});
  }
  return found;
}

std::optional<PinnedVar> PinnedBy(const Expression& expression) {
  if (expression.kind != ExpressionKind::kEqual) return std::nullopt;
  const Expression* variable = expression.args[0].get();
  const Expression* constant = expression.args[1].get();
  if (!IsVariable(*variable)) std::swap(variable, constant);
  if (!IsVariable(*variable) || constant->kind != ExpressionKind::kTerm) return std::nullopt;
  if (!IsNameOrString(constant->term)) return std::nullopt;
  return PinnedVar{variable->variable, constant};
}

std::optional<ListedVar> ListedBy(const Expression& expression) {
  if (expression.kind != ExpressionKind::kIn && expression.kind != ExpressionKind::kOr) return std::nullopt;
  std::optional<ListedVar> listed;
  if (!AddListed(expression, &listed)) return std::nullopt;
  return listed;
}

std::optional<Var> UnboundVar(const Expression& expression) {
  if (expression.kind != ExpressionKind::kNot || !IsCallOf(*expression.args[0], "BOUND", 1)) return std::nullopt;
  const Expression& variable = *expression.args[0]->args[0];
  if (!IsVariable(variable)) return std::nullopt;
  return variable.variable;
}

}  // namespace quadraft::sparql
