#include "sparql/planner/plan_time.h"

#include <algorithm>
#include <cmath>

#include "sparql/planner/ordered_plans.h"

namespace quadraft::sparql {
namespace {

// One unit of cost takes about this long with column scans, and without them. The first
// is the median over whole benchmark queries, whose rows are more often underestimated than not.
constexpr double kColumnUnitNanoseconds = 10, kRowUnitNanoseconds = 30;
constexpr double kStartNanoseconds = 10'000;

// Operators make a whole batch however few rows are wanted.
double CostOfFirstRows(const Plan& plan, double rows) {
  rows = std::max(rows, static_cast<double>(store::kBatchRows));
  return rows >= plan.rows ? plan.cost : std::lerp(StartupCost(plan), plan.cost, rows / plan.rows);
}

}  // namespace

double ModelledNanoseconds(const Plan& plan, bool first_row_only) {
  double cost = first_row_only ? CostOfFirstRows(plan, 1) : plan.cost;
  if (plan.kind == PlanKind::kSlice && plan.limit)
    cost = CostOfFirstRows(*plan.children[0],
                           static_cast<double>(plan.offset) + static_cast<double>(*plan.limit));
  const double unit = plan.columnar ? kColumnUnitNanoseconds : kRowUnitNanoseconds;
  return std::min(kPredictedNanosecondsMax, kStartNanoseconds + cost * unit);
}

}  // namespace quadraft::sparql
