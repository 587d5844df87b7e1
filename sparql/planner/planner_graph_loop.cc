// Plans GRAPH ?g as a loop over graphs, and chooses the graphs that the loop opens: those that a
// bind join or a filter names, those that have a quad which the pattern needs, or else all.
#include <algorithm>
#include <utility>

#include "sparql/planner/graph_columns.h"
#include "sparql/planner/planner.h"

namespace quadraft::sparql {
namespace {

// The cost of planning and opening the pattern in one graph, and the rows that it is taken to give.
constexpr double kOpenGraphCost = 8 * kSeekCost;
constexpr double kRowsPerGraph = 10;
// The store is taken to have at least this many graphs: its estimate lacks the graphs that earlier
// operations of an update added.
constexpr double kAssumedGraphsMin = 100;
// The search for graphs may take this share of what opening all of them would cost.
constexpr double kGraphSearchShare = 0.25;

std::shared_ptr<Plan> OnlyGraphColumn(PlanPtr child, Var graph) {
  auto plan = NewPlan(PlanKind::kProject, {std::move(child)});
  plan->vars = plan->certain = {graph};
  plan->order.clear();
  plan->distinct = {plan->rows};
  return plan;
}

// The different values of `graph` in the rows of all `sources`.
PlanPtr DistinctGraphs(std::vector<PlanPtr> sources, Var graph) {
  for (PlanPtr& source : sources) source = OnlyGraphColumn(source, graph);
  auto plan = NewPlan(PlanKind::kDistinct,
                      {sources.size() == 1 ? sources[0] : MakeUnion(std::move(sources))});
  plan->cost += plan->rows;
  return plan;
}

// The terms to which a filter confines `graph`; empty when it does not.
std::vector<const rdf::Term*> GraphsAllowedBy(const PendingFilter& pending, Var graph) {
  if (!Contains(pending.needed, graph)) return {};
  const Expression& condition = *pending.filter.expression;
  if (const auto pinned = PinnedBy(condition); pinned && pinned->var == graph) {
    return {&pinned->constant->term};
  }
  if (auto listed = ListedBy(condition); listed && listed->var == graph) {
    return std::move(listed->constants);
  }
  return {};
}

}  // namespace

std::optional<Var> Planner::LoopVariable(const Pattern& pattern, const sparql::Plan& plan,
                                         const PlanScope& scope) const {
  const Var* const graph = std::get_if<Var>(&pattern.graph);
  if (pattern.kind != PatternKind::kGraph || graph == nullptr || Substituted(*graph, scope))
    return std::nullopt;
  const sparql::Plan& below = plan.kind == PlanKind::kFilter ? *plan.children[0] : plan;
  const bool may_loop =
      below.kind == PlanKind::kGraphLoop || !IsPlainInGraph(*pattern.children[0], *graph);
  return may_loop ? std::optional(*graph) : std::nullopt;
}

StatusOr<PlanPtr> Planner::PlanAnchor(const GraphAnchor& anchor, Var graph,
                                      const PlanScope& scope) {
  PlanScope inner = scope;
  inner.graph = ActiveGraph{ActiveGraph::Kind::kVariable, {}, graph};
  std::vector<PlanPtr> sources;
  for (const AnchorStep& step : anchor) {
    // A position without a variable would not count in the order that a scan claims.
    QuadSlot subject{kNoTerm, FreshVar()}, predicate{kNoTerm, FreshVar()};
    QuadSlot object{kNoTerm, FreshVar()};
    if (step.subject != nullptr) {
      QR_ASSIGN_OR_RETURN(subject, SlotOf(*step.subject, scope));
    }
    if (step.predicate != nullptr) {
      QR_ASSIGN_OR_RETURN(predicate, SlotOf(*step.predicate, scope));
    }
    if (step.object != nullptr) {
      QR_ASSIGN_OR_RETURN(object, SlotOf(*step.object, scope));
    }
    std::vector<JoinItem> items;
    QR_RETURN_IF_ERROR(AddQuad(subject, predicate, object, inner, &items));
    if (bindings_ != nullptr && !Intersection(items[0].vars, bindings_->vars).empty()) {
      items.emplace_back().leaf = bindings_;
      items.back().vars = bindings_->vars;
    }
    Filters none;
    QR_ASSIGN_OR_RETURN(sources.emplace_back(),
                        SearchJoins(context_, &counts_, std::move(items), &none));
  }
  return DistinctGraphs(std::move(sources), graph);
}

StatusOr<PlanPtr> Planner::PlanGraphCandidates(const Pattern& child, Var graph,
                                               const PlanScope& scope, const Filters& filters,
                                               double cost_max) {
  if (bindings_ != nullptr && bindings_->Has(graph)) {
    // Opening only those graphs is the whole join with bindings that have no other variable.
    if (bindings_->vars.size() == 1) return std::exchange(bindings_, nullptr);
    return DistinctGraphs({bindings_}, graph);
  }
  for (const PendingFilter& pending : filters) {
    const std::vector<const rdf::Term*> allowed = GraphsAllowedBy(pending, graph);
    if (!allowed.empty()) return PlanList(graph, allowed);
  }
  KnownVariables known;
  if (bindings_ != nullptr) known.bound = bindings_->vars;
  for (const Var var : InScope(child)) {
    if (Substituted(var, scope)) known.substituted.push_back(var);
  }
  PlanPtr best;
  for (const GraphAnchor& anchor : FindGraphAnchors(child, known)) {
    QR_ASSIGN_OR_RETURN(PlanPtr plan, PlanAnchor(anchor, graph, scope));
    if (plan->cost >= cost_max) continue;
    cost_max = plan->cost;
    best = std::move(plan);
  }
  return best;
}

StatusOr<PlanPtr> Planner::PlanGraphLoop(const Pattern& pattern, Var variable,
                                         const PlanScope& scope, const Filters& filters) {
  double graphs = kAssumedGraphsMin;
  if (dataset_.named_graphs != nullptr) {
    graphs = std::max(1.0, static_cast<double>(dataset_.named_graphs->size()));
  } else {
    QR_ASSIGN_OR_RETURN(const auto stored, counts_.Distinct({store::Permutation::kGspo, {}}));
    graphs = std::max(graphs, static_cast<double>(stored.value_or(0)));
  }
  const Pattern& child = *pattern.children[0];
  QR_ASSIGN_OR_RETURN(const PlanPtr candidates,
                      PlanGraphCandidates(child, variable, scope, filters,
                                          graphs * kOpenGraphCost * kGraphSearchShare));
  auto plan = NewPlan(PlanKind::kGraphLoop, {});
  if (candidates != nullptr) {
    plan->children = {candidates};
    plan->cost = candidates->cost;
    graphs = std::clamp(candidates->rows, 1.0, graphs);
  }
  plan->pattern = &child;
  plan->graph_variable = variable;
  plan->scope = scope;
  plan->vars = Free(InScope(pattern), scope);
  plan->certain = Free(Certain(pattern), scope);
  plan->rows = graphs * kRowsPerGraph;
  plan->cost += graphs * kOpenGraphCost;
  for (const Var var : plan->vars) plan->distinct.push_back(var == variable ? graphs : plan->rows);
  return PlanPtr(plan);
}

}  // namespace quadraft::sparql
