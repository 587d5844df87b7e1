// Prepares the closures of a group for the join search: it finds their constant ends, and has them
// estimated.
#include <algorithm>

#include "sparql/planner/planner.h"

namespace quadraft::sparql {
namespace {

// Returns true if the pattern is one triple pattern below operators that leave nothing to choose.
bool IsLoneTriple(const Pattern& pattern) {
  switch (pattern.kind) {
    case PatternKind::kBasic:
      return pattern.triples.size() == 1;
    case PatternKind::kGroup:
      return pattern.group_keys.empty() && IsLoneTriple(*pattern.children[0]);
    case PatternKind::kExtend:
    case PatternKind::kOrderBy:
    case PatternKind::kProject:
    case PatternKind::kDistinct:
    case PatternKind::kReduced:
    case PatternKind::kSlice:
      return IsLoneTriple(*pattern.children[0]);
    default:
      return false;
  }
}

// Returns the value that a table of one row gives to `var`, or kNoTerm.
TermId OnlyListedValue(const std::vector<JoinItem>& items, Var var) {
  for (const JoinItem& item : items) {
    const Plan* const list = item.leaf.get();
    if (list == nullptr || list->kind != PlanKind::kValues || list->table != nullptr) continue;
    if (list->value_rows.size() != 1 || !list->IsCertain(var)) continue;
    const auto column = std::ranges::find(list->vars, var) - list->vars.begin();
    return list->value_rows[0][static_cast<size_t>(column)];
  }
  return kNoTerm;
}

// Returns the only term for `var` that can satisfy the condition, or null.
const rdf::Term* OnlyAllowedTerm(const Expression& condition, Var var) {
  if (const auto pinned = PinnedBy(condition))
    return pinned->var == var ? &pinned->constant->term : nullptr;
  if (condition.kind != ExpressionKind::kFunction || condition.function != "SAMETERM" ||
      condition.args.size() != 2)
    return nullptr;
  for (const size_t side : {0, 1}) {
    const Expression &one = *condition.args[side], &other = *condition.args[1 - side];
    if (one.kind == ExpressionKind::kVariable && one.variable == var &&
        other.kind == ExpressionKind::kTerm && other.term.is_iri())
      return &other.term;
  }
  return nullptr;
}

}  // namespace

StatusOr<TermId> Planner::OnlyValueOf(Var var, const Filters& filters,
                                      std::vector<JoinItem>* items) {
  if (const TermId listed = OnlyListedValue(*items, var); listed != kNoTerm) return listed;
  for (const PendingFilter& pending : filters) {
    const rdf::Term* const term = OnlyAllowedTerm(*pending.filter.expression, var);
    if (term == nullptr || !Contains(pending.needed, var)) continue;
    QR_ASSIGN_OR_RETURN(const PlanPtr list, PlanList(var, {term}));
    items->push_back({.leaf = list, .vars = {var}});
    return list->value_rows[0][0];
  }
  return kNoTerm;
}

Status Planner::PreparePaths(const PlanScope& scope, const Filters& filters,
                             std::vector<JoinItem>* items) {
  // A pattern that is planned for each row cannot afford the reads.
  if (scope.substitution != nullptr || context_->view().is_gathered()) return OkStatus();
  const QueryLimits& limits = context_->limits();
  const bool no_choice = items->size() == 1 && uncompared_ != nullptr && IsLoneTriple(*uncompared_);
  if (no_choice && !limits.estimate_only && !limits.measure) return OkStatus();
  for (size_t i = 0; i < items->size(); ++i) {
    if ((*items)[i].path == nullptr) continue;
    QuadPattern ends = (*items)[i].quad;
    for (QuadSlot* const end : {&ends.slots[0], &ends.slots[2]}) {
      if (!end->var) continue;
      QR_ASSIGN_OR_RETURN(const TermId value, OnlyValueOf(*end->var, filters, items));
      if (value == kNoTerm) continue;
      // A path of length zero matches any constant, but a variable only at a node of the graph.
      QR_ASSIGN_OR_RETURN(const bool is_node,
                          PathEstimator::FindsNode(context_->view(), ends, value));
      if (is_node) *end = QuadSlot{value, std::nullopt};
    }
    JoinItem& item = (*items)[i];
    item.quad = ends;
    item.vars = QuadVars(ends);
    QR_ASSIGN_OR_RETURN(item.path_counts, paths_.Estimate(context_, &counts_, ends, *item.path));
  }
  return OkStatus();
}

}  // namespace quadraft::sparql
