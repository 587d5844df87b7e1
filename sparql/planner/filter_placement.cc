#include "sparql/planner/filter_placement.h"

#include <algorithm>

#include "sparql/planner/filter_costs.h"
#include "sparql/planner/filter_shapes.h"

namespace quadraft::sparql {
namespace {

// A filter that costs less than this stays at its scan: pricing the joins without it costs as much.
constexpr double kLiftedFilterCostMin = 2500;
// A filter is worth a second search if it takes this share of the plan's cost. Each such filter
// doubles an exhaustive search, so their number is bounded.
constexpr double kDominantFilterShare = 0.25;
constexpr size_t kFilterItemsMax = 3;

// Returns true if the filter costs more than `cost_min` in `best`, and may be ordered like an item.
bool Dominates(const PendingFilter& pending, const std::vector<JoinItem>& items, const Plan& best,
               double cost_min) {
  if (best.cost <= cost_min || !IsCostly(pending.filter) ||
      FilterCostBelow(best, *pending.filter.expression) <= cost_min)
    return false;
  // Every plan must be able to apply it, and an equality stays with the join that hashes it.
  const auto is_matched = [&items](Var var) {
    return std::ranges::any_of(items, [var](const JoinItem& item) {
      return item.leaf == nullptr && Contains(item.vars, var);
    });
  };
  return std::ranges::all_of(pending.needed, is_matched) && !EqualityOf(pending.filter);
}

}  // namespace

bool IsApplicable(const PendingFilter& pending, const Plan& plan) {
  return pending.movable && std::all_of(pending.needed.begin(), pending.needed.end(),
                                        [&plan](Var var) { return plan.IsCertain(var); });
}

PlanPtr FilterPlacement::FilteredAfter(PlanPtr plan, std::span<const Plan* const> inputs) const {
  if (plan == nullptr) return plan;
  std::vector<PlannedFilter> now;
  for (const PendingFilter& pending : *filters_) {
    if (!IsApplicable(pending, *plan)) continue;
    const bool before = std::any_of(inputs.begin(), inputs.end(), [&](const Plan* input) {
      return IsApplicable(pending, *input) &&
             !(FindBareScan(*input) != nullptr && IsCostly(pending.filter));
    });
    if (!before) now.push_back(pending.filter);
  }
  return MakeFilter(std::move(plan), std::move(now));
}

const BareScan* FilterPlacement::FindBareScan(const Plan& plan) const {
  for (const BareScan& bare : bare_scans_) {
    if (bare.plan.get() == &plan) return &bare;
  }
  return nullptr;
}

PlanPtr FilterPlacement::FilteredScan(size_t index, const PlanPtr& scan, bool may_lift) {
  PlanPtr filtered = Filtered(scan, {});
  if (!moves_filters_ || !may_lift || std::ranges::none_of(filtered->conditions, IsCostly))
    return filtered;
  std::vector<PlannedFilter> on_ids = filtered->conditions;
  std::erase_if(on_ids, IsCostly);
  const PlanPtr bare = MakeFilter(scan, std::move(on_ids));
  const double saved = filtered->cost - bare->cost;
  if (bare->rows > 0 && (eager_ || saved >= kLiftedFilterCostMin))
    bare_scans_.push_back({index, bare, saved / bare->rows, filtered->rows / bare->rows});
  return filtered;
}

std::vector<JoinItem> FilterPlacement::WithFilterItems(const std::vector<JoinItem>& items,
                                                       const Plan& best, double search_cost,
                                                       std::vector<PendingFilter>* others) const {
  const double cost_min = eager_ ? 0 : std::max(search_cost, kDominantFilterShare * best.cost);
  const auto dominates = [&](const PendingFilter& pending) {
    return Dominates(pending, items, best, cost_min);
  };
  if (std::ranges::none_of(*filters_, dominates)) return {};
  std::vector<JoinItem> all = items;
  for (const PendingFilter& pending : *filters_) {
    if (all.size() < items.size() + kFilterItemsMax && dominates(pending)) {
      all.emplace_back().filter = &pending;
    } else {
      others->push_back(pending);
    }
  }
  return all;
}

}  // namespace quadraft::sparql
