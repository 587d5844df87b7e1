#include "sparql/planner/object_ranges.h"

#include <algorithm>

namespace quadraft::sparql {
namespace {

// An index is worth its searches and its room in the cache if the scan has at least so many rows,
// and at most this share of them remains.
constexpr double kIndexedRowsMin = 1000, kIndexedShareMax = 0.5;
constexpr double kUnsampledRangeShare = 0.4;

// Returns null unless the condition has a range for the scan's object.
const store::TermOrder* ObjectOrderOf(const PlannedFilter& condition, const Plan& scan) {
  const QuadSlot& object = scan.quad.slots[2];
  const bool applies =
      condition.range != nullptr && object.id == kNoTerm && object.var == condition.ranged_var;
  return applies ? condition.range->order : nullptr;
}

}  // namespace

ObjectOrderChoice ChooseObjectOrder(const Plan& input, const std::vector<PlannedFilter>& conditions,
                                    bool eager) {
  // Without a predicate, a single query would fill the cache with indexes of the whole store.
  if (input.kind != PlanKind::kScan || !input.columnar || input.quad.slots[1].id == kNoTerm ||
      (input.rows < kIndexedRowsMin && !eager))
    return {};
  ObjectOrderChoice best;
  for (const PlannedFilter& candidate : conditions) {
    ObjectOrderChoice choice{ObjectOrderOf(candidate, input)};
    if (choice.order == nullptr) continue;
    for (const PlannedFilter& condition : conditions) {
      if (ObjectOrderOf(condition, input) != choice.order) continue;
      choice.share *= condition.selectivity >= 0 ? condition.selectivity : kUnsampledRangeShare;
    }
    if (choice.share <= best.share) best = choice;
  }
  return eager || best.share <= kIndexedShareMax ? best : ObjectOrderChoice();
}

std::optional<store::TermRange> ObjectRangeBelow(const Plan& filter, bool eager) {
  const Plan& scan = *filter.children[0];
  const store::TermOrder* const order = ChooseObjectOrder(scan, filter.conditions, eager).order;
  if (order == nullptr) return std::nullopt;
  store::TermRange all{.order = order};
  for (const PlannedFilter& condition : filter.conditions) {
    if (ObjectOrderOf(condition, scan) != order) continue;
    const store::TermRange& range = *condition.range;
    all.low = std::max(all.low, range.low);
    if (range.high && (!all.high || *range.high < *all.high)) all.high = range.high;
  }
  return all;
}

}  // namespace quadraft::sparql
