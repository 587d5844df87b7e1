#include "sparql/planner/parallel_plans.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "sparql/algebra/aggregates.h"
#include "sparql/planner/ordered_plans.h"

namespace quadraft::sparql {
namespace {

// A morsel should cost about the first of these, and a pipeline is split only if it costs the
// second. Waking a thread costs about as much as one morsel.
constexpr double kMorselCost = 40'000, kPipelineCostMin = 60'000;
// With so many morsels for each thread, the threads end at about the same time.
constexpr size_t kMorselsPerThreadMin = 2, kMorselsPerThreadMax = 12;
constexpr uint32_t kEagerMorsels = 3;
// Rows pass between threads only if the pipeline costs so much for each of them.
// The second applies if the consumer keeps all rows, as a hash table or a sort does.
constexpr double kCostPerExchangedRow = 3, kCostPerKeptRow = 1;
// Morsels that run shard by shard save this cost for each row of a scan that a merge join reads.
constexpr double kShardMergeRowCost = 2;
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
    case PlanKind::kBindings:
      return !plan.order.empty() && plan.IsCertain(plan.order[0]);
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
  if (plan.kind == PlanKind::kSort || plan.kind == PlanKind::kBindings) return plan.cost;
  double cost = 0;
  for (size_t i = 0; i < plan.children.size(); ++i) {
    const Plan& child = *plan.children[i];
    const auto more = IsSharedInput(plan, i) ? child.cost + 2 * child.rows : SharedCost(child);
    if (!more) return std::nullopt;
    cost += *more;
  }
  return cost;
}

// Says which rows an operator yields when its scans read only one shard.
enum class Spread : uint8_t {
  // The shards' rows do not add up to the result.
  kBroken,
  // Each shard has all rows.
  kEverywhere,
  // Each row comes from exactly one shard.
  kByRow,
  // So does each value of the variable by which the rows are ordered.
  kByKey,
};

Spread SpreadOfMerge(const Plan& join, Spread left, Spread right) {
  if (left == right) return left == Spread::kByKey ? left : Spread::kBroken;
  if (right == Spread::kEverywhere) return left;
  // No shard knows that a row lacks a partner, or that another shard has found one.
  const bool decides = !join.optional || (join.semi && right == Spread::kByKey);
  return left == Spread::kEverywhere && decides ? right : Spread::kBroken;
}

Spread SpreadOf(const Plan& plan) {
  switch (plan.kind) {
    case PlanKind::kScan: {
      const size_t bound = SpecFor(plan.quad, plan.permutation).prefix.size();
      const store::Position first = store::PermutationColumns(plan.permutation)[bound];
      return first == store::Position::kSubject ? Spread::kByKey : Spread::kByRow;
    }
    case PlanKind::kBindings:
    case PlanKind::kSort:
      return Spread::kEverywhere;
    case PlanKind::kMergeJoin:
      return SpreadOfMerge(plan, SpreadOf(*plan.children[0]), SpreadOf(*plan.children[1]));
    case PlanKind::kUnion: {
      const auto runs = [](const PlanPtr& child) { return RunsShardByShard(*child); };
      return std::ranges::all_of(plan.children, runs) ? Spread::kByRow : Spread::kBroken;
    }
    default: {
      const Spread below = SpreadOf(*plan.children[0]);
      return below >= (plan.sorted_input ? Spread::kByKey : Spread::kByRow) ? below
                                                                            : Spread::kBroken;
    }
  }
}

// Returns the rows of the scans that the pipeline reads in order.
double OrderedScanRows(const Plan& plan, bool ordered) {
  if (plan.kind == PlanKind::kScan) return ordered ? plan.rows : 0;
  ordered = ordered || plan.kind == PlanKind::kMergeJoin || plan.sorted_input;
  double rows = 0;
  for (size_t i = 0; i < plan.children.size(); ++i) {
    if (!IsSharedInput(plan, i)) rows += OrderedScanRows(*plan.children[i], ordered);
  }
  // A join that skips reads no more rows than it pays for.
  return std::min(rows, plan.cost / kColumnRowCost);
}

bool CanMerge(const PlannedAggregate& aggregate) {
  return aggregate.role == Role::kCountRows ||
         TraitsOfAggregate(*aggregate.expression).merges_across_threads;
}

class Parallelizer {
 public:
  explicit Parallelizer(const ParallelOptions& options) : options_(options) {}

  // `kept` says that the consumer reads all rows before it yields any.
  PlanPtr Rewrite(const PlanPtr& plan, bool stops_early, bool kept) {
    const double work_max =
        plan->cost * (options_.shards > 1 ? 1 + kShardMergeRowCost / kColumnRowCost : 1);
    if (plan->children.empty() || (work_max < kPipelineCostMin && !options_.eager)) return plan;
    if (!stops_early && PaysToExchange(*plan, kept)) return Split(Copy(plan), Morsels(Work(*plan)));
    if (PlanPtr reduced = ReduceInMorsels(*plan, stops_early)) return reduced;
    if (PlanPtr reduced = DropDuplicatesInMorsels(*plan)) return reduced;
    auto copy = std::make_shared<Plan>(*plan);
    for (size_t i = 0; i < plan->children.size(); ++i) {
      copy->children[i] = Rewrite(plan->children[i], ChildStopsEarly(*plan, i, stops_early),
                                  !ChildStopsEarly(*plan, i, true));
    }
    return copy;
  }

 private:
  // Returns the cost that morsels would divide, or a negative number if the plan is no pipeline.
  static double Work(const Plan& plan) {
    const std::optional<double> shared = SharedCost(plan);
    return shared ? std::max(0.0, plan.cost - *shared) : -1;
  }

  // Returns the cost of merging shards that the morsels of a pipeline avoid.
  double SavedMerging(const Plan& pipeline) const {
    if (options_.shards < 2 || !RunsShardByShard(pipeline)) return 0;
    return kShardMergeRowCost * OrderedScanRows(pipeline, false);
  }

  bool PaysToExchange(const Plan& plan, bool kept) const {
    double work = Work(plan);
    if (options_.eager || work < 0) return work >= 0;
    work += SavedMerging(plan);
    return work >= kPipelineCostMin &&
           work >= (kept ? kCostPerKeptRow : kCostPerExchangedRow) * plan.rows;
  }

  uint32_t Morsels(double work) const {
    if (options_.eager) return kEagerMorsels;
    const auto threads = static_cast<double>(options_.threads);
    const double fewest = std::clamp(3 * work / kMorselCost, 1.0, threads * kMorselsPerThreadMin);
    return static_cast<uint32_t>(
        std::clamp(work / kMorselCost, fewest, threads * kMorselsPerThreadMax));
  }

  // Copies a pipeline, so that each of its nodes has one place, and rewrites what it shares.
  PlanPtr Copy(const PlanPtr& pipeline) {
    const Plan& plan = *pipeline;
    // Morsels divide the values of a bind join as they do the rows of a sort.
    if (plan.kind == PlanKind::kBindings) return MakeSort(pipeline, plan.order[0]);
    auto copy = std::make_shared<Plan>(plan);
    for (size_t i = 0; i < plan.children.size(); ++i) {
      const PlanPtr& child = plan.children[i];
      copy->children[i] = IsSharedInput(plan, i) ? Rewrite(child, false, true) : Copy(child);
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
    if (below < 0 ||
        (!options_.eager && (work + SavedMerging(child) < kPipelineCostMin || morsels_max < 2)))
      return nullptr;
    uint32_t morsels = Morsels(work);
    if (!options_.eager && morsels > morsels_max) morsels = static_cast<uint32_t>(morsels_max);

    auto part = std::make_shared<Plan>(plan), whole = std::make_shared<Plan>(plan);
    part->children = {Copy(plan.children[0])};
    part->rows = std::min(child.rows, *rows * morsels);
    if (plan.kind == PlanKind::kGroup) SplitAggregates(part.get(), whole.get());
    whole->children = {Split(std::move(part), morsels)};
    return whole;
  }

  // If duplicate rows change no aggregate of a group, each morsel may drop its own. Returns null
  // unless that pays.
  PlanPtr DropDuplicatesInMorsels(const Plan& group) {
    if (group.kind != PlanKind::kGroup || group.sorted_input || group.aggregates.empty() ||
        !ExpressionsRunOnAnyThread(group))
      return nullptr;
    VarSet read = MakeSet(group.pattern->group_keys);
    for (const PlannedAggregate& aggregate : group.aggregates) {
      const Expression& call = *aggregate.expression;
      const bool as_set = call.distinct || TraitsOfAggregate(call).picks_one_value;
      if (!as_set || call.args.size() != 1 || aggregate.role != Role::kAsWritten) return nullptr;
      read = Union(read, VariablesOf(call));
    }
    read = Intersection(read, MakeSet(group.children[0]->vars));
    if (read.empty()) return nullptr;
    const auto distinct = NewPlan(PlanKind::kDistinct, {MakeProject(group.children[0], read)});
    distinct->cost = group.cost;
    const PlanPtr reduced = ReduceInMorsels(*distinct, /*stops_early=*/false);
    if (reduced == nullptr) return nullptr;
    auto whole = std::make_shared<Plan>(group);
    whole->children = reduced->children;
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
  return Parallelizer(options).Rewrite(plan, stops_early, /*kept=*/false);
}

bool RunsShardByShard(const Plan& pipeline) { return SpreadOf(pipeline) >= Spread::kByRow; }

}  // namespace quadraft::sparql
