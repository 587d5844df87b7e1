// Lets spatial filters and joins, and sorts by distance or similarity, use the indexes.
//
//   { ?a geo:asWKT ?x . ?b a :Park ; geo:asWKT ?y FILTER geof:sfWithin(?x, ?y) }
//   becomes  search(?a ?x in geo:asWKT, within ?y; the child is { ?b a :Park ; geo:asWKT ?y })
#include <algorithm>
#include <utility>

#include "sparql/algebra/clone.h"
#include "sparql/exec/solution_table.h"
#include "sparql/search/rewriter.h"
#include "sparql/search/search_call.h"

namespace quadraft::sparql {
namespace {

// It costs less to test so many geometries, or pairs, one by one.
constexpr double kTestedRowsMax = 200;
// These stand in for the rows of a path from one node, and of any other complex pattern.
constexpr double kRowsOfAnchoredPath = 4, kRowsOfComplexPattern = 1e12;

bool HasGeoFunction(const Expression& expression) {
  return expression.function.starts_with(kGeoFunctions) ||
         std::ranges::any_of(expression.args, [](const auto& arg) { return HasGeoFunction(*arg); });
}

bool IsPlain(const Expression& expression) {
  return !HasExists(expression) && IsDeterministic(expression);
}

void Substitute(Var variable, const Expression& value, OwnedExpression* expression) {
  if ((*expression)->kind == ExpressionKind::kVariable && (*expression)->variable == variable) {
    *expression = CloneExpression(value);
    return;
  }
  for (OwnedExpression& argument : (*expression)->args) Substitute(variable, value, &argument);
}

// Puts the expression of a BIND in the place of its variable. Returns false if that is not sound.
bool Inline(const Pattern& extension, OwnedExpression* expression) {
  // Each BIND may double the expression.
  constexpr size_t kInlinedNodesMax = 256;
  if (!Contains(VariablesOf(**expression), extension.variable)) return true;
  size_t nodes = 0;
  const auto count = [&nodes](const Expression& part, const auto& self) -> void {
    nodes += part.function == "BOUND" ? kInlinedNodesMax : 1;
    for (const OwnedExpression& argument : part.args) self(*argument, self);
  };
  count(**expression, count);
  if (nodes >= kInlinedNodesMax || !IsPlain(*extension.condition)) return false;
  Substitute(extension.variable, *extension.condition, expression);
  return true;
}

// Returns the predicates of a triple that one search can match. A variable has none.
std::optional<std::vector<rdf::Term>> PredicatesOf(const TriplePattern& triple) {
  if (!triple.terms.empty() || SearchFormOf(triple) != SearchForm::kNone) return std::nullopt;
  std::vector<rdf::Term> predicates;
  if (triple.path == nullptr) {
    if (const auto* const iri = std::get_if<rdf::Term>(&triple.predicate)) predicates = {*iri};
    return predicates;
  }
  if (triple.path->kind != PathKind::kAlternative) return std::nullopt;
  for (const std::unique_ptr<Path>& link : triple.path->args) {
    if (link->kind != PathKind::kLink || std::ranges::count(predicates, link->iri) > 0)
      return std::nullopt;
    predicates.push_back(link->iri);
  }
  return predicates;
}

// Returns predicates one of which has `variable` as its object in each solution, or none.
std::vector<rdf::Term> PredicatesBinding(Var variable, const Pattern& pattern) {
  for (const TriplePattern& triple : pattern.triples) {
    if (triple.object != VarOrTerm(variable)) continue;
    const Path* const path = triple.path.get();
    if (path != nullptr && path->kind == PathKind::kSequence &&
        path->args.back()->kind == PathKind::kLink)
      return {path->args.back()->iri};
    if (auto predicates = PredicatesOf(triple); predicates && !predicates->empty())
      return *std::move(predicates);
  }
  if (pattern.kind == PatternKind::kSearch && pattern.search->kind == SearchKind::kSpatial &&
      pattern.search->outputs[kFoundLiteral] == VarOrTerm(variable))
    return pattern.search->predicates;
  if (pattern.children.empty() || pattern.kind == PatternKind::kUnion ||
      !Contains(Certain(pattern), variable))
    return {};
  std::vector<rdf::Term> found = PredicatesBinding(variable, *pattern.children[0]);
  if (!found.empty() || pattern.kind != PatternKind::kJoin) return found;
  return PredicatesBinding(variable, *pattern.children[1]);
}

StatusOr<double> ExpectedRows(const store::ReadView& view, const TriplePattern& triple) {
  if (std::holds_alternative<rdf::Term>(triple.subject)) return kRowsOfAnchoredPath;
  const auto predicates = PredicatesOf(triple);
  if (!predicates || predicates->empty()) return kRowsOfComplexPattern;
  double rows = 0;
  for (const rdf::Term& predicate : *predicates) {
    store::ScanSpec spec{store::Permutation::kPosg};
    for (const rdf::Term* const term : {&predicate, std::get_if<rdf::Term>(&triple.object)}) {
      if (term == nullptr) continue;
      // No quad has the default graph's id in these positions.
      QR_ASSIGN_OR_RETURN(const std::optional<TermId> id, view.Find(*term));
      spec.prefix.push_back(id.value_or(store::kDefaultGraphId));
    }
    QR_ASSIGN_OR_RETURN(const uint64_t more, view.EstimateRows(spec));
    rows += static_cast<double>(more);
  }
  return rows;
}

// A join is taken to have as many rows as its smallest part.
StatusOr<double> ExpectedRows(const store::ReadView& view, const Pattern& pattern) {
  if (pattern.kind == PatternKind::kSearch) return kTestedRowsMax;
  if (pattern.table != nullptr) return pattern.table->ExpectedRows();
  if (pattern.kind == PatternKind::kValues) return static_cast<double>(pattern.value_rows.size());
  if (pattern.children.empty() && pattern.triples.empty()) return 1.0;
  const bool is_union = pattern.kind == PatternKind::kUnion;
  double rows = is_union        ? 0
                : pattern.limit ? static_cast<double>(*pattern.limit)
                                : kRowsOfComplexPattern;
  for (const TriplePattern& triple : pattern.triples) {
    QR_ASSIGN_OR_RETURN(const double one, ExpectedRows(view, triple));
    rows = std::min(rows, one);
  }
  for (const OwnedPattern& child : pattern.children) {
    QR_ASSIGN_OR_RETURN(const double one, ExpectedRows(view, *child));
    rows = is_union ? rows + one : std::min(rows, one);
    if (!is_union && pattern.kind != PatternKind::kJoin) break;
  }
  return rows;
}

// Returns what stands for an expression as the argument of a search above *child.
VarOrTerm ArgumentOf(const Expression& expression, std::vector<std::string>* variables,
                     OwnedPattern* child) {
  if (expression.kind == ExpressionKind::kTerm) return expression.term;
  if (expression.kind == ExpressionKind::kVariable) return expression.variable;
  const Var value = AddHiddenVariable(variables);
  *child = NewExtension(std::move(*child), value, CloneExpression(expression));
  return value;
}

// Returns the call of a test that implies contact, or of a distance that the condition bounds.
const Expression* SpatialCallOf(const Expression& condition, const Expression** radius) {
  using enum ExpressionKind;
  if (condition.kind == kFunction)
    return condition.args.size() == 2 && geo::ImpliesContact(condition.function) ? &condition
                                                                                 : nullptr;
  const bool below = condition.kind == kLess || condition.kind == kLessEqual;
  if (!below && condition.kind != kGreater && condition.kind != kGreaterEqual) return nullptr;
  const Expression& call = *condition.args[below ? 0 : 1];
  *radius = condition.args[below ? 1 : 0].get();
  const size_t arity = call.function.ends_with("metricDistance") ? 2 : 3;
  return IsDistanceFunction(call.function) && call.args.size() == arity ? &call : nullptr;
}

}  // namespace

// One way to read a condition: `literal` is searched for, and the rest are its arguments.
struct SearchRewriter::SpatialCondition {
  SearchPattern search;
  Var literal;
  std::vector<const Expression*> arguments;
  // GainOf sets these: the operand that the search replaces, and those that bind the arguments.
  size_t target = 0;
  std::vector<bool> probes;
};

bool SearchRewriter::HasIndex(search::IndexKind kind, std::span<const rdf::Term> predicates) const {
  if (limits_.indexes == nullptr) return false;
  if (predicates.empty()) return limits_.indexes->Covering(kind, "") != nullptr;
  return std::ranges::any_of(predicates, [&](const rdf::Term& predicate) {
    return limits_.indexes->Covering(kind, predicate.value) != nullptr;
  });
}

StatusOr<double> SearchRewriter::ExpectedRowsOf(const Operands& operands,
                                                const std::vector<bool>& chosen) const {
  double least = std::ranges::count(chosen, true) == 0 ? 1 : kRowsOfComplexPattern;
  for (size_t i = 0; i < operands.size(); ++i) {
    if (!chosen[i]) continue;
    QR_ASSIGN_OR_RETURN(const double rows, ExpectedRows(view_, *operands[i].pattern));
    least = std::min(least, rows);
  }
  return least;
}

StatusOr<std::optional<double>> SearchRewriter::GainOf(SpatialCondition* condition,
                                                       const Operands& operands,
                                                       const VarSet& loose,
                                                       const GraphOfPattern& graph) const {
  const std::optional<double> none;
  const auto target = std::ranges::find_if(operands, [&](const Operand& operand) {
    const TriplePattern* const triple = operand.triple();
    return triple != nullptr && triple->object == VarOrTerm(condition->literal) &&
           PredicatesOf(*triple);
  });
  if (target == operands.end()) return none;
  condition->target = static_cast<size_t>(target - operands.begin());
  condition->search.predicates = *PredicatesOf(*target->triple());
  VarSet read;
  for (const Expression* const argument : condition->arguments)
    read = Union(read, VariablesOf(*argument));
  condition->probes = ConnectedOperands(operands, read);
  if (condition->probes[condition->target] || Contains(read, condition->literal) ||
      !IsSubset(read, ScopeOfOperands(operands, condition->probes)) ||
      !Intersection(read, loose).empty())
    return none;
  bool joins = false;
  for (size_t i = 0; i < operands.size(); ++i) {
    if (!condition->probes[i] || !ReadsStore(*operands[i].pattern)) continue;
    joins = true;
    // Inside another GRAPH, no name is sure to mean the graph of an enclosing GRAPH ?g.
    if (graph && std::holds_alternative<Var>(*graph) && operands[i].graph == graph &&
        target->graph != graph)
      return none;
  }
  QR_ASSIGN_OR_RETURN(const double probes, ExpectedRowsOf(operands, condition->probes));
  QR_ASSIGN_OR_RETURN(const double targets,
                      ExpectedRowsOf(operands, ConnectedOperands(operands, {condition->literal})));
  // Without an index, the search indexes the predicates in memory, which only many probes repay.
  const bool indexed = HasIndex(search::IndexKind::kGeo, condition->search.predicates);
  if (!joins && probes <= 1 && (site_ == SearchSite::kShards || !indexed)) return none;
  if (!limits_.fast_paths.eager &&
      (probes * targets <= kTestedRowsMax || targets <= kRowsOfAnchoredPath ||
       (!indexed && std::min(probes, targets) <= kRowsOfAnchoredPath)))
    return none;
  return std::optional(targets / std::max(1.0, probes));
}

StatusOr<bool> SearchRewriter::SearchInJoin(const Expression& conjunct, const VarSet& loose,
                                            const GraphOfPattern& graph, OwnedPattern* slot) {
  const Expression* radius = nullptr;
  const Expression* const call = SpatialCallOf(conjunct, &radius);
  if (call == nullptr) return false;
  Operands operands;
  SplitIntoOperands(ClonePattern(**slot), graph, variables_, &operands);
  std::optional<SpatialCondition> best;
  double best_gain = -1;
  // If the estimates are equal, the container is the probe, since it has more matches.
  const bool contains = call->function.ends_with("Contains") || call->function.ends_with("Covers");
  for (const size_t side : {size_t{contains}, size_t{!contains}}) {
    if (call->args[side]->kind != ExpressionKind::kVariable) continue;
    SpatialCondition condition{.literal = call->args[side]->variable,
                               .arguments = {call->args[1 - side].get()}};
    condition.search.indexed_first = side == 0;
    if (radius != nullptr) condition.arguments.push_back(radius);
    if (call->args.size() > 2) condition.arguments.push_back(call->args[2].get());
    QR_ASSIGN_OR_RETURN(const std::optional<double> gain,
                        GainOf(&condition, operands, loose, graph));
    if (!gain || *gain <= best_gain) continue;
    best = std::move(condition);
    best_gain = *gain;
  }
  if (!best) return false;
  Operand target = std::move(operands[best->target]);
  OwnedPattern child = JoinOperands(TakeOperands(best->probes, &operands), target.graph);
  SearchPattern& search = best->search;
  search.kind = SearchKind::kSpatial;
  search.function = call->function;
  search.inclusive =
      conjunct.kind != ExpressionKind::kLess && conjunct.kind != ExpressionKind::kGreater;
  search.outputs[kFoundSubject] = target.triple()->subject;
  search.outputs[kFoundLiteral] = best->literal;
  if (search.predicates.empty()) search.outputs[kFoundProperty] = target.triple()->predicate;
  for (const Expression* const argument : best->arguments)
    search.arguments.push_back(ArgumentOf(*argument, variables_, &child));
  QR_ASSIGN_OR_RETURN(target.pattern, NewSearch(std::move(search), std::move(child)));
  operands.push_back(std::move(target));
  *slot = JoinOperands(std::move(operands), graph);
  return true;
}

// The condition sinks to the join that binds its variables, through BIND, OPTIONAL and the like.
StatusOr<bool> SearchRewriter::UseSpatialIndex(const Expression& conjunct, OwnedPattern* slot) {
  OwnedExpression condition = CloneExpression(conjunct);
  GraphOfPattern graph = graph_;
  VarSet loose;
  for (;; slot = (*slot)->children.data()) {
    const Pattern& node = **slot;
    if (node.kind == PatternKind::kExtend) {
      if (!Inline(node, &condition)) return false;
    } else if (node.kind == PatternKind::kLeftJoin) {
      const VarSet certain = Certain(*node.children[0]);
      for (const Var variable : InScope(*node.children[1])) {
        if (!Contains(certain, variable)) loose = Union(loose, {variable});
      }
    } else if (node.kind == PatternKind::kGraph) {
      graph = node.graph;
    } else if (node.kind != PatternKind::kFilter && node.kind != PatternKind::kMinus) {
      return HasGeoFunction(*condition) ? SearchInJoin(*condition, loose, graph, slot) : false;
    }
  }
}

Status SearchRewriter::UseSpatialIndexes(OwnedPattern* slot) {
  Pattern& node = **slot;
  std::vector<OwnedExpression> conjuncts;
  TakeConjuncts(std::exchange(node.condition, nullptr), &conjuncts);
  for (OwnedExpression& conjunct : conjuncts) {
    OwnedPattern* filtered = &node.children.back();
    bool served = false;
    const bool may_serve = IsPlain(*conjunct) && limits_.fast_paths.column_scans;
    // The condition of an OPTIONAL may read the left side, whose values then become the probes.
    const VarSet outer = node.kind == PatternKind::kLeftJoin && may_serve
                             ? Intersection(VariablesOf(*conjunct), InScope(*node.children[0]))
                             : VarSet();
    if (may_serve && outer.empty()) {
      QR_ASSIGN_OR_RETURN(served, UseSpatialIndex(*conjunct, filtered));
    } else if (may_serve && HasGeoFunction(*conjunct) &&
               IsSubset(outer, Certain(*node.children[0])) &&
               Intersection(InScope(*node.children[0]), InScope(**filtered)).empty() &&
               IsDeterministic(*node.children[0])) {
      OwnedPattern both =
          NewPattern(PatternKind::kJoin, DistinctValues(ClonePattern(*node.children[0]), outer),
                     ClonePattern(**filtered));
      QR_ASSIGN_OR_RETURN(served, UseSpatialIndex(*conjunct, &both));
      if (served) *filtered = std::move(both);
    }
    if (!served) AddConjunct(std::move(conjunct), &node.condition);
  }
  if (node.kind == PatternKind::kFilter && node.condition == nullptr)
    *slot = OwnedPattern(std::move(node.children[0]));
  return OkStatus();
}

// No filter may lie between the operator and the sort, so it goes below the BINDs at most.
Status SearchRewriter::UseRanks(Pattern* slice) {
  Pattern* order = slice->children[0].get();
  if (order->kind == PatternKind::kProject) order = order->children[0].get();
  if (order->kind != PatternKind::kOrderBy || site_ == SearchSite::kShards || view_.is_gathered() ||
      !limits_.fast_paths.column_scans || slice->limit.value_or(0) == 0 ||
      *slice->limit > UINT64_MAX - slice->offset || !IsPlain(*order->order[0].expression))
    return OkStatus();
  OwnedExpression key = CloneExpression(*order->order[0].expression);
  OwnedPattern* input = order->children.data();
  for (; (*input)->kind == PatternKind::kExtend; input = (*input)->children.data()) {
    if (!Inline(**input, &key)) return OkStatus();
  }
  const std::optional<search::Metric> metric = MetricOfFunction(key->function);
  const size_t arity = metric || key->function.ends_with("metricDistance") ? 2 : 3;
  const bool descends = metric && *metric != search::Metric::kEuclidean;
  if ((!metric && !IsDistanceFunction(key->function)) || key->args.size() != arity ||
      order->order[0].descending != descends)
    return OkStatus();
  SearchPattern search{.kind = SearchKind::kRank, .function = key->function};
  search.rows = slice->offset + *slice->limit;
  for (const size_t side : {0, 1}) {
    if (key->args[side]->kind != ExpressionKind::kVariable) continue;
    const Var ranked = key->args[side]->variable;
    search.predicates = PredicatesBinding(ranked, **input);
    if (search.predicates.empty() || !HasIndex(IndexKindOf(search), search.predicates)) continue;
    // Both sides may be stored, as in a search for what is like a stored vector. The operator finds
    // the side that is fixed.
    SearchPattern one = search;
    one.indexed_first = side == 0;
    one.outputs[kFoundLiteral] = ranked;
    one.arguments = {ArgumentOf(*key->args[1 - side], variables_, input)};
    if (arity > 2) one.arguments.push_back(ArgumentOf(*key->args[2], variables_, input));
    QR_ASSIGN_OR_RETURN(*input, NewSearch(std::move(one), std::move(*input)));
  }
  return OkStatus();
}

}  // namespace quadraft::sparql
