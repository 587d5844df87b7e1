#include "sparql/distributed/step_inputs.h"

#include <algorithm>

#include "sparql/distributed/join_protocol.h"

namespace quadraft::sparql {
namespace {

// Returns true if each solution rests on exactly one row of the step's output. A group, a DISTINCT
// or a LIMIT counts as such, since a later step merges its results (JoinStep::is_read_whole).
bool IsDrivenBy(const Pattern& pattern, size_t step) {
  if (const PlannedTable* const table = PlannedTable::Of(pattern)) return table->step == step;
  if (pattern.children.empty() || pattern.kind == PatternKind::kUnion) return false;
  return IsDrivenBy(*pattern.children[0], step) ||
         (pattern.kind == PatternKind::kJoin && IsDrivenBy(*pattern.children[1], step));
}

}  // namespace

std::vector<const PlannedTable*> InputsOf(const JoinStep& step) {
  std::vector<const PlannedTable*> tables;
  for (const Pattern* const slot : ValuesIn(step.pattern.get())) {
    if (const PlannedTable* const table = PlannedTable::Of(*slot)) tables.push_back(table);
  }
  return tables;
}

bool CanStream(const JoinPlan& plan, size_t step) {
  if (plan.steps[step].kind != JoinStep::Kind::kShuffle || plan.steps[step].is_read_whole)
    return false;
  ptrdiff_t readers = 0;
  for (const JoinStep& other : plan.steps)
    readers += std::ranges::count(InputsOf(other), step, &PlannedTable::step);
  return readers == 1 && IsDrivenBy(*plan.steps[step + 1].pattern, step);
}

bool MayStopEarly(const JoinPlan& plan, size_t step) {
  while (CanStream(plan, step)) ++step;
  return plan.steps[step].enough_rows.has_value();
}

}  // namespace quadraft::sparql
