#include "sparql/planner/union_joins.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "sparql/planner/ordered_plans.h"

namespace quadraft::sparql {
namespace {

// A hash table of fewer rows costs less than planning the branches.
constexpr double kBranchwiseRowsMin = 4000;
// Each branch gets a copy of the other side, so this bounds the size of the plan.
constexpr size_t kMergedBranchesMax = 8;

// Returns a copy whose nodes are measured apart, or null unless the plan only merges and filters
// scans, and gives the same rows each time.
PlanPtr CopyToReadAgain(const Plan& plan) {
  const auto is_plain = [](const PlannedFilter& filter) {
    return !HasExists(*filter.expression) && IsDeterministic(*filter.expression);
  };
  const bool streams = plan.kind == PlanKind::kScan || plan.kind == PlanKind::kMergeJoin ||
                       plan.kind == PlanKind::kFilter;
  if (!streams || !std::ranges::all_of(plan.conditions, is_plain)) return nullptr;
  auto copy = std::make_shared<Plan>(plan);
  copy->alternatives.clear();
  for (PlanPtr& child : copy->children) {
    child = CopyToReadAgain(*child);
    if (child == nullptr) return nullptr;
  }
  return copy;
}

// Returns false if a branch cannot be merged.
bool AddBranchJoins(const PlanPtr& branch, const Plan& other, std::vector<PlanPtr>* joins) {
  if (branch->kind == PlanKind::kUnion) {
    return std::ranges::all_of(branch->children, [&](const PlanPtr& child) {
      return AddBranchJoins(child, other, joins);
    });
  }
  if (joins->size() == kMergedBranchesMax) return false;
  PlanPtr ordered = OrderedAlternative(branch, other.order[0]);
  PlanPtr copy = ordered == nullptr ? nullptr : CopyToReadAgain(other);
  return copy != nullptr &&
         joins->emplace_back(MakeMergeJoin(std::move(ordered), std::move(copy))) != nullptr;
}

}  // namespace

PlanPtr MergeWithBranches(const PlanPtr& left, const PlanPtr& right, bool eager) {
  const bool on_left = left->kind == PlanKind::kUnion;
  const PlanPtr& branches = on_left ? left : right;
  const Plan& other = on_left ? *right : *left;
  if (branches->kind != PlanKind::kUnion || other.order.empty()) return nullptr;
  if (!eager && std::min(branches->rows, other.rows) < kBranchwiseRowsMin) return nullptr;
  std::vector<PlanPtr> joins;
  if (!AddBranchJoins(branches, other, &joins)) return nullptr;
  auto plan = std::make_shared<Plan>(*MakeUnion(std::move(joins)));
  // The joins have paid for their rows, and the union hands on whole columns.
  plan->cost = 0;
  for (const PlanPtr& join : plan->children) plan->cost += join->cost;
  return plan;
}

}  // namespace quadraft::sparql
