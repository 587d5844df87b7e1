#include "sparql/planner/equated_variables.h"

#include <algorithm>
#include <utility>

#include "store/read/term_id.h"

namespace quadraft::sparql {
namespace {

// Further equalities of a group stay joins by value. This bounds the reads of the planner.
constexpr size_t kExaminedEqualitiesMax = 8;

bool MatchesInTriple(const JoinItem& item, Var var) {
  return item.leaf == nullptr && item.path == nullptr && !item.triple_term &&
         item.quad.slots[3].var != var && Contains(item.vars, var);
}

// IRIs and blank nodes have the lowest ids, so one seek tells whether there are other objects.
StatusOr<bool> HasOnlyNodeObjects(const store::ReadView& view, const QuadPattern& quad) {
  static_assert(store::IdTag::kIri < store::IdTag::kLiteral &&
                store::IdTag::kBlank < store::IdTag::kLiteral);
  for (const store::Permutation permutation : UsablePermutations(quad)) {
    store::ScanSpec spec = SpecFor(quad, permutation);
    if (store::PermutationColumns(permutation)[spec.prefix.size()] != store::Position::kObject)
      continue;
    spec.first_rows = 1;
    const auto scan = view.Scan(spec);
    QR_RETURN_IF_ERROR(scan->SeekTo({store::MakeTermId(store::IdTag::kLiteral, 0)}));
    store::ColumnBatch batch;
    QR_ASSIGN_OR_RETURN(const size_t rows, scan->Next(&batch));
    return rows == 0;
  }
  return false;
}

StatusOr<bool> IsOneAlwaysANode(const store::ReadView& view, const std::vector<JoinItem>& items,
                                const VarSet& vars) {
  for (const Var var : vars) {
    const JoinItem* as_object = nullptr;
    for (const JoinItem& item : items) {
      if (!MatchesInTriple(item, var)) continue;
      if (item.quad.slots[2].var != var) return true;
      as_object = &item;
    }
    if (as_object == nullptr) continue;
    QR_ASSIGN_OR_RETURN(const bool only_nodes, HasOnlyNodeObjects(view, as_object->quad));
    if (only_nodes) return true;
  }
  return false;
}

// Any other filter on the replaced variable would have to wait for all joins.
bool CanReplace(Var replaced, Var kept, const std::vector<PendingFilter>& filters,
                const std::vector<JoinItem>& items) {
  const auto matches = [&items](Var var) {
    return std::ranges::count_if(
        items, [var](const JoinItem& item) { return MatchesInTriple(item, var); });
  };
  const auto uses = std::ranges::count_if(
      items, [replaced](const JoinItem& item) { return Contains(item.vars, replaced); });
  const auto tests = std::ranges::count_if(
      filters, [replaced](const PendingFilter& one) { return Contains(one.needed, replaced); });
  return tests == 1 && uses > 0 && matches(replaced) == uses && matches(kept) > 0;
}

void ReplaceInItems(Var replaced, Var kept, std::vector<JoinItem>* items) {
  for (JoinItem& item : *items) {
    if (!Contains(item.vars, replaced)) continue;
    for (QuadSlot& slot : item.quad.slots) {
      if (slot.var == replaced) slot.var = kept;
    }
    item.vars = QuadVars(item.quad);
  }
}

}  // namespace

Status MergeEquatedVariables(const store::ReadView& view, std::vector<PendingFilter>* filters,
                             std::vector<JoinItem>* items, std::vector<PinnedVar>* bound) {
  for (size_t i = filters->size(), examined = 0; i-- > 0 && examined < kExaminedEqualitiesMax;) {
    const PendingFilter& pending = (*filters)[i];
    const Expression& test = *pending.filter.expression;
    if (pending.needed.size() != 2 || !EqualityOf(pending.filter)) continue;
    const Expression *kept = test.args[0].get(), *replaced = test.args[1].get();
    if (kept->kind != ExpressionKind::kVariable || replaced->kind != ExpressionKind::kVariable)
      continue;
    ++examined;
    if (!CanReplace(replaced->variable, kept->variable, *filters, *items))
      std::swap(kept, replaced);
    if (!CanReplace(replaced->variable, kept->variable, *filters, *items)) continue;
    // The other kind of equality is sameTerm, which always compares terms.
    if (test.kind == ExpressionKind::kEqual) {
      QR_ASSIGN_OR_RETURN(const bool compares_terms,
                          IsOneAlwaysANode(view, *items, pending.needed));
      if (!compares_terms) continue;
    }
    ReplaceInItems(replaced->variable, kept->variable, items);
    bound->insert(bound->begin(), {replaced->variable, kept});
    filters->erase(filters->begin() + static_cast<ptrdiff_t>(i));
  }
  return OkStatus();
}

}  // namespace quadraft::sparql
