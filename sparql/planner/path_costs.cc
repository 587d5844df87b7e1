#include "sparql/planner/path_costs.h"

#include <algorithm>
#include <cmath>

#include "sparql/planner/plan_nodes.h"

namespace quadraft::sparql {
namespace {

// In the time of one look-up, the executor puts so many edges into an adjacency list, or steps
// from so many nodes of the list (sparql/exec/path_edges.h).
constexpr double kListedEdgesPerLookUp = 32, kListedStepsPerLookUp = 20;
// A direction leads down a hierarchy if its edges have so many times more ends than starts.
constexpr double kDownwardRatioMin = 1.5;

// One end of a path, as the rows of its input see it.
struct PathEnd {
  bool constant = false;
  bool known = false;  // It is a constant, or the input has its variable.
  double values = 1;   // Its distinct values in the input.
  double steps = 0;    // The nodes that all searches from this end would step from.
};

PathEnd DescribePathEnd(const Plan& plan, const PathCounts& counts, size_t end) {
  const Plan& left = *plan.children[0];
  const QuadSlot& slot = plan.quad.slots[2 * end];
  const bool once = plan.path->kind == PathKind::kZeroOrOne;
  double steps = once ? 1 + counts.reach[end] / kListedEdgesPerLookUp : counts.reach[end];
  if (slot.id != kNoTerm) return {.constant = true, .known = true, .steps = steps};
  if (!left.Has(*slot.var)) return {};
  const double values = std::max(1.0, std::min(left.rows, DistinctOf(left, *slot.var)));
  // Most nodes of a hierarchy lie near its leaves, but a query that picks a few picks them from any
  // level. A node of the middle level has the square root of all nodes below it.
  if (!once && counts.nodes[1 - end] >= kDownwardRatioMin * counts.nodes[end])
    steps = std::max(steps, std::sqrt(counts.nodes[1 - end] / values));
  // Successive rows with one start share its search.
  const bool together = values == 1 || (!left.order.empty() && left.order[0] == *slot.var);
  return {.known = true, .values = values, .steps = steps * (together ? values : left.rows)};
}

// Returns the share of the input's rows whose two ends the path connects. As for any other join,
// the side with more values is taken to have all of the other's.
double ConnectedShare(const std::array<PathEnd, 2>& ends, const PathCounts& counts) {
  for (const size_t end : {0, 1}) {
    if (ends[end].constant) return std::min(1.0, counts.reach[end] / ends[1 - end].values);
  }
  const auto [few, many] = std::minmax(
      {std::max(ends[0].values, counts.nodes[0]), std::max(ends[1].values, counts.nodes[1])});
  return std::min(1.0, std::max(counts.pairs / many, 1.0) / std::sqrt(few));
}

}  // namespace

void SetPathEstimates(const PathCounts& counts, Plan* plan) {
  const Plan& left = *plan->children[0];
  const auto& slots = plan->quad.slots;
  const std::array ends = {DescribePathEnd(*plan, counts, 0), DescribePathEnd(*plan, counts, 1)};
  const bool cycle = !ends[0].constant && slots[0].var == slots[2].var;
  std::array<double, 2> values = counts.nodes;
  double steps = 0;
  if (ends[0].known && ends[1].known) {
    plan->rows = left.rows * (cycle ? 1 : ConnectedShare(ends, counts));
    // The two searches take turns until the shorter one ends.
    steps = 2 * std::min(ends[0].steps, ends[1].steps);
  } else if (ends[0].known || ends[1].known) {
    const size_t from = ends[0].known ? 0 : 1;
    plan->rows = left.rows * counts.reach[from];
    steps = ends[from].steps;
    values[1 - from] =
        ends[from].constant ? counts.reach[from] : values[1 - from] + ends[from].values;
  } else {
    steps = plan->rows =
        left.rows * ((cycle ? counts.nodes[0] : counts.pairs) + counts.zero_length_pairs);
    for (double& count : values) count += counts.zero_length_pairs;
  }
  const double with_list = counts.edges / kListedEdgesPerLookUp + steps / kListedStepsPerLookUp;
  const double look_ups = std::min(steps, with_list) + left.rows / kListedStepsPerLookUp;
  plan->cost = left.cost + look_ups * (counts.by_column ? kLookupCost : kSeekCost) + plan->rows;
  plan->distinct.clear();
  for (const Var var : plan->vars) {
    const double count =
        left.Has(var) ? DistinctOf(left, var) : values[var == slots[0].var ? 0 : 1];
    plan->distinct.push_back(std::min(plan->rows, count));
  }
}

}  // namespace quadraft::sparql
