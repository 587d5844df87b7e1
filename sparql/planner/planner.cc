#include "sparql/planner/planner.h"

#include <algorithm>

#include "core/base/check.h"
#include "sparql/algebra/graph_sets.h"
#include "sparql/planner/equated_variables.h"
#include "sparql/planner/graph_columns.h"
#include "sparql/planner/named_graphs.h"
#include "sparql/planner/ordered_plans.h"
#include "sparql/planner/parallel_plans.h"
#include "sparql/planner/prune_columns.h"

namespace quadraft::sparql {

namespace {

// A plan that costs less than this keeps all its columns: to drop them would take longer.
constexpr double kPrunedCostMin = 4000;
// With less memory than this, a query leaves it to one thread.
constexpr size_t kParallelMemoryBytesMin = 32u << 20;

// A dataset has about this many datatypes, and as many languages, whatever its size.
constexpr double kAnnotationsExpected = 16;

// Returns how many different values an expression is expected to have in `rows` rows. A grouping by them is split among the threads only
// if they are far fewer than the rows.
double DistinctValuesOf(const Expression& expression, double rows) {
  const bool is_annotation = expression.kind == ExpressionKind::kFunction &&
                             (expression.function == "DATATYPE" || expression.function == "LANG" || expression.function == "LANGDIR");
  return is_annotation ? std::min(rows, kAnnotationsExpected) : rows;
}

StatusOr<GraphSet> ResolveGraphs(const std::vector<rdf::Term>& graphs, ExecContext* context) {
  auto ids = std::make_shared<std::vector<TermId>>();
  if (std::any_of(graphs.begin(), graphs.end(), IsMergedNamedGraphs)) {
    QR_ASSIGN_OR_RETURN(*ids, ListNamedGraphs(context));
  }
  for (const rdf::Term& graph : graphs) {
    if (IsMergedNamedGraphs(graph)) continue;
    QR_ASSIGN_OR_RETURN(const TermId id, context->IdOf(graph));
    ids->push_back(id);
  }
  std::sort(ids->begin(), ids->end());
  ids->erase(std::unique(ids->begin(), ids->end()), ids->end());
  return GraphSet(ids);
}

bool IsSame(const PlanScope& a, const PlanScope& b) {
  return a.substitution == b.substitution && a.graph.kind == b.graph.kind && a.graph.id == b.graph.id && a.graph.variable == b.graph.variable;
}

// Whether a filter allows a variable certain values only, which may be looked up one by one.
bool ListsValues(const Expression& condition) {
  if (condition.kind != ExpressionKind::kAnd) return ListedBy(condition).has_value();
  return std::any_of(condition.args.begin(), condition.args.end(), [](const auto& arg) { return ListsValues(*arg); });
}

// Whether the pattern is at most one triple pattern and what is done with its solutions: there is no
// order and no algorithm to choose.
bool HasOneWay(const Pattern& pattern) {
  switch (pattern.kind) {
    case PatternKind::kBasic:
      return pattern.triples.empty() || (pattern.triples.size() == 1 && pattern.triples[0].path == nullptr);
    case PatternKind::kLeftJoin: {  // OPTIONAL alone: one seek for the one empty solution.
      const Pattern& left = *pattern.children[0];
      return left.kind == PatternKind::kBasic && left.triples.empty() && HasOneWay(*pattern.children[1]);
    }
    case PatternKind::kGraph:
      return std::holds_alternative<rdf::Term>(pattern.graph) && HasOneWay(*pattern.children[0]);
    case PatternKind::kFilter: return !ListsValues(*pattern.condition) && HasOneWay(*pattern.children[0]);
    case PatternKind::kExtend:
    case PatternKind::kGroup:
    case PatternKind::kOrderBy:
    case PatternKind::kProject:
    case PatternKind::kDistinct:
    case PatternKind::kReduced:
    case PatternKind::kSlice: return HasOneWay(*pattern.children[0]);
    default: return false;
  }
}

// For a pattern that has one way, this returns its triple, or null. *works is set if an operator
// above the triple does more than pass its rows on.
const TriplePattern* OnlyTriple(const Pattern& pattern, bool* works) {
  if (pattern.kind == PatternKind::kBasic) return pattern.triples.empty() ? nullptr : pattern.triples.data();
  *works = *works || (pattern.kind != PatternKind::kProject && pattern.kind != PatternKind::kSlice && pattern.kind != PatternKind::kGraph);
  return OnlyTriple(*pattern.children.back(), works);
}

// A later hint of the same kind replaces an earlier one.
void AddHints(const Pattern& pattern, JoinHint* hint) {
  if (pattern.kind == PatternKind::kJoin) {
    for (const auto& child : pattern.children) AddHints(*child, hint);
  }
  hint->written_order = hint->written_order || pattern.hint.written_order;
  if (pattern.hint.method != JoinMethod::kAny) hint->method = pattern.hint.method;
}

}  // namespace

StatusOr<ResolvedDataset> ResolvedDataset::Resolve(const Dataset& dataset, ExecContext* context) {
  ResolvedDataset resolved;
  resolved.merges_all = dataset.MergesAll();
  if (!dataset.set) return resolved;
  QR_ASSIGN_OR_RETURN(resolved.default_graphs, ResolveGraphs(dataset.default_graphs, context));
  QR_ASSIGN_OR_RETURN(resolved.named_graphs, ResolveGraphs(dataset.named_graphs, context));
  return resolved;
}

std::optional<QuadPattern> Planner::GraphPattern(const ActiveGraph& graph) const {
  QuadPattern quad;
  QuadSlot& slot = quad.slots[3];
  switch (graph.kind) {
    case ActiveGraph::Kind::kNamed: slot.id = graph.id; return quad;
    case ActiveGraph::Kind::kVariable:
      slot.var = graph.variable;
      quad.graphs = dataset_.named_graphs;
      return quad;
    case ActiveGraph::Kind::kDefault:
    case ActiveGraph::Kind::kMerged: break;
  }
  const bool merged = graph.kind == ActiveGraph::Kind::kMerged;
  const GraphSet& graphs = merged ? merged_graphs_ : dataset_.default_graphs;
  if (dataset_.merges_all && !merged) {
    quad.merge_graphs = true;
  } else if (graphs == nullptr) {
    slot.id = store::kDefaultGraphId;
  } else if (graphs->empty()) {
    return std::nullopt;
  } else if (graphs->size() == 1) {
    slot.id = graphs->front();
  } else {
    quad.graphs = graphs;
    quad.merge_graphs = true;
  }
  return quad;
}

std::optional<TermId> Planner::Substituted(Var var, const PlanScope& scope) const {
  if (scope.substitution == nullptr) return std::nullopt;
  const auto found = scope.substitution->find(var.index);
  if (found == scope.substitution->end() || found->second == kNoTerm) return std::nullopt;
  return found->second;
}

VarSet Planner::Free(const VarSet& vars, const PlanScope& scope) const {
  VarSet out;
  for (const Var var : vars) {
    if (!Substituted(var, scope)) out.push_back(var);
  }
  return out;
}

PlanPtr Planner::Restricted(PlanPtr plan, const PlanScope& scope) const {
  std::vector<std::pair<Var, TermId>> restrictions;
  for (const Var var : plan->vars) {
    if (const auto id = Substituted(var, scope)) restrictions.emplace_back(var, *id);
  }
  if (restrictions.empty()) return plan;
  auto restricted = NewPlan(PlanKind::kRestrict, {plan});
  restricted->restrictions = std::move(restrictions);
  restricted->rows = 1 + plan->rows * 0.1;
  return restricted;
}

StatusOr<PlanPtr> Planner::Plan(const Pattern& pattern, const PlanScope& scope, bool compare_cost) {
  known_plans_.clear();
  uncompared_ = compare_cost ? nullptr : &pattern;
  offers_orders_ = count_rows_ = compare_cost || !HasOneWay(pattern);
  if (!count_rows_ && scope.substitution == nullptr) {
    // A look-up counts nothing, unless its plan is shown. Other single patterns may be large.
    const QueryLimits& limits = context_->limits();
    bool works = false;
    const TriplePattern* const triple = OnlyTriple(pattern, &works);
    const bool large = triple != nullptr && std::holds_alternative<Var>(triple->subject) &&
                       (works || std::holds_alternative<Var>(triple->object)) && PlansByColumn(*context_);
    count_rows_ = large || limits.estimate_only || (limits.measure && !context_->view().is_gathered());
    offers_orders_ = large && works;
  }
  return PlanWith(pattern, scope, {});
}

void Planner::ExpectFirstRows(const Pattern& pattern, double rows) {
  if (!context_->limits().fast_paths.early_answers) return;
  switch (pattern.kind) {
    case PatternKind::kBasic:
    case PatternKind::kJoin:
      early_pattern_ = &pattern;
      early_rows_ = rows;
      return;
    case PatternKind::kLeftJoin:
    case PatternKind::kMinus:
    case PatternKind::kFilter:
    case PatternKind::kExtend:
    case PatternKind::kGraph:
    case PatternKind::kProject:
    case PatternKind::kDistinct:
    case PatternKind::kReduced: return ExpectFirstRows(*pattern.children[0], rows);
    default: return;
  }
}

PlanPtr Planner::Finish(PlanPtr plan, const std::vector<Var>& columns, bool stops_early, bool parallel) {
  const QueryLimits& limits = context_->limits();
  const bool eager = limits.fast_paths.eager;
  if (plan->cost < kPrunedCostMin && !eager) return plan;
  if (parallel && limits.helpers != nullptr && context_->view().is_thread_safe() && limits.memory_bytes_max >= kParallelMemoryBytesMin) {
    plan = Parallelize(plan, stops_early, {limits.helpers->threads(), eager, [this] { return FreshVar(); }, context_->view().Parts().size()});
  }
  return limits.fast_paths.pruning ? PruneColumns(plan, MakeSet(columns)) : plan;
}

StatusOr<PlanPtr> Planner::PlanWith(const Pattern& pattern, const PlanScope& scope, Filters filters) {
  std::vector<const Expression*> tests;
  for (const PendingFilter& pending : filters) {
    if (pending.may_join) tests.push_back(pending.filter.expression);
  }
  if (!tests.empty()) std::erase_if(filters, [](const PendingFilter& pending) { return pending.may_join; });
  QR_ASSIGN_OR_RETURN(PlanPtr plan, tests.empty() ? PlanNode(pattern, scope, &filters) : PlanWithSemiJoins(pattern, tests, scope, &filters));
  std::vector<PlannedFilter> rest;
  for (PendingFilter& pending : filters) rest.push_back(std::move(pending.filter));
  return MakeFilter(std::move(plan), std::move(rest));
}

StatusOr<PlanPtr> Planner::PlanAlone(const Pattern& pattern, const PlanScope& scope, const Filters& filters) {
  const auto same_filters = [&filters](const KnownPlan& known) {
    return std::equal(known.filters.begin(), known.filters.end(), filters.begin(), filters.end(), [](const PlannedFilter& a, const PendingFilter& b) {
      return a.expression == b.filter.expression && IsSame(a.scope, b.filter.scope);
    });
  };
  const int depth = alone_ ? bind_depth_ : 0;
  for (const KnownPlan& known : known_plans_[&pattern]) {
    if (known.bind_depth == depth && IsSame(known.scope, scope) && same_filters(known)) return known.plan;
  }
  const bool outer_alone = std::exchange(alone_, true);
  const int outer_depth = std::exchange(bind_depth_, depth);
  StatusOr<PlanPtr> planned = PlanWith(pattern, scope, filters);
  alone_ = outer_alone;
  bind_depth_ = outer_depth;
  QR_ASSIGN_OR_RETURN(const PlanPtr plan, std::move(planned));
  KnownPlan known{scope, depth, {}, plan};
  for (const PendingFilter& pending : filters) known.filters.push_back(pending.filter);
  known_plans_[&pattern].push_back(std::move(known));
  return plan;
}

Planner::Filters Planner::TakeThoseInside(const Pattern& pattern, const PlanScope& scope, Filters* filters) const {
  if (filters->empty()) return {};
  const VarSet certain = Free(CertainColumns(pattern, scope), scope);
  Filters inside, outside;
  for (PendingFilter& pending : *filters) {
    const bool fits = pending.movable && IsSubset(pending.needed, certain);
    (fits ? inside : outside).push_back(std::move(pending));
  }
  *filters = std::move(outside);
  return inside;
}

StatusOr<PlanPtr> Planner::PlanPushing(const Pattern& pattern, const PlanScope& scope, Filters* filters) {
  return PlanWith(pattern, scope, TakeThoseInside(pattern, scope, filters));
}

StatusOr<PlanPtr> Planner::PlanNode(const Pattern& pattern, const PlanScope& scope, Filters* filters) {
  QR_RETURN_IF_ERROR(context_->CheckInterrupted());
  QR_ASSIGN_OR_RETURN(PlanPtr plan, PlanByKind(pattern, scope, filters));
  if (bindings_ == nullptr) return plan;
  return PlanPtr(MakeHashJoin(std::move(plan), std::exchange(bindings_, nullptr), false, {}));
}

StatusOr<PlanPtr> Planner::PlanBound(const Pattern& pattern, const PlanScope& scope, Filters filters, const PlanPtr& bindings, int depth) {
  bindings_ = bindings;
  bind_depth_ += depth;
  StatusOr<PlanPtr> plan = PlanWith(pattern, scope, std::move(filters));
  bind_depth_ -= depth;
  return plan;
}

bool Planner::MayBind(const Pattern& pattern) const {
  return bind_depth_ < kBindDepthMax && pattern.kind != PatternKind::kValues && pattern.kind != PatternKind::kSlice;
}

StatusOr<PlanPtr> Planner::PlanByKind(const Pattern& pattern, const PlanScope& scope, Filters* filters) {
  switch (pattern.kind) {
    case PatternKind::kBasic:
    case PatternKind::kJoin: return PlanJoin(pattern, scope, filters);
    case PatternKind::kLeftJoin: return PlanLeftJoin(pattern, scope, filters);
    case PatternKind::kUnion: return PlanUnion(pattern, scope, filters);
    case PatternKind::kMinus: return PlanMinus(pattern, scope, filters);
    case PatternKind::kFilter: return PlanFilter(pattern, scope, filters);
    case PatternKind::kExtend: return PlanExtend(pattern, scope, filters);
    case PatternKind::kGraph: return PlanGraph(pattern, scope, filters);
    case PatternKind::kValues: return PlanValues(pattern, scope);
    case PatternKind::kGroup: return PlanGroup(pattern, scope);
    case PatternKind::kOrderBy: return PlanOrderBy(pattern, scope, std::nullopt);
    case PatternKind::kProject: return PlanProject(pattern, scope, std::nullopt);
    case PatternKind::kDistinct:
    case PatternKind::kReduced: return PlanDistinct(pattern, scope);
    case PatternKind::kSlice: return PlanSlice(pattern, scope);
    case PatternKind::kSearch: return PlanSearch(pattern, scope, filters);
    case PatternKind::kService: return Unimplemented("SERVICE (federated query)");
    case PatternKind::kProcedure: return Internal("a procedure must run before its query is planned");
  }
  return Internal("unknown pattern kind");
}

Status Planner::Flatten(const Pattern& pattern, const PlanScope& scope, Filters* filters,
                        std::vector<JoinItem>* items) {
  if (pattern.kind == PatternKind::kJoin) {
    for (const auto& child : pattern.children) QR_RETURN_IF_ERROR(Flatten(*child, scope, filters, items));
    return OkStatus();
  }
  if (pattern.kind == PatternKind::kBasic) {
    for (const TriplePattern& triple : pattern.triples) QR_RETURN_IF_ERROR(AddTriple(triple, scope, items));
    return OkStatus();
  }
  JoinItem item;
  Filters inside = TakeThoseInside(pattern, scope, filters);
  QR_ASSIGN_OR_RETURN(item.leaf, PlanAlone(pattern, scope, inside));
  item.vars = MakeSet(item.leaf->vars);
  item.loop_variable = LoopVariable(pattern, *item.leaf, scope);
  if (MayBind(pattern)) {
    item.bound_leaf = [this, &pattern, &scope, inside = std::move(inside)](const PlanPtr& bindings) {
      return PlanBound(pattern, scope, inside, bindings, /*depth=*/1);
    };
  }
  items->push_back(std::move(item));
  return OkStatus();
}

StatusOr<PlanPtr> Planner::PlanJoin(const Pattern& pattern, const PlanScope& scope, Filters* filters) {
  JoinOptions options{.count_rows = count_rows_, .offers_orders = offers_orders_};
  AddHints(pattern, &options.hint);
  if (&pattern == early_pattern_) options.wanted_rows = early_rows_;
  std::vector<JoinItem> items;
  if (bindings_ != nullptr) {
    JoinItem bound;
    bound.leaf = std::exchange(bindings_, nullptr);
    bound.vars = MakeSet(bound.leaf->vars);
    items.push_back(std::move(bound));
  }
  QR_RETURN_IF_ERROR(Flatten(pattern, scope, filters, &items));
  QR_ASSIGN_OR_RETURN(std::vector<PinnedVar> pinned, Pin(filters, &items));
  QR_RETURN_IF_ERROR(AddLists(filters, &items));
  if (!filters->empty() && items.size() > 1 && scope.substitution == nullptr && PlansOrders(*context_)) {
    QR_RETURN_IF_ERROR(MergeEquatedVariables(context_->view(), filters, &items, &pinned));
  }
  if (std::any_of(items.begin(), items.end(), [](const JoinItem& item) { return item.path != nullptr; })) {
    QR_RETURN_IF_ERROR(PreparePaths(scope, *filters, &items));
  }
  QR_ASSIGN_OR_RETURN(PlanPtr plan, SearchJoins(context_, &counts_, std::move(items), filters, options));
  if (pinned.empty()) return plan;
  auto extended = NewPlan(PlanKind::kExtend, {plan});
  extended->scope = scope;
  for (const PinnedVar& one : pinned) {
    extended->extensions.emplace_back(one.var, one.constant);
    extended->vars.push_back(one.var);
    extended->certain.push_back(one.var);
    extended->distinct.push_back(one.constant->kind == ExpressionKind::kVariable ? DistinctOf(*extended, one.constant->variable) : 1);
  }
  return PlanPtr(extended);
}

StatusOr<PlanPtr> Planner::PlanLeftJoin(const Pattern& pattern, const PlanScope& scope, Filters* filters) {
  const Pattern& left_pattern = *pattern.children[0];
  const Pattern& right_pattern = *pattern.children[1];
  QR_ASSIGN_OR_RETURN(PlanPtr left, PlanPushing(left_pattern, scope, filters));
  // A condition on the right side alone is a filter of the right side.
  Filters right_filters;
  std::vector<PlannedFilter> conditions;
  if (pattern.condition != nullptr) {
    const VarSet visible = Free(WithGraphColumn(InScope(pattern), scope), scope);
    const VarSet right_certain = Free(CertainColumns(right_pattern, scope), scope);
    const VarSet left_vars = Free(WithGraphColumn(InScope(left_pattern), scope), scope);
    std::vector<const Expression*> conjuncts;
    SplitConjuncts(*pattern.condition, &conjuncts);
    for (const Expression* conjunct : conjuncts) {
      const PlannedFilter filter{conjunct, scope};
      PendingFilter pending{filter, Intersection(ColumnsReadBy(*conjunct, scope), visible), IsDeterministic(*conjunct)};
      // What the left side never binds is the same above the right one alone, bound or not.
      if (pending.movable && (IsSubset(pending.needed, right_certain) || (!pending.needed.empty() && Intersection(pending.needed, left_vars).empty()))) {
        pending.may_join = HasExists(*conjunct);
        right_filters.push_back(std::move(pending));
      } else {
        conditions.push_back(pending.filter);
      }
    }
  }
  const bool single_triple = right_pattern.kind == PatternKind::kBasic && right_pattern.triples.size() == 1 &&
                             right_pattern.triples[0].path == nullptr && right_pattern.triples[0].terms.empty();
  PlanPtr plain;
  if (single_triple && conditions.empty() && right_filters.empty()) {
    std::vector<JoinItem> items;
    QR_RETURN_IF_ERROR(AddTriple(right_pattern.triples[0], scope, &items));
    if (items.size() == 1 && items[0].leaf == nullptr) {
      const QuadPattern quad = items[0].quad;
      Filters none;
      QR_ASSIGN_OR_RETURN(PlanPtr alone, SearchJoins(context_, &counts_, std::move(items), &none, count_rows_));
      PlanPtr by_index = MakeIndexJoin(left, quad, *alone, true);
      PlanPtr by_hash = MakeHashJoin(left, alone, true, {});
      const PlanPtr by_merge = count_rows_ && PlansOrders(*context_) ? MakeLeftMergeJoin(left, alone) : nullptr;
      if (by_merge != nullptr && by_merge->cost < std::min(by_index->cost, by_hash->cost)) return by_merge;
      plain = by_index->cost < by_hash->cost ? by_index : by_hash;
      // With several shared variables, as inside GRAPH ?g, only a bind join can merge. Planning one pays above this cost.
      constexpr double kBindJoinPlanningCost = 20'000;
      if (by_merge != nullptr || !alone->columnar || plain->cost - left->cost < kBindJoinPlanningCost) return plain;
    }
  }
  QR_ASSIGN_OR_RETURN(const auto join, JoinOptional(left, right_pattern, scope, std::move(right_filters), std::move(conditions), /*tests_only=*/false));
  if (plain != nullptr && plain->cost <= join->cost) return plain;
  const PlanPtr& right = join->children[1];
  // Below !BOUND of what every partner binds, rows with a partner need not be made.
  const size_t before = filters->size();
  std::erase_if(*filters, [&](const PendingFilter& pending) {
    const auto unbound = UnboundVar(*pending.filter.expression);
    return unbound && right->IsCertain(*unbound) && !left->Has(*unbound);
  });
  if (filters->size() < before) {
    join->anti = true;
    join->rows = std::max(1.0, left->rows * 0.5);
    join->signature.Derive(1);
    CorrectRows(join.get());
  }
  return PlanPtr(join);
}

StatusOr<PlanPtr> Planner::PlanUnion(const Pattern& pattern, const PlanScope& scope, Filters* filters) {
  const Filters inside = TakeThoseInside(pattern, scope, filters);
  const PlanPtr bindings = std::exchange(bindings_, nullptr);
  std::vector<PlanPtr> children;
  for (const auto& child : pattern.children) {
    bindings_ = bindings;
    QR_ASSIGN_OR_RETURN(PlanPtr plan, PlanWith(*child, scope, inside));
    children.push_back(std::move(plan));
  }
  return MakeUnion(std::move(children));
}

StatusOr<PlanPtr> Planner::PlanFilter(const Pattern& pattern, const PlanScope& scope, Filters* filters) {
  std::vector<const Expression*> conjuncts;
  SplitConjuncts(*pattern.condition, &conjuncts);
  for (size_t i = 0, written = PlansOrders(*context_) ? conjuncts.size() : 0; i < written; ++i) {
    if (conjuncts[i]->kind != ExpressionKind::kOr) continue;
    const auto [implied, is_new] = implied_.try_emplace(conjuncts[i]);
    if (is_new) implied->second = ImpliedConditions(*conjuncts[i]);
    for (const auto& condition : implied->second) conjuncts.push_back(condition.get());
  }
  if (HasExists(*pattern.condition)) return PlanWithSemiJoins(*pattern.children[0], std::move(conjuncts), scope, filters);
  return PlanFiltered(*pattern.children[0], conjuncts, scope, nullptr, filters);
}

StatusOr<PlanPtr> Planner::PlanFiltered(const Pattern& child, const std::vector<const Expression*>& conjuncts, const PlanScope& scope,
                                        const PlanPtr& keys, Filters* filters) {
  const VarSet visible = Free(WithGraphColumn(InScope(child), scope), scope);
  Filters own;
  for (const Expression* conjunct : conjuncts) {
    const PlannedFilter filter{conjunct, scope};
    own.push_back({filter, Intersection(ColumnsReadBy(*conjunct, scope), visible), IsDeterministic(*conjunct)});
  }
  // Filters from further out sink with ours; what is not taken below stays where it came from.
  const size_t own_count = own.size();
  own.insert(own.end(), filters->begin(), filters->end());
  if (keys != nullptr) bindings_ = keys;
  QR_ASSIGN_OR_RETURN(PlanPtr plan, PlanNode(child, scope, &own));
  std::vector<PlannedFilter> here;
  Filters outer;
  for (PendingFilter& pending : own) {
    const bool is_own = std::any_of(conjuncts.begin(), conjuncts.end(), [&](const Expression* conjunct) {
      return conjunct == pending.filter.expression;
    });
    if (is_own) {
      here.push_back(std::move(pending.filter));
    } else {
      outer.push_back(std::move(pending));
    }
  }
  QR_CHECK(here.size() <= own_count) << "a filter was doubled";
  *filters = std::move(outer);
  return MakeFilter(std::move(plan), std::move(here));
}

StatusOr<PlanPtr> Planner::PlanExtend(const Pattern& pattern, const PlanScope& scope, Filters* filters) {
  // Filters on the new variable wait above: those on others may go below.
  QR_ASSIGN_OR_RETURN(PlanPtr child, PlanPushing(*pattern.children[0], scope, filters));
  auto plan = std::make_shared<sparql::Plan>();
  if (child->kind == PlanKind::kExtend && pattern.children[0]->kind == PatternKind::kExtend) {
    *plan = *child;  // One operator for a run of BINDs: BNODE(x) is the same node for all of them.
  } else {
    plan = NewPlan(PlanKind::kExtend, {child});
    plan->scope = scope;
  }
  plan->alternatives.clear();
  plan->extensions.emplace_back(pattern.variable, pattern.condition.get());
  plan->vars.push_back(pattern.variable);
  plan->distinct.push_back(DistinctValuesOf(*pattern.condition, child->rows));
  plan->cost += child->rows;
  return Restricted(std::move(plan), scope);
}

}  // namespace quadraft::sparql
