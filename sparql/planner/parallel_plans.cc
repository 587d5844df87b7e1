#include "sparql/planner/parallel_plans.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "sparql/algebra/aggregates.h"
#include "sparql/planner/plan_nodes.h"

namespace quadraft::sparql {
namespace {

// A morsel should cost about the first of these, and a pipeline is split only if it costs the
// second. Waking a thread costs about as much as one morsel.
constexpr double kMorselCost = 40'000, kPipelineCostMin = 120'000;
// With so many morsels for each thread, the threads end at about the same time.
constexpr size_t kMorselsPerThreadMin = 2, kMorselsPerThreadMax = 12;
constexpr uint32_t kEagerMorsels = 3;
// Rows pass between threads only if the pipeline costs so much for each of them.
constexpr double kCostPerExchangedRow = 3;
// A morsel reduces its rows by itself only if at most this share of them is likely to remain.
constexpr double kRemainingShareMax = 0.25;

using Role = PlannedAggregate::Role;

// EXISTS needs the planner, and RAND would depend on the order of the threads.
bool RunsOnAnyThread(const Expression& expression) {
  return !HasExists(expression) && IsDeterministic(expression);
}

bool ExpressionsRunOnAnyThread(const Plan& plan) {
  bool all = true;
  for (const PlannedFilter& filter : plan.conditions)
    all = all && RunsOnAnyThread(*filter.expression);
  for (const auto& [var, expression] : plan.extensions) all = all && RunsOnAnyThread(*expression);
  for (const PlannedAggregate& aggregate : plan.aggregates)
    all = all && RunsOnAnyThread(*aggregate.expression);
  if (plan.kind != PlanKind::kOrderBy) return all;
  return std::ranges::all_of(plan.pattern->order,
                             [](const OrderKey& key) { return RunsOnAnyThread(*key.expression); });
}

bool HasPlainKeys(const Plan& join) {
  const Plan &left = *join.children[0], &right = *join.children[1];
  return join.equal.empty() && std::ranges::all_of(right.vars, [&](Var var) {
           return !left.Has(var) || (left.IsCertain(var) && right.IsCertain(var));
         });
}

bool CanRunInMorsels(const Plan& plan) {
  switch (plan.kind) {
    case PlanKind::kScan: {
      const size_t bound = SpecFor(plan.quad, plan.permutation).prefix.size();
      if (bound == plan.quad.slots.size()) return false;
      const store::Position first = store::PermutationColumns(plan.permutation)[bound];
      return first != store::Position::kGraph || !plan.quad.merge_graphs;
    }
    case PlanKind::kHashJoin:
      return HasPlainKeys(plan);
    case PlanKind::kGroup:
    case PlanKind::kReduced:
      return plan.sorted_input;
    case PlanKind::kSort:
    case PlanKind::kMergeJoin:
    case PlanKind::kIndexJoin:
    case PlanKind::kPath:
    case PlanKind::kTripleTerm:
    case PlanKind::kUnion:
    case PlanKind::kFilter:
    case PlanKind::kRestrict:
    case PlanKind::kExtend:
    case PlanKind::kProject:
      return true;
    default:
      return false;
  }
}

// Returns the cost of what the morsels of a pipeline share, or nothing if the plan is no pipeline.
std::optional<double> SharedCost(const Plan& plan) {
  if (!CanRunInMorsels(plan) || !ExpressionsRunOnAnyThread(plan)) return std::nullopt;
  if (plan.kind == PlanKind::kSort) return plan.cost;
  double cost = 0;
  for (size_t i = 0; i < plan.children.size(); ++i) {
    const Plan& child = *plan.children[i];
    const auto more = IsSharedInput(plan, i) ? child.cost + 2 * child.rows : SharedCost(child);
    if (!more) return std::nullopt;
    cost += *more;
  }
  return cost;
}

bool CanMerge(const PlannedAggregate& aggregate) {
  return aggregate.role == Role::kCountRows ||
         TraitsOfAggregate(*aggregate.expression).merges_across_threads;
}

class Parallelizer {
 public:
  explicit Parallelizer(const ParallelOptions& options) : options_(options) {}

  PlanPtr Rewrite(const PlanPtr& plan, bool stops_early) {
    if (plan->children.empty() || (plan->cost < kPipelineCostMin && !options_.eager)) return plan;
    if (!stops_early && PaysToExchange(*plan)) return Split(Copy(*plan), Morsels(Work(*plan)));
    if (PlanPtr reduced = ReduceInMorsels(*plan, stops_early)) return reduced;
    auto copy = std::make_shared<Plan>(*plan);
    // A bind join builds its right side anew for each round.
    const size_t children = plan->kind == PlanKind::kBindJoin ? 1 : plan->children.size();
    for (size_t i = 0; i < children; ++i)
      copy->children[i] = Rewrite(plan->children[i], ChildStopsEarly(*plan, i, stops_early));
    return copy;
  }

 private:
  // Returns the cost that morsels would divide, or a negative number if the plan is no pipeline.
  static double Work(const Plan& plan) {
    const std::optional<double> shared = SharedCost(plan);
    return shared ? std::max(0.0, plan.cost - *shared) : -1;
  }

  bool PaysToExchange(const Plan& plan) const {
    const double work = Work(plan);
    if (options_.eager) return work >= 0;
    return work >= kPipelineCostMin && work >= kCostPerExchangedRow * plan.rows;
  }

  uint32_t Morsels(double work) const {
    if (options_.eager) return kEagerMorsels;
    const auto threads = static_cast<double>(options_.threads);
    const double fewest = std::min(threads * kMorselsPerThreadMin, 2 * work / kMorselCost);
    return static_cast<uint32_t>(
        std::clamp(work / kMorselCost, fewest, threads * kMorselsPerThreadMax));
  }

  // Copies a pipeline, so that each of its nodes has one place, and rewrites what it shares.
  PlanPtr Copy(const Plan& plan) {
    auto copy = std::make_shared<Plan>(plan);
    for (size_t i = 0; i < plan.children.size(); ++i) {
      const PlanPtr& child = plan.children[i];
      copy->children[i] = IsSharedInput(plan, i) ? Rewrite(child, false) : Copy(*child);
    }
    return copy;
  }

  static PlanPtr Split(PlanPtr pipeline, uint32_t morsels) {
    auto plan = NewPlan(PlanKind::kParallel, {std::move(pipeline)});
    plan->morsels = morsels;
    return plan;
  }

  // Returns about how many rows the operator leaves of any part of its input, or nothing if it
  // cannot work on parts.
  static std::optional<double> RowsOfPart(const Plan& plan, bool stops_early) {
    if (plan.kind == PlanKind::kOrderBy && plan.limit) return static_cast<double>(*plan.limit);
    if (plan.kind == PlanKind::kGroup && !plan.sorted_input &&
        std::ranges::all_of(plan.aggregates, CanMerge))
      return plan.rows;
    if (plan.kind != PlanKind::kDistinct || stops_early) return std::nullopt;
    double rows = 1;
    for (const Var var : plan.vars)
      rows = std::min(plan.rows, rows * std::max(1.0, DistinctOf(plan, var)));
    return rows;
  }

  // Returns null unless it pays to run the operator in each morsel of its child.
  PlanPtr ReduceInMorsels(const Plan& plan, bool stops_early) {
    const std::optional<double> rows = RowsOfPart(plan, stops_early);
    if (!rows || !ExpressionsRunOnAnyThread(plan)) return nullptr;
    const Plan& child = *plan.children[0];
    const double below = Work(child), work = below + plan.cost - child.cost;
    const double morsels_max = kRemainingShareMax * child.rows / std::max(1.0, *rows);
    if (below < 0 || (!options_.eager && (work < kPipelineCostMin || morsels_max < 2)))
      return nullptr;
    uint32_t morsels = Morsels(work);
    if (!options_.eager && morsels > morsels_max) morsels = static_cast<uint32_t>(morsels_max);

    auto part = std::make_shared<Plan>(plan), whole = std::make_shared<Plan>(plan);
    part->children = {Copy(child)};
    part->rows = std::min(child.rows, *rows * morsels);
    if (plan.kind == PlanKind::kGroup) SplitAggregates(part.get(), whole.get());
    whole->children = {Split(std::move(part), morsels)};
    return whole;
  }

  void SplitAggregates(Plan* part, Plan* whole) const {
    part->partial = true;
    const size_t keys = whole->vars.size() - whole->aggregates.size();
    for (size_t i = 0; i < whole->aggregates.size(); ++i) {
      PlannedAggregate& merged = whole->aggregates[i];
      merged.role = Role::kMerge;
      merged.partial = merged.partial_count = whole->vars[keys + i];
      if (merged.expression->function != "AVG") continue;
      part->aggregates[i].role = Role::kSumOfAverage;
      part->aggregates.push_back({merged.expression, Role::kCountRows});
      merged.partial_count = part->vars.emplace_back(options_.fresh_var());
    }
  }

  const ParallelOptions& options_;
};

}  // namespace

PlanPtr Parallelize(const PlanPtr& plan, bool stops_early, const ParallelOptions& options) {
  return Parallelizer(options).Rewrite(plan, stops_early);
}

}  // namespace quadraft::sparql
