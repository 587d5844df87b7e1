// The planner's leaves: triple patterns, property paths, VALUES and GRAPH.
#include <algorithm>

#include "sparql/algebra/graph_sets.h"
#include "sparql/algebra/search_pattern.h"
#include "sparql/exec/solution_table.h"
#include "sparql/planner/graph_columns.h"
#include "sparql/planner/named_graphs.h"
#include "sparql/planner/planner.h"

namespace quadraft::sparql {

namespace {

// Those of alternatives inside alternatives as well.
std::vector<const Path*> AlternativesOf(const Path& path) {
  if (path.kind != PathKind::kAlternative) return {&path};
  std::vector<const Path*> all;
  for (const auto& arg : path.args) {
    const std::vector<const Path*> some = AlternativesOf(*arg);
    all.insert(all.end(), some.begin(), some.end());
  }
  return all;
}

// Returns `?g = <iri>` as a list of one if ?g is the graph of an item. Pin leaves such a filter,
// because a constant graph would not be checked against FROM NAMED.
std::optional<ListedVar> ListedGraph(const Expression& condition, const std::vector<JoinItem>& items) {
  const auto pinned = PinnedBy(condition);
  const auto has_graph = [&pinned](const JoinItem& item) { return item.quad.slots[3].var == pinned->var; };
  if (!pinned || std::none_of(items.begin(), items.end(), has_graph)) return std::nullopt;
  return ListedVar{pinned->var, {&pinned->constant->term}};
}

}  // namespace

StatusOr<QuadSlot> Planner::SlotOf(const VarOrTerm& part, const PlanScope& scope) {
  QuadSlot slot;
  if (const rdf::Term* term = std::get_if<rdf::Term>(&part)) {
    QR_ASSIGN_OR_RETURN(slot.id, context_->IdOf(*term));
    return slot;
  }
  const Var var = std::get<Var>(part);
  if (const auto id = Substituted(var, scope)) {
    slot.id = *id;
  } else {
    slot.var = var;
  }
  return slot;
}

Status Planner::AddTriple(const TriplePattern& triple, const PlanScope& scope, std::vector<JoinItem>* items) {
  QR_RETURN_IF_ERROR(AddTripleTerms(triple, scope, items));
  QR_ASSIGN_OR_RETURN(const QuadSlot subject, SlotOf(triple.subject, scope));
  QR_ASSIGN_OR_RETURN(const QuadSlot object, SlotOf(triple.object, scope));
  if (triple.path != nullptr) return AddPath(subject, *triple.path, object, scope, items);
  QR_ASSIGN_OR_RETURN(const QuadSlot predicate, SlotOf(triple.predicate, scope));
  return AddQuad(subject, predicate, object, scope, items);
}

Status Planner::AddTripleTerms(const TriplePattern& triple, const PlanScope& scope, std::vector<JoinItem>* items) {
  for (const TripleTermPattern& term : triple.terms) {
    JoinItem item;
    TripleTermSlots slots{term.term, {}, triple.subject == VarOrTerm(term.term) || triple.object == VarOrTerm(term.term)};
    const VarOrTerm* const parts[] = {&term.subject, &term.predicate, &term.object};
    item.vars.push_back(term.term);
    for (size_t i = 0; i < slots.parts.size(); ++i) {
      QR_ASSIGN_OR_RETURN(slots.parts[i], SlotOf(*parts[i], scope));
      if (slots.parts[i].var) item.vars.push_back(*slots.parts[i].var);
    }
    item.vars = MakeSet(std::move(item.vars));
    item.triple_term = std::move(slots);
    items->push_back(std::move(item));
  }
  return OkStatus();
}

Status Planner::AddQuad(const QuadSlot& subject, const QuadSlot& predicate, const QuadSlot& object,
                        const PlanScope& scope, std::vector<JoinItem>* items) {
  JoinItem item;
  const auto graphs = GraphPattern(scope.graph);
  QuadPattern quad = graphs.value_or(QuadPattern{});
  quad.slots[0] = subject;
  quad.slots[1] = predicate;
  quad.slots[2] = object;
  item.vars = QuadVars(quad);
  // Terms that only this query knows are in no quad.
  const bool unknown = std::any_of(quad.slots.begin(), quad.slots.end(), [](const QuadSlot& slot) {
    return slot.id != kNoTerm && store::TagOf(slot.id) == store::IdTag::kLocal;
  });
  if (!graphs || unknown) {
    item.leaf = EmptyPlan(item.vars);
  } else {
    item.quad = std::move(quad);
  }
  items->push_back(std::move(item));
  return OkStatus();
}

StatusOr<std::vector<PinnedVar>> Planner::Pin(Filters* filters, std::vector<JoinItem>* items) {
  std::vector<PinnedVar> taken;
  for (size_t i = 0; i < filters->size(); ++i) {
    const auto pinned = PinnedBy(*(*filters)[i].filter.expression);
    if (!pinned) continue;
    std::vector<JoinItem*> users;
    for (JoinItem& item : *items) {
      if (Contains(item.vars, pinned->var)) users.push_back(&item);
    }
    const bool plain = std::all_of(users.begin(), users.end(), [&](const JoinItem* item) {
      return item->leaf == nullptr && item->path == nullptr && !item->triple_term && item->quad.slots[3].var != pinned->var;
    });
    if (users.empty() || !plain) continue;
    QR_ASSIGN_OR_RETURN(const TermId id, context_->IdOf(pinned->constant->term));
    for (JoinItem* item : users) {
      for (QuadSlot& slot : item->quad.slots) {
        if (slot.var == pinned->var) slot = QuadSlot{id, std::nullopt};
      }
      item->vars = QuadVars(item->quad);
      if (store::TagOf(id) == store::IdTag::kLocal) item->leaf = EmptyPlan(item->vars);
    }
    taken.push_back(*pinned);
    filters->erase(filters->begin() + static_cast<ptrdiff_t>(i--));
  }
  return taken;
}

StatusOr<PlanPtr> Planner::PlanList(Var var, const std::vector<const rdf::Term*>& constants) {
  std::vector<TermId> ids;
  for (const rdf::Term* constant : constants) {
    QR_ASSIGN_OR_RETURN(const TermId id, context_->IdOf(*constant));
    ids.push_back(id);
  }
  std::sort(ids.begin(), ids.end());
  ids.erase(std::unique(ids.begin(), ids.end()), ids.end());
  auto values = NewPlan(PlanKind::kValues, {});
  values->vars = values->certain = values->order = {var};
  for (const TermId id : ids) values->value_rows.push_back({id});
  values->rows = values->cost = static_cast<double>(ids.size());
  values->distinct = {values->rows};
  values->signature = TableSignature(*values);
  return PlanPtr(values);
}

StatusOr<PlanPtr> Planner::PlanValues(const Pattern& pattern, const PlanScope& scope) {
  auto plan = NewPlan(PlanKind::kValues, {});
  plan->vars = pattern.value_variables;
  for (const Var var : Certain(pattern)) plan->certain.push_back(var);
  for (const auto& row : pattern.value_rows) {
    std::vector<TermId> ids;
    for (const auto& cell : row) {
      TermId id = kNoTerm;
      if (cell.has_value()) {
        QR_ASSIGN_OR_RETURN(id, context_->IdOf(*cell));
        QR_RETURN_IF_ERROR(context_->AdoptBlanks(*cell));  // Only answers of SERVICE have any.
      }
      ids.push_back(id);
    }
    plan->value_rows.push_back(std::move(ids));
  }
  plan->rows = plan->cost = static_cast<double>(pattern.value_rows.size());
  plan->distinct.assign(plan->vars.size(), plan->rows);
  plan->table = pattern.table.get();
  if (plan->table != nullptr) {
    plan->rows = plan->cost = plan->table->ExpectedRows();
    for (size_t i = 0; i < plan->vars.size(); ++i) plan->distinct[i] = plan->table->DistinctValues(i);
  }
  plan->signature = TableSignature(*plan);
  return Restricted(std::move(plan), scope);
}

Status Planner::AddLists(Filters* filters, std::vector<JoinItem>* items) {
  for (size_t i = 0; i < filters->size(); ++i) {
    auto listed = ListedBy(*(*filters)[i].filter.expression);
    if (!listed) listed = ListedGraph(*(*filters)[i].filter.expression, *items);
    if (!listed) continue;
    const bool bound = std::any_of(items->begin(), items->end(), [&](const JoinItem& item) {
      return item.leaf != nullptr ? item.leaf->IsCertain(listed->var) : Contains(item.vars, listed->var);
    });
    if (!bound) continue;
    JoinItem item;
    QR_ASSIGN_OR_RETURN(item.leaf, PlanList(listed->var, listed->constants));
    item.vars = {listed->var};
    items->push_back(std::move(item));
    filters->erase(filters->begin() + static_cast<ptrdiff_t>(i--));
  }
  return OkStatus();
}

// Section 18.2.2.4: everything but the closures is plain algebra.
Status Planner::AddPath(const QuadSlot& subject, const Path& path, const QuadSlot& object, const PlanScope& scope,
                        std::vector<JoinItem>* items) {
  switch (path.kind) {
    case PathKind::kLink: {
      QR_ASSIGN_OR_RETURN(const QuadSlot predicate, SlotOf(path.iri, scope));
      return AddQuad(subject, predicate, object, scope, items);
    }
    case PathKind::kInverse: return AddPath(object, *path.args[0], subject, scope, items);
    case PathKind::kSequence: {
      QuadSlot from = subject;
      for (size_t i = 0; i < path.args.size(); ++i) {
        QuadSlot to = object;
        if (i + 1 < path.args.size()) to = QuadSlot{kNoTerm, FreshVar()};
        QR_RETURN_IF_ERROR(AddPath(from, *path.args[i], to, scope, items));
        from = to;
      }
      return OkStatus();
    }
    case PathKind::kAlternative: {
      std::vector<std::vector<JoinItem>> branches;
      for (const Path* arg : AlternativesOf(path)) {
        branches.emplace_back();
        QR_RETURN_IF_ERROR(AddPath(subject, *arg, object, scope, &branches.back()));
        QR_RETURN_IF_ERROR(PreparePaths(scope, {}, &branches.back()));
      }
      QR_ASSIGN_OR_RETURN(JoinItem item, UnionItem(std::move(branches)));
      items->push_back(std::move(item));
      return OkStatus();
    }
    case PathKind::kNegatedSet: return AddNegatedSet(subject, path, object, scope, items);
    case PathKind::kZeroOrMore:
    case PathKind::kOneOrMore:
    case PathKind::kZeroOrOne: break;
  }
  JoinItem item;
  item.quad = GraphPattern(scope.graph).value_or(QuadPattern{});
  if (!GraphPattern(scope.graph)) item.quad.graphs = std::make_shared<std::vector<TermId>>();
  item.quad.slots[0] = subject;
  item.quad.slots[2] = object;
  item.path = &path;
  for (const QuadSlot& slot : {subject, object}) {
    if (slot.var) item.vars.push_back(*slot.var);
  }
  item.vars = MakeSet(std::move(item.vars));
  items->push_back(std::move(item));
  return OkStatus();
}

Status Planner::AddNegatedSet(const QuadSlot& subject, const Path& path, const QuadSlot& object,
                              const PlanScope& scope, std::vector<JoinItem>* items) {
  std::vector<std::vector<JoinItem>> branches;
  const auto add = [&](const QuadSlot& from, const std::vector<rdf::Term>& names, const QuadSlot& to) -> Status {
    auto excluded = std::make_shared<std::vector<TermId>>();
    for (const rdf::Term& name : names) {
      QR_ASSIGN_OR_RETURN(const TermId id, context_->IdOf(name));
      excluded->push_back(id);
    }
    std::sort(excluded->begin(), excluded->end());
    branches.emplace_back();
    QR_RETURN_IF_ERROR(AddQuad(from, QuadSlot{kNoTerm, FreshVar()}, to, scope, &branches.back()));
    branches.back()[0].quad.excluded_predicates = std::move(excluded);
    return OkStatus();
  };
  if (!path.negated.empty() || path.negated_inverse.empty()) QR_RETURN_IF_ERROR(add(subject, path.negated, object));
  if (!path.negated_inverse.empty()) QR_RETURN_IF_ERROR(add(object, path.negated_inverse, subject));
  if (branches.size() == 1) {
    items->push_back(std::move(branches[0][0]));
    return OkStatus();
  }
  QR_ASSIGN_OR_RETURN(JoinItem item, UnionItem(std::move(branches)));
  items->push_back(std::move(item));
  return OkStatus();
}

StatusOr<JoinItem> Planner::UnionItem(std::vector<std::vector<JoinItem>> branches) {
  // Of one inside the other only the outer one is planned for bindings: else each nesting would double the work.
  for (std::vector<JoinItem>& branch : branches) {
    for (JoinItem& item : branch) item.bound_leaf = nullptr;
  }
  const auto plan = [context = context_, counts = &counts_, branches = std::move(branches)](const PlanPtr& bindings) -> StatusOr<PlanPtr> {
    std::vector<PlanPtr> plans;
    for (std::vector<JoinItem> branch : branches) {
      if (bindings != nullptr) {
        branch.emplace_back().leaf = bindings;
        branch.back().vars = bindings->vars;
      }
      std::vector<PendingFilter> none;
      QR_ASSIGN_OR_RETURN(PlanPtr joined, SearchJoins(context, counts, std::move(branch), &none));
      plans.push_back(std::move(joined));
    }
    return MakeUnion(std::move(plans));
  };
  JoinItem item;
  QR_ASSIGN_OR_RETURN(item.leaf, plan(nullptr));
  item.vars = MakeSet(item.leaf->vars);
  item.bound_leaf = plan;
  return item;
}

StatusOr<PlanPtr> Planner::PlanNamedGraph(const Pattern& child, TermId graph, const PlanScope& scope, Filters* filters) {
  PlanScope inner = scope;
  inner.graph = ActiveGraph{ActiveGraph::Kind::kNamed, graph, {}};
  bool exists = BindsGraph(child);  // Then it has no solutions where there is no such graph: nothing to ask for.
  if (dataset_.named_graphs != nullptr) {
    exists = std::binary_search(dataset_.named_graphs->begin(), dataset_.named_graphs->end(), graph);
  } else if (!exists) {
    QR_ASSIGN_OR_RETURN(exists, NamedGraphs(context_, nullptr).Has(graph));
  }
  if (!exists) return EmptyPlan(Free(InScope(child), scope));
  return PlanPushing(child, inner, filters);
}

StatusOr<PlanPtr> Planner::PlanGraph(const Pattern& pattern, const PlanScope& scope, Filters* filters) {
  const rdf::Term* const name = std::get_if<rdf::Term>(&pattern.graph);
  if (name != nullptr && name->value == kQueryDefaultGraphName) return PlanWith(*pattern.children[0], {{}, scope.substitution}, {});
  // Only sparql/dialect puts these two into GRAPH. Both always exist, even when they are empty.
  if (name != nullptr && (name->is_default_graph() || IsMergedNamedGraphs(*name))) {
    PlanScope inner = scope;
    inner.graph = ActiveGraph{name->is_default_graph() ? ActiveGraph::Kind::kNamed : ActiveGraph::Kind::kMerged, store::kDefaultGraphId, {}};
    if (merged_graphs_ == nullptr) merged_graphs_ = dataset_.named_graphs;
    if (merged_graphs_ == nullptr && !name->is_default_graph()) {
      QR_ASSIGN_OR_RETURN(std::vector<TermId> all, ListNamedGraphs(context_));
      merged_graphs_ = std::make_shared<std::vector<TermId>>(std::move(all));
    }
    return PlanPushing(*pattern.children[0], inner, filters);
  }
  QR_ASSIGN_OR_RETURN(const QuadSlot graph, SlotOf(pattern.graph, scope));
  if (graph.id != kNoTerm) return PlanNamedGraph(*pattern.children[0], graph.id, scope, filters);
  return PlanGraphVariable(pattern, *graph.var, scope, filters);
}

StatusOr<PlanPtr> Planner::PlanGraphVariable(const Pattern& pattern, Var variable, const PlanScope& scope,
                                             Filters* filters) {
  const Pattern& child = *pattern.children[0];
  // Only a loop takes bindings that may leave the graph unbound.
  const bool loosely_bound = bindings_ != nullptr && bindings_->Has(variable) && !bindings_->IsCertain(variable);
  const bool loops = loosely_bound || !AllowsGraphColumn(child, variable) || (scope.substitution != nullptr && HasMinus(child)) ||
                     (!context_->limits().fast_paths.semi_joins && !IsPlainInGraph(child, variable));
  if (!loops) {
    PlanScope inner = scope;
    inner.graph = ActiveGraph{ActiveGraph::Kind::kVariable, {}, variable};
    return PlanPushing(child, inner, filters);
  }
  return PlanGraphLoop(pattern, variable, scope, *filters);
}

}  // namespace quadraft::sparql
