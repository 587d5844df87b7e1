#include "sparql/exec/operator_times.h"

#include <algorithm>
#include <array>
#include <optional>

namespace quadraft::sparql {
namespace {

using TimesByClass = std::array<std::optional<Duration>, kOperatorClasses>;

OperatorClass ClassOfOperator(PlanKind kind) {
  switch (kind) {
    case PlanKind::kScan:
    case PlanKind::kSearch:
      return OperatorClass::kScan;
    case PlanKind::kIndexJoin:
    case PlanKind::kMergeJoin:
    case PlanKind::kHashJoin:
    case PlanKind::kBindJoin:
    case PlanKind::kLeapfrogJoin:
    case PlanKind::kMinus:
      return OperatorClass::kJoin;
    case PlanKind::kPath:
      return OperatorClass::kPath;
    case PlanKind::kFilter:
    case PlanKind::kExtend:
      return OperatorClass::kExpression;
    case PlanKind::kGroup:
    case PlanKind::kDistinct:
    case PlanKind::kReduced:
      return OperatorClass::kAggregate;
    case PlanKind::kOrderBy:
    case PlanKind::kSort:
      return OperatorClass::kSort;
    default:
      return OperatorClass::kOther;
  }
}

// Returns the time of the operator together with its children.
Duration AddOwnTimes(const Plan& plan, const PlanMeasures& measures, TimesByClass* times) {
  const Duration all = measures.Find(plan).plan.time;
  Duration own = all;
  for (const PlanPtr& child : plan.children) own -= AddOwnTimes(*child, measures, times);
  std::optional<Duration>& sum = times->at(static_cast<size_t>(ClassOfOperator(plan.kind)));
  sum = sum.value_or(Duration(0)) + std::max(own, Duration(0));
  return all;
}

}  // namespace

void ReportOperatorTimes(const Plan& plan, const PlanMeasures& measures,
                         const OperatorObserver& observe) {
  TimesByClass times;
  AddOwnTimes(plan, measures, &times);
  for (size_t i = 0; i < times.size(); ++i) {
    if (const std::optional<Duration>& time = times[i])
      observe(static_cast<OperatorClass>(i), *time);
  }
}

}  // namespace quadraft::sparql
