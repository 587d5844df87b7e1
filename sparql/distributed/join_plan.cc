#include "sparql/distributed/join_plan.h"

#include <algorithm>

#include "sparql/algebra/aggregates.h"
#include "sparql/algebra/clone.h"
#include "sparql/algebra/walk.h"
#include "sparql/distributed/distributed_planner.h"
#include "sparql/distributed/join_protocol.h"
#include "sparql/fragment/locality.h"
#include "sparql/fragment/partial_groups.h"

namespace quadraft::sparql {
namespace {

// Rows are grouped before they move to a join if that leaves at most this share of them.
constexpr double kEarlyGroupShareMax = 0.5;

// Returns true if the sites' partial aggregates can be merged. Counts of the distinct values of one
// variable add up if no two sites have the same value, and *counted is then set to that variable.
bool HasPartialAggregates(const Pattern& group, VarSet* counted) {
  for (const auto& [variable, aggregate] : group.aggregates) {
    if (TraitsOfAggregate(*aggregate).merges_across_shards) continue;
    if (aggregate->function != "COUNT" || aggregate->args.empty() ||
        aggregate->args[0]->kind != ExpressionKind::kVariable)
      return false;
    *counted = Union(*counted, {aggregate->args[0]->variable});
  }
  return counted->size() <= 1;
}

}  // namespace

void DistributedPlanner::SetPattern(OwnedPattern pattern, Relation* relation) {
  relation->pattern = std::move(pattern);
  relation->measured_bytes = 0;
  // A later join might bind a key that was unbound when its row was placed.
  if (!relation->placement.Groups(Certain(*relation->pattern))) relation->placement = {};
}

Relation DistributedPlanner::Below(OwnedPattern top, Pattern* hole, Relation relation) {
  *hole = std::move(*relation.pattern);
  SetPattern(std::move(top), &relation);
  return relation;
}

Demand DistributedPlanner::WithVariables(Demand demand, const VarSet& more) {
  demand.variables = Union(demand.variables, more);
  return demand;
}

KeySources DistributedPlanner::AsOuter(KeySources keys) {
  for (auto& [variable, source] : keys) source.is_outer = true;
  return keys;
}

OwnedPattern DistributedPlanner::PlanQuery(const Query& query) {
  const Demand demand = DemandOfAnswer(query);
  if (const Pattern* const order = MergeableOrderOf(query);
      order != nullptr && ExpressionsRunAtSites(*order))
    return PlanSortedAnswer(CloneQuery(query), demand);
  OwnedPattern pattern = ClonePattern(*query.pattern);
  const bool is_page = pattern->kind == PatternKind::kSlice && demand.duplicates;
  if (query.form == QueryForm::kAsk) {
    pattern = NewPattern(PatternKind::kSlice, std::move(pattern));
    pattern->limit = 1;
  }
  Relation answer = is_page ? PlanSlice(std::move(pattern), demand, /*is_page=*/true)
                            : PlanPattern(std::move(pattern), demand, {}, /*is_answer=*/true);
  mover_.Collect(&answer, demand);
  return std::move(answer.pattern);
}

Relation DistributedPlanner::PlanPattern(OwnedPattern pattern, const Demand& demand,
                                         KeySources keys, bool is_answer) {
  if (!keys.empty()) keys = KeysFor(std::move(keys), Certain(*pattern));
  if (IsDistributive(setting_.partitioner, *pattern))
    return PlanStar(std::move(pattern), std::move(keys));
  switch (pattern->kind) {
    case PatternKind::kBasic:
    case PatternKind::kGraph:
    case PatternKind::kSearch:
      if (ReadsQuads(*pattern)) return PlanGathered(std::move(pattern), std::move(keys));
      [[fallthrough]];
    case PatternKind::kService:
      return {.pattern = std::move(pattern), .central = true};
    case PatternKind::kValues:
      return PlanTable(std::move(pattern));
    case PatternKind::kJoin:
    case PatternKind::kFilter:
      return PlanFilteredJoin(std::move(pattern), demand, std::move(keys), {is_answer});
    case PatternKind::kLeftJoin:
    case PatternKind::kMinus:
      return PlanOuter(std::move(pattern), demand, AsOuter(std::move(keys)));
    case PatternKind::kUnion:
      return PlanUnion(std::move(pattern), demand, keys);
    case PatternKind::kGroup:
      return PlanGroup(std::move(pattern), demand, AsOuter(std::move(keys)), is_answer);
    case PatternKind::kSlice:
      // Keys must not change which rows are the first.
      return PlanSlice(std::move(pattern), demand, /*is_page=*/false);
    default:
      return PlanUnary(std::move(pattern), demand, std::move(keys), is_answer);
  }
}

bool DistributedPlanner::RunsAtSites(const Expression& expression) const {
  return RunsAtShard(setting_.partitioner, expression, std::nullopt);
}

bool DistributedPlanner::ExpressionsRunAtSites(const Pattern& node) const {
  return std::ranges::all_of(ExpressionsOf(node),
                             [this](const Expression* one) { return RunsAtSites(*one); });
}

bool DistributedPlanner::RunsAtSites(const Pattern& node) const {
  return node.kind != PatternKind::kOrderBy && node.kind != PatternKind::kSlice &&
         ExpressionsRunAtSites(node);
}

void DistributedPlanner::ReadWhole(const Relation& relation) {
  for (const Pattern* const slot : ValuesIn(relation.pattern.get())) {
    const PlannedTable* const table = PlannedTable::Of(*slot);
    if (table != nullptr && !relation.central) plan_->steps[table->step].is_read_whole = true;
  }
}

OwnedPattern DistributedPlanner::PlanSortedAnswer(Query query, const Demand& demand) {
  Pattern& order = *MergeableOrderOf(query);
  OwnedPattern rows = std::move(order.children[0]);
  if (query.pattern->kind == PatternKind::kDistinct) {
    query.pattern = OwnedPattern(std::move(query.pattern->children[0]));
    rows = NewPattern(PatternKind::kDistinct, NewProjection(std::move(rows), demand.variables));
  }
  for (OrderKey& key : order.order) {
    if (key.expression->kind == ExpressionKind::kVariable &&
        Contains(InScope(*rows), key.expression->variable))
      continue;
    rows = NewPattern(PatternKind::kExtend, std::move(rows));
    rows->variable = AddHiddenVariable(&plan_->variables);
    rows->condition = std::exchange(key.expression, NewVariable(rows->variable));
  }
  const Demand below = DemandBelow(order, demand);
  Relation input = PlanPattern(std::move(rows), below, {}, /*is_answer=*/true);
  if (!mover_.CollectIfSmall(&input, below)) {
    ReadWhole(input);
    mover_.CollectSorted(&input, below, order);
  }
  order.children[0] = std::move(input.pattern);
  return std::move(query.pattern);
}

Relation DistributedPlanner::PlanUnary(OwnedPattern node, const Demand& demand, KeySources keys,
                                       bool is_answer) {
  const Demand below = DemandBelow(*node, demand);
  const bool at_sites = RunsAtSites(*node);
  Pattern* const child = node->children[0].get();
  Relation input = PlanPattern(TakeNode(child), below, std::move(keys), is_answer || !at_sites);
  if (!at_sites) mover_.Collect(&input, below);
  if (node->kind == PatternKind::kDistinct) {
    const double groups = input.GroupsBy(below.variables);
    if (!input.central && !input.placement.Groups(below.variables)) {
      input.rows = std::clamp(input.rows, groups, groups * sites());
      mover_.Regroup(&input, below, below.variables, is_answer ? groups / input.rows : 0);
    }
    input.rows = std::min(input.rows, groups);
    ReadWhole(input);
  }
  return Below(std::move(node), child, std::move(input));
}

Relation DistributedPlanner::PlanGroup(OwnedPattern top, const Demand& demand, KeySources offered,
                                       bool is_answer) {
  GroupAbove above{top.get(), top->children[0].get()};
  auto& [group, hole, is_split] = above;
  const PlannedTable* const table = PlannedTable::Of(*hole);
  const bool merges_fragment =
      table != nullptr && table->stage != nullptr && !table->stage->divisible;
  const bool at_shards = CanSplitGroup(setting_.partitioner, *group);
  const bool at_sites = at_shards || RunsAtSites(*group);
  Demand below = DemandBelow(*group, demand);
  Relation input = PlanFilteredJoin(TakeNode(hole), below, std::move(offered),
                                    {.moves = !at_sites, .group = at_sites ? &above : nullptr});
  if (is_split) below = DemandBelow(*group, demand);
  if (!at_sites) mover_.Collect(&input, below);
  const VarSet keys = MakeSet(group->group_keys);
  const double groups = input.GroupsBy(keys);
  if (!input.central && !input.placement.Groups(keys)) {
    VarSet counted;
    const bool merges = at_shards || (!merges_fragment && HasPartialAggregates(*group, &counted));
    if (merges && !counted.empty()) {
      if (!input.placement.Groups(counted)) mover_.Regroup(&input, below, counted, 0);
      ReadWhole(input);
    }
    if (merges && !input.central) {
      GroupInPart(keys, &above, &input);
      below = {.variables = InScope(*input.pattern)};
    }
    mover_.Regroup(&input, below, keys, is_answer ? groups / std::max(1.0, input.rows) : 0);
  }
  input.rows = std::clamp(input.rows, 1.0, groups);
  ReadWhole(input);
  return Below(std::move(top), hole, std::move(input));
}

// Has each site compute the aggregates for its own rows, and makes the group merge those.
void DistributedPlanner::GroupInPart(const VarSet& keys, GroupAbove* group, Relation* input) {
  input->rows = std::min(input->rows, input->GroupsBy(keys) * sites());
  *group->hole = std::move(*input->pattern);
  Pattern* const partial = group->hole = SplitGroup(group->node, &plan_->variables);
  (partial->kind == PatternKind::kGroup ? partial : partial->children[0].get())->group_keys = keys;
  SetPattern(TakeNode(partial), input);
  while (group->node->kind != PatternKind::kGroup) group->node = group->node->children[0].get();
  group->is_split = true;
}

// Rows that agree in the variables `joined` have the same partners, so their aggregates can move in
// their place (Yan and Larson, "Eager Aggregation and Lazy Aggregation", 1995).
bool DistributedPlanner::GroupBeforeMove(const VarSet& joined, GroupAbove* group, Relation* moved) {
  const VarSet keys =
      Intersection(InScope(*moved->pattern), Union(joined, MakeSet(group->node->group_keys)));
  const auto fits = [bound = Certain(*moved->pattern)](const auto& named) {
    return TraitsOfAggregate(*named.second).merges_across_shards &&
           IsSubset(VariablesOf(*named.second), bound);
  };
  if (keys.empty() || !std::ranges::all_of(group->node->aggregates, fits) ||
      (!setting_.eager && moved->GroupsBy(keys) * sites() > kEarlyGroupShareMax * moved->rows))
    return false;
  GroupInPart(keys, group, moved);
  return true;
}

Relation DistributedPlanner::PlanUnion(OwnedPattern node, const Demand& demand,
                                       const KeySources& keys) {
  std::vector<Relation> branches;
  branches.reserve(node->children.size());
  for (OwnedPattern& child : node->children) {
    branches.push_back(PlanPattern(std::move(child), demand, AsOuter(keys)));
    mover_.CollectIfSmall(&branches.back(), demand);
  }
  const auto can_move = [&demand](const Relation& one) { return RowMover::CanMove(one, demand); };
  Relation all{.central = std::ranges::all_of(branches, &Relation::central) ||
                          !std::ranges::all_of(branches, can_move),
               .placement = branches.front().placement,
               .rows = 0};
  for (size_t i = 0; i < branches.size(); ++i) {
    Relation& branch = branches[i];
    if (all.central) mover_.Collect(&branch, demand);
    if (!all.central && branch.central) mover_.Move(&branch, demand, {});
    if (branch.placement != all.placement) all.placement = {};
    all.rows += branch.rows;
    for (const Var variable : InScope(*branch.pattern))
      all.distinct[variable] += branch.DistinctOf(variable);
    node->children[i] = std::move(branch.pattern);
  }
  SetPattern(std::move(node), &all);
  return all;
}

JoinPlan PlanDistributedJoin(const Query& query, const JoinSetting& setting) {
  JoinPlan plan{.variables = query.variables};
  plan.residual = DistributedPlanner(setting, &plan).PlanQuery(query);
  return plan;
}

// DISTINCT can come before the sort only if the answer shows all sort keys.
Pattern* MergeableOrderOf(const Query& query) {
  Pattern* node = query.pattern.get();
  const bool distinct = node->kind == PatternKind::kDistinct;
  if (query.form != QueryForm::kSelect) return nullptr;
  if (distinct) node = node->children[0].get();
  if (node->kind != PatternKind::kProject) return nullptr;
  Pattern* const order = node->children[0].get();
  const VarSet shown = DemandOfAnswer(query).variables;
  const bool fits = order->kind == PatternKind::kOrderBy && shown == InScope(*node) &&
                    (!distinct || IsSubset(WithExpressionsOf(*order, {}).variables, shown));
  return fits ? order : nullptr;
}

}  // namespace quadraft::sparql
