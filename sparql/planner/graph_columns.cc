#include "sparql/planner/graph_columns.h"

#include <algorithm>

#include "sparql/algebra/search_pattern.h"
#include "sparql/algebra/walk.h"

namespace quadraft::sparql {
namespace {

bool IsOrHasClosure(const Path& path) {
  return path.kind == PathKind::kZeroOrMore || path.kind == PathKind::kOneOrMore ||
         path.kind == PathKind::kZeroOrOne ||
         std::ranges::any_of(path.args, [](const auto& arg) { return IsOrHasClosure(*arg); });
}

bool HasClosure(const TriplePattern& triple) {
  return triple.path != nullptr && IsOrHasClosure(*triple.path);
}

bool ReadsActiveGraph(const Pattern& part) {
  return !part.triples.empty() || part.kind == PatternKind::kSearch;
}

bool HasGraphColumn(const PlanScope& scope) {
  return scope.graph.kind == ActiveGraph::Kind::kVariable;
}

// Inside GRAPH ?g, the variable is unbound until a pattern binds it, but the column is always
// bound. Returns true if an operator that reads `used` above `input` would see the difference.
bool SeesColumn(const VarSet& used, const Pattern& input, Var graph) {
  return Contains(used, graph) && !Contains(Certain(input), graph);
}

// These two return true if the pattern, or that of each EXISTS, keeps the header's invariant.
bool IsGraphwise(const Pattern& pattern, Var graph);

bool IsGraphwise(const Expression& expression, Var graph) {
  if (expression.pattern != nullptr) return IsGraphwise(*expression.pattern, graph);
  return std::ranges::all_of(expression.args,
                             [graph](const auto& arg) { return IsGraphwise(*arg, graph); });
}

bool IsGraphwise(const Pattern& pattern, Var graph) {
  const auto& children = pattern.children;
  switch (pattern.kind) {
    case PatternKind::kBasic:
      return std::ranges::none_of(pattern.triples, HasClosure);
    case PatternKind::kValues:
    case PatternKind::kGraph:  // These have the same solutions in every active graph.
      return true;
    case PatternKind::kMinus:
      // The column makes all domains overlap, so they must also overlap without it.
      if (Intersection(Certain(*children[0]), Certain(*children[1])).empty()) return false;
      [[fallthrough]];
    case PatternKind::kLeftJoin:
      // A row that holds in all graphs could have a partner in only some of them.
      if (!BindsGraph(*children[0]) || SeesColumn(InScope(*children[1]), *children[0], graph))
        return false;
      break;
    case PatternKind::kExtend:
      if (pattern.variable == graph) return false;
      break;
    case PatternKind::kSearch:
      // The operator applies its limit to each graph.
      if (pattern.search->kind == SearchKind::kRank) return false;
      if (!AnyPattern(*children[0], ReadsActiveGraph)) return true;
      break;
    case PatternKind::kJoin:
    case PatternKind::kUnion:
    case PatternKind::kFilter:
      break;
    default:  // A subquery looks at all solutions of one graph at once.
      return false;
  }
  if (const Expression* const condition = pattern.condition.get()) {
    if (SeesColumn(VariablesOf(*condition), *children[0], graph)) return false;
    if (HasExists(*condition) && !(BindsGraph(*children[0]) && IsGraphwise(*condition, graph)))
      return false;
  }
  return std::ranges::all_of(children,
                             [graph](const auto& child) { return IsGraphwise(*child, graph); });
}

}  // namespace

bool BindsGraph(const Pattern& pattern) {
  const auto binds = [](const auto& child) { return BindsGraph(*child); };
  switch (pattern.kind) {
    case PatternKind::kBasic:  // A path of length zero needs no quad.
      return !std::ranges::all_of(pattern.triples, HasClosure);
    case PatternKind::kJoin:
      return std::ranges::any_of(pattern.children, binds);
    case PatternKind::kUnion:
      return std::ranges::all_of(pattern.children, binds);
    case PatternKind::kLeftJoin:
    case PatternKind::kMinus:
    case PatternKind::kFilter:
    case PatternKind::kExtend:
      return binds(pattern.children[0]);
    case PatternKind::kSearch:
      return pattern.search->kind != SearchKind::kRank;
    default:
      return false;
  }
}

bool AllowsGraphColumn(const Pattern& pattern, Var graph) {
  return BindsGraph(pattern) && IsGraphwise(pattern, graph);
}

bool IsPlainInGraph(const Pattern& pattern, Var graph) {
  const auto nests = [](const Pattern& part) {
    return part.kind == PatternKind::kMinus || part.kind == PatternKind::kGraph ||
           (part.condition != nullptr && HasExists(*part.condition));
  };
  return !AnyPattern(pattern, nests) && !Contains(Mentioned(pattern), graph);
}

bool HasMinus(const Pattern& pattern) {
  return AnyPattern(pattern, [](const Pattern& part) { return part.kind == PatternKind::kMinus; });
}

VarSet WithGraphColumn(VarSet vars, const PlanScope& scope) {
  if (HasGraphColumn(scope)) return Union(vars, {scope.graph.variable});
  return vars;
}

VarSet CertainColumns(const Pattern& pattern, const PlanScope& scope) {
  if (!HasGraphColumn(scope) || !BindsGraph(pattern)) return Certain(pattern);
  return WithGraphColumn(Certain(pattern), scope);
}

VarSet ColumnsReadBy(const Expression& expression, const PlanScope& scope) {
  if (!HasGraphColumn(scope) || !HasExists(expression)) return VariablesOf(expression);
  return WithGraphColumn(VariablesOf(expression), scope);
}

}  // namespace quadraft::sparql
