// The ways in which the join search adds one item to a plan.
#include <algorithm>
#include <cmath>

#include "sparql/planner/join_search.h"
#include "sparql/planner/union_joins.h"

namespace quadraft::sparql {
namespace {

// A hash join that multiplies its rows by this factor scatters equal terms, which a merge join
// keeps together. Each row then costs more if a filter compares several items, because it misses
// the caches.
constexpr double kManyToManyFactor = 8, kScatteredRowCost = 0.25;

}  // namespace

void JoinSearch::Extend(const Candidates& lefts, const Unpacked& unpacked, Candidates* out) const {
  for (const PlanPtr& left : lefts.plans()) {
    OfferHashJoin(left, unpacked.plan, std::nullopt, out);
    OfferHashJoin(unpacked.plan, left, std::nullopt, out);
  }
}

void JoinSearch::OfferHashJoin(const PlanPtr& probe, const PlanPtr& build,
                               const std::optional<KnownJoin>& known, Candidates* out) const {
  if (out->Beat(*probe, probe->cost + build->cost + probe->rows + 2 * build->rows)) return;
  const auto join = MakeHashJoin(probe, build, false, {},
                                 EqualitiesBetween(equalities_, shared_, *probe, *build), known);
  if (compares_items_ && join->rows > kManyToManyFactor * (probe->rows + build->rows))
    join->cost += kScatteredRowCost * join->rows;
  out->Offer(placement_.Filtered(join, {probe.get(), build.get()}));
}

StatusOr<const JoinSearch::BoundLeaf*> JoinSearch::Bound(const Plan& left, size_t index,
                                                         const VarSet& vars) {
  const PlanPtr bindings = MakeBindings(left, vars);
  const int magnitude = std::ilogb(bindings->rows) / 2;
  for (const BoundLeaf& known : bound_leaves_) {
    if (known.index == index && known.magnitude == magnitude && known.vars == vars &&
        known.bindings->certain == bindings->certain)
      return &known;
  }
  QR_ASSIGN_OR_RETURN(PlanPtr plan, items_[index].bound_leaf(bindings));
  bound_leaves_.push_back(
      {index, vars, magnitude, bindings, placement_.Filtered(std::move(plan), {})});
  return &bound_leaves_.back();
}

void JoinSearch::OfferBindJoin(const PlanPtr& left, size_t index, Candidates* out) {
  const PlanPtr& alone = items_[index].leaf;
  const VarSet vars = BindableVars(*left, MakeSet(alone->certain), items_[index].loop_variable);
  // A look-up for each left row at least.
  if (vars.empty() || !status_.ok() || out->Beat(*left, left->cost + left->rows * kSeekCost))
    return;
  const StatusOr<const BoundLeaf*> bound = Bound(*left, index, vars);
  if (!bound.ok()) {
    status_ = bound.status();
    return;
  }
  const PlanPtr& right = (*bound)->plan;
  const auto join = MakeBindJoin(left, right, (*bound)->bindings, false, {});
  // Its result is that of any other join with the item.
  join->signature = left->signature;
  join->signature.Join(alone_[index].plans()[0]->signature);
  CorrectRows(join.get(), 1);
  out->Offer(placement_.Filtered(join, {left.get(), right.get()}));
}

void JoinSearch::Extend(const Candidates& lefts, ItemSet joined, size_t index, Candidates* out) {
  const std::optional<KnownJoin> known = stars_.Join(joined, index);
  const JoinMethod method = MethodFor(*lefts.plans()[0], index);
  for (const PlanPtr& left : lefts.plans()) Extend(left, index, known, method, out);
  const bool sorts =
      method == JoinMethod::kMerge || (method == JoinMethod::kAny && ordered_ && !pipelined_);
  if (sorts) OfferSortedMerges(lefts.Cheapest(), index, known, method == JoinMethod::kMerge, out);
}

JoinMethod JoinSearch::MethodFor(const Plan& left, size_t index) const {
  const JoinMethod method = options_.hint.method;
  // Over remote shards, the hint makes a path begin at the rows before it.
  if (method == JoinMethod::kIndex && items_[index].path != nullptr &&
      context_->view().is_gathered())
    return method;
  if (method == JoinMethod::kAny || alone_[index].plans().empty() || items_[index].path != nullptr)
    return JoinMethod::kAny;
  const Plan& right = *alone_[index].plans()[0];
  const bool has_key = std::any_of(right.certain.begin(), right.certain.end(),
                                   [&](Var var) { return left.IsCertain(var); });
  if (method == JoinMethod::kMerge && (!has_key || left.by_value || right.by_value))
    return JoinMethod::kAny;
  return method == JoinMethod::kIndex && !(IsQuad(index) && Connected(left, index))
             ? JoinMethod::kAny
             : method;
}

void JoinSearch::OfferSortedMerges(const PlanPtr& left, size_t index,
                                   const std::optional<KnownJoin>& known, bool sorts_item,
                                   Candidates* out) const {
  ForEachInput(index, [&](const PlanPtr& alone) {
    for (const Var key : alone->certain) {
      if (!left->IsCertain(key) ||
          !(sorts_item || (IsOrderedBy(*alone, key) && !IsOrderedBy(*left, key))))
        continue;
      if (!sorts_item && out->Beat(key, left->cost + SortCost(*left))) continue;
      const PlanPtr sorted = IsOrderedBy(*left, key) ? left : MakeSort(left, key);
      const PlanPtr right = IsOrderedBy(*alone, key) ? alone : MakeSort(alone, key);
      if (sorted != nullptr && right != nullptr)
        out->Offer(
            placement_.Filtered(MakeMergeJoin(sorted, right, known), {left.get(), alone.get()}));
    }
  });
}

void JoinSearch::Extend(const PlanPtr& left, size_t index, const std::optional<KnownJoin>& known,
                        JoinMethod method, Candidates* out) {
  const JoinItem& item = items_[index];
  if (item.filter != nullptr) {
    if (Connected(*left, index)) out->Offer(MakeFilter(left, {item.filter->filter}));
    return;
  }
  if (item.triple_term.has_value()) {
    out->Offer(placement_.Filtered(MakeTripleTerm(left, *item.triple_term), {left.get()}));
    return;
  }
  const auto may_use = [method](JoinMethod one) {
    return method == JoinMethod::kAny || method == one;
  };
  const bool by_index = IsQuad(index) && (Connected(*left, index) || item.vars.empty());
  ForEachInput(index, [&](const PlanPtr& right) {
    if (may_use(JoinMethod::kMerge))
      out->Offer(placement_.Filtered(MakeMergeJoin(left, right, known), {left.get(), right.get()}));
    if (!may_use(JoinMethod::kHash)) return;
    if (ordered_ && method == JoinMethod::kAny)
      out->Offer(
          placement_.Filtered(MergeWithBranches(left, right, eager_), {left.get(), right.get()}));
    if (!pipelined_ || !by_index || right->cost + right->rows < kSmallBuildCost)
      OfferHashJoin(left, right, known, out);
    if (!pipelined_ || left->cost + left->rows < kSmallBuildCost)
      OfferHashJoin(right, left, known, out);
  });
  if (item.bound_leaf != nullptr && method == JoinMethod::kAny) OfferBindJoin(left, index, out);
  if (item.leaf != nullptr) return;
  const Plan& alone = *alone_[index].plans()[0];
  if (item.path != nullptr) {
    out->Offer(placement_.Filtered(
        MakePath(left, item.quad, *item.path, alone.rows, item.path_counts), {left.get()}));
  } else if (by_index && may_use(JoinMethod::kIndex) &&
             !out->Beat(*left,
                        left->cost + left->rows * (alone.columnar ? kLookupCost : kSeekCost))) {
    out->Offer(placement_.Filtered(MakeIndexJoin(left, item.quad, Unfiltered(alone), false, known),
                                   {left.get()}));
  }
}

}  // namespace quadraft::sparql
