// Plans searches. Their estimates do not come from the companions, which reflect hidden quads.
#include <algorithm>
#include <utility>

#include "sparql/planner/planned_search.h"
#include "sparql/planner/planner.h"

namespace quadraft::sparql {
namespace {

// One search is taken to cost this much and to find so many rows, so that it mostly runs first.
constexpr double kSearchCost = 2000, kSearchRows = 100, kFoundRowCost = 20;

StatusOr<SearchedGraphs<TermId>> GraphsOfPart(const SearchedGraphs<rdf::Term>& graphs,
                                              ExecContext* context) {
  SearchedGraphs<TermId> ids{std::nullopt, graphs.named_only, graphs.merged, graphs.each};
  if (!graphs.listed) return ids;
  ids.listed.emplace();
  for (const rdf::Term& graph : *graphs.listed) {
    QR_ASSIGN_OR_RETURN(ids.listed->emplace_back(), context->IdOf(graph));
  }
  std::ranges::sort(*ids.listed);
  return ids;
}

SearchedGraphs<TermId> GraphsOfDataset(const ResolvedDataset& dataset) {
  if (dataset.default_graphs == nullptr) return {};
  std::vector<TermId> all;
  std::ranges::set_union(*dataset.default_graphs, *dataset.named_graphs, std::back_inserter(all));
  return {.listed = std::move(all)};
}

SearchedGraphs<TermId> ActiveGraphsOf(const ActiveGraph& graph, const ResolvedDataset& dataset) {
  if (graph.kind == ActiveGraph::Kind::kNamed) return {.listed = std::vector{graph.id}};
  if (graph.kind != ActiveGraph::Kind::kDefault) {
    const bool each = graph.kind == ActiveGraph::Kind::kVariable;
    if (dataset.named_graphs == nullptr) return {std::nullopt, true, !each, each};
    return {*dataset.named_graphs, false, !each, each};
  }
  if (dataset.merges_all) return {.merged = true};
  if (dataset.default_graphs == nullptr) return {.listed = std::vector{store::kDefaultGraphId}};
  return {.listed = *dataset.default_graphs, .merged = dataset.default_graphs->size() > 1};
}

// Returns the limit among constant arguments, or else the guess.
double ExpectedMatches(const PlannedSearch& search) {
  if (search.pattern->kind == SearchKind::kSpatial) return kSearchRows;
  for (const QuadSlot& argument : search.arguments) {
    if (store::TagOf(argument.id) != store::IdTag::kInteger) continue;
    const int64_t limit = static_cast<int64_t>(store::IdValueOf(argument.id)) - store::kInlineBias;
    if (limit > 0) return std::min(kSearchRows, static_cast<double>(limit));
  }
  return kSearchRows;
}

void AddFoundColumns(const PlannedSearch& search, Plan* plan) {
  const double probes = plan->rows;
  plan->rows = probes * ExpectedMatches(search);
  plan->cost += probes * kSearchCost + plan->rows * kFoundRowCost;
  plan->order.clear();
  plan->by_value = false;
  const auto add = [plan](std::optional<Var> variable) {
    if (!variable) return;
    if (!plan->IsCertain(*variable)) plan->certain.push_back(*variable);
    if (plan->Has(*variable)) return;
    plan->vars.push_back(*variable);
    plan->distinct.push_back(plan->rows);
    plan->signature.Derive(variable->index);
  };
  for (const QuadSlot& output : search.outputs) add(output.var);
  add(search.graph_column);
}

}  // namespace

StatusOr<PlanPtr> Planner::PlanSearch(const Pattern& pattern, const PlanScope& scope,
                                      Filters* filters) {
  const Pattern& input = *pattern.children[0];
  const SearchPattern& written = *pattern.search;
  // A limit keeps the best rows before any join, so bindings may restrict only the child.
  PlanPtr held;
  if (bindings_ != nullptr && !IsSubset(MakeSet(bindings_->vars), Certain(input)))
    held = std::exchange(bindings_, nullptr);
  QR_ASSIGN_OR_RETURN(PlanPtr child, PlanPushing(input, scope, filters));
  bindings_ = std::move(held);

  auto search = std::make_shared<PlannedSearch>();
  search->pattern = pattern.search;
  for (const VarOrTerm& argument : written.arguments) {
    QR_ASSIGN_OR_RETURN(search->arguments.emplace_back(), SlotOf(argument, scope));
  }
  for (size_t i = 0; i < kSearchOutputs; ++i) {
    if (!written.outputs[i]) continue;
    QR_ASSIGN_OR_RETURN(search->outputs[i], SlotOf(*written.outputs[i], scope));
  }
  if (written.part) {
    QR_ASSIGN_OR_RETURN(search->active, GraphsOfPart(written.part->graphs, context_));
    search->dataset = search->active;
  } else {
    search->active = ActiveGraphsOf(scope.graph, dataset_);
    search->dataset = GraphsOfDataset(dataset_);
    if (written.outputs[kFoundGraph]) search->active.merged = false;
    if (search->active.each) search->graph_column = scope.graph.variable;
  }
  const auto plan = NewPlan(PlanKind::kSearch, {std::move(child)});
  if (written.kind == SearchKind::kRank) {
    plan->cost += plan->rows;
    plan->rows = std::min(plan->rows, static_cast<double>(written.rows));
  } else {
    AddFoundColumns(*search, plan.get());
    CorrectRows(plan.get(), kFoundRowCost);
  }
  plan->search = std::move(search);
  return PlanPtr(plan);
}

std::string SearchDetails(const PlannedSearch& search,
                          const std::function<std::string(const QuadSlot&)>& slot_name) {
  const SearchPattern& pattern = *search.pattern;
  std::string text;
  if (!pattern.function.empty()) StrAppend(&text, " <", pattern.function, ">");
  for (const rdf::Term& predicate : pattern.predicates)
    StrAppend(&text, " <", predicate.value, ">");
  text += " (";
  for (const QuadSlot& argument : search.arguments) StrAppend(&text, " ", slot_name(argument));
  text += " )";
  if (pattern.indexes.indexes.empty()) text += " without an index";
  for (const search::IndexDefinition& index : pattern.indexes.indexes)
    StrAppend(&text, " index ", index.name);
  return text;
}

}  // namespace quadraft::sparql
