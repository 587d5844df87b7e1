#include "sparql/distributed/join_plan.h"

#include <algorithm>
#include <limits>
#include <tuple>

#include "sparql/algebra/aggregates.h"
#include "sparql/algebra/clone.h"
#include "sparql/algebra/walk.h"
#include "sparql/distributed/join_protocol.h"
#include "sparql/distributed/row_mover.h"
#include "sparql/fragment/locality.h"
#include "sparql/fragment/partial_groups.h"
#include "sparql/fragment/star_form.h"

namespace quadraft::sparql {
namespace {

// A condition between stars is taken to keep this share of the rows.
constexpr double kConditionShare = 0.5;
// Rows are grouped before they move to a join if that leaves at most this share of them.
constexpr double kEarlyGroupShareMax = 0.5;

using Conjuncts = std::vector<OwnedExpression>;

// Leaves a node that must be assigned again.
OwnedPattern TakeNode(Pattern* node) { return std::make_unique<Pattern>(std::move(*node)); }

// Makes the relation that of `pattern`, which contains its former pattern.
void SetPattern(OwnedPattern pattern, Relation* relation) {
  relation->pattern = std::move(pattern);
  relation->measured_bytes = 0;
  // A later join might bind a key that was unbound when its row was placed.
  if (!relation->placement.Groups(Certain(*relation->pattern))) relation->placement = {};
}

// Puts the relation into `hole`, which is a node below `top`.
Relation Below(OwnedPattern top, Pattern* hole, Relation relation) {
  *hole = std::move(*relation.pattern);
  SetPattern(std::move(top), &relation);
  return relation;
}

void AddCondition(OwnedExpression condition, Relation* relation) {
  SetPattern(NewFilter(std::move(relation->pattern), std::move(condition)), relation);
  relation->rows *= kConditionShare;
}

Demand WithVariables(Demand demand, const VarSet& more) {
  demand.variables = Union(demand.variables, more);
  return demand;
}

bool HasTables(const Expression& expression) {
  return AnyPattern(expression, [](const Pattern& part) { return part.table != nullptr; });
}

// Returns the pattern of an EXISTS that was cut into stages, or null for any other conjunct.
Pattern* TestedTables(const Expression& conjunct) {
  const Expression& test = conjunct.kind == ExpressionKind::kNot ? *conjunct.args[0] : conjunct;
  return HasTables(test) ? test.pattern.get() : nullptr;
}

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

// A group directly above a join, whose aggregates one operand may compute in part before it moves.
struct GroupAbove {
  // Both change when the group is split. The hole is its child, which the join will fill.
  Pattern *node = nullptr, *hole = nullptr;
  bool is_split = false;
};

class DistributedPlanner {
 public:
  DistributedPlanner(const JoinSetting& setting, JoinPlan* plan)
      : setting_(setting), plan_(plan), mover_(setting, plan) {}

  OwnedPattern PlanQuery(const Query& query) {
    const Demand demand = DemandOfAnswer(query);
    if (const Pattern* const order = MergeableOrderOf(query);
        order != nullptr && ExpressionsRunAtSites(*order))
      return PlanSortedAnswer(CloneQuery(query), demand);
    OwnedPattern pattern = ClonePattern(*query.pattern);
    if (query.form == QueryForm::kAsk) {
      pattern = NewPattern(PatternKind::kSlice, std::move(pattern));
      pattern->limit = 1;
    }
    Relation answer = PlanPattern(std::move(pattern), demand, /*is_answer=*/true);
    mover_.Collect(&answer, demand);
    return std::move(answer.pattern);
  }

 private:
  // With `is_answer`, all solutions of the pattern will go to the asking node.
  Relation PlanPattern(OwnedPattern pattern, const Demand& demand, bool is_answer = false) {
    switch (pattern->kind) {
      case PatternKind::kBasic:
      case PatternKind::kService:
        return {.pattern = std::move(pattern), .central = true};
      case PatternKind::kValues:
        return PlanTable(std::move(pattern));
      case PatternKind::kJoin:
      case PatternKind::kFilter:
        return PlanFilteredJoin(std::move(pattern), demand);
      case PatternKind::kLeftJoin:
      case PatternKind::kMinus:
        return PlanOuter(std::move(pattern), demand);
      case PatternKind::kUnion:
        return PlanUnion(std::move(pattern), demand);
      case PatternKind::kGroup:
        return PlanGroup(std::move(pattern), demand, is_answer);
      case PatternKind::kSlice:
        if (const auto limited = MatchLimit(setting_.partitioner, pattern.get(), demand))
          return PlanLimit(std::move(pattern), *limited);
        [[fallthrough]];
      default:
        return PlanUnary(std::move(pattern), demand, is_answer);
    }
  }

  bool RunsAtSites(const Expression& expression) const {
    return RunsAtShard(setting_.partitioner, expression, std::nullopt);
  }
  bool ExpressionsRunAtSites(const Pattern& node) const {
    return std::ranges::all_of(ExpressionsOf(node),
                               [this](const Expression* one) { return RunsAtSites(*one); });
  }
  bool RunsAtSites(const Pattern& node) const {
    return node.kind != PatternKind::kOrderBy && node.kind != PatternKind::kSlice &&
           ExpressionsRunAtSites(node);
  }
  double sites() const { return static_cast<double>(setting_.sites); }

  void ReadWhole(const Relation& relation) {
    for (const Pattern* const slot : ValuesIn(relation.pattern.get())) {
      if (const PlannedTable* const table = PlannedTable::Of(*slot))
        plan_->steps[table->step].is_read_whole = true;
    }
  }

  OwnedPattern PlanSortedAnswer(Query query, const Demand& demand) {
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
    Relation input = PlanPattern(std::move(rows), below, /*is_answer=*/true);
    if (!input.central) {
      ReadWhole(input);
      mover_.CollectSorted(&input, below, order);
    }
    order.children[0] = std::move(input.pattern);
    return std::move(query.pattern);
  }

  Relation PlanTable(OwnedPattern slot) {
    Relation relation{.rows = static_cast<double>(slot->value_rows.size())};
    if (slot->table != nullptr) {
      relation.rows = slot->table->ExpectedRows();
      for (size_t i = 0; i < slot->value_variables.size(); ++i)
        relation.distinct[slot->value_variables[i]] = slot->table->DistinctValues(i);
    }
    const PlannedTable* const planned = PlannedTable::Of(*slot);
    if (planned == nullptr) {
      relation.pattern = std::move(slot);
      relation.central = true;
      return relation;
    }
    const Stage& stage = *planned->stage;
    if (stage.center && stage.family) relation.placement = {{*stage.center}, stage.family};
    // Without its projection the star is as the query had it, and a site can look rows up in it.
    const Pattern* star = stage.pattern.get();
    if (stage.divisible && star->kind == PatternKind::kDistinct) star = star->children[0].get();
    if (stage.divisible) star = star->children[0].get();
    SetPattern(ClonePattern(*star), &relation);
    relation.central_cost = RowMover::kCentralWeight * relation.BytesOf(InScope(*slot));
    plan_->central_cost += relation.central_cost;
    return relation;
  }

  Relation PlanUnary(OwnedPattern node, const Demand& demand, bool is_answer) {
    const Demand below = DemandBelow(*node, demand);
    const bool at_sites = RunsAtSites(*node);
    Pattern* const child = node->children[0].get();
    Relation input = PlanPattern(TakeNode(child), below, is_answer || !at_sites);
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

  Relation PlanLimit(OwnedPattern slice, const LimitedInput& limited) {
    if (OwnedPattern leading = WithLeadingRows(limited, setting_.eager)) {
      Relation trial = PlanPattern(std::move(leading), limited.demand);
      // Only a step can tell how many rows the trial has.
      if (trial.central) mover_.Move(&trial, limited.demand, {});
      trial = FirstRowsOf(std::move(trial), limited);
      if (plan_->steps.size() > setting_.finished.size() ||
          trial.rows >= static_cast<double>(limited.rows))
        return Below(std::move(slice), limited.input, std::move(trial));
    }
    Relation input = PlanPattern(TakeNode(limited.input), limited.demand);
    return Below(std::move(slice), limited.input, FirstRowsOf(std::move(input), limited));
  }

  Relation FirstRowsOf(Relation input, const LimitedInput& limited) {
    const auto rows = static_cast<double>(limited.rows);
    if (!input.central) {
      const VarSet columns = Intersection(InScope(*input.pattern), limited.demand.variables);
      OwnedPattern first = SortedLike(std::move(input.pattern), limited.order);
      if (!columns.empty()) first = NewProjection(std::move(first), columns);
      if (limited.distinct) first = NewPattern(PatternKind::kDistinct, std::move(first));
      SetPattern(NewPattern(PatternKind::kSlice, std::move(first)), &input);
      input.pattern->limit = limited.rows;
      input.rows = std::min(input.rows, rows * sites());
      mover_.Collect(&input, limited.demand);
      if (limited.order == nullptr) plan_->steps.back().enough_rows = limited.rows;
      plan_->steps.back().distinct_rows = limited.distinct;
    }
    input.rows = std::min(input.rows, rows);
    return input;
  }

  Relation PlanGroup(OwnedPattern top, const Demand& demand, bool is_answer) {
    GroupAbove above{top.get(), top->children[0].get()};
    auto& [group, hole, is_split] = above;
    const PlannedTable* const table = PlannedTable::Of(*hole);
    const bool merges_fragment = table != nullptr && !table->stage->divisible;
    Demand below = DemandBelow(*group, demand);
    Relation input =
        PlanFilteredJoin(TakeNode(hole), below, RunsAtSites(*group) ? &above : nullptr);
    if (is_split) below = DemandBelow(*group, demand);
    if (!RunsAtSites(*group)) mover_.Collect(&input, below);
    const VarSet keys = MakeSet(group->group_keys);
    const double groups = input.GroupsBy(keys);
    if (!input.central && !input.placement.Groups(keys)) {
      if (VarSet counted; !merges_fragment && HasPartialAggregates(*group, &counted)) {
        if (!counted.empty() && !input.placement.Groups(counted))
          mover_.Move(&input, below, {.keys = counted});
        if (!counted.empty()) ReadWhole(input);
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
  void GroupInPart(const VarSet& keys, GroupAbove* group, Relation* input) {
    input->rows = std::min(input->rows, input->GroupsBy(keys) * sites());
    *group->hole = std::move(*input->pattern);
    Pattern* const partial = group->hole = SplitGroup(group->node, &plan_->variables);
    (partial->kind == PatternKind::kGroup ? partial : partial->children[0].get())->group_keys =
        keys;
    SetPattern(TakeNode(partial), input);
    while (group->node->kind != PatternKind::kGroup) group->node = group->node->children[0].get();
    group->is_split = true;
  }

  // Rows that agree in the variables `joined` have the same partners, so their aggregates can move
  // in their place (Yan and Larson, "Eager Aggregation and Lazy Aggregation", 1995).
  bool GroupBeforeMove(const VarSet& joined, GroupAbove* group, Relation* moved) {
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

  Relation PlanUnion(OwnedPattern node, const Demand& demand) {
    std::vector<Relation> branches;
    branches.reserve(node->children.size());
    for (OwnedPattern& child : node->children)
      branches.push_back(PlanPattern(std::move(child), demand));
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
      all.central_cost += branch.central_cost;
      for (const Var variable : InScope(*branch.pattern))
        all.distinct[variable] += branch.DistinctOf(variable);
      node->children[i] = std::move(branch.pattern);
    }
    SetPattern(std::move(node), &all);
    return all;
  }

  void AlignOuter(const Operands& operands, bool at_sites) {
    if (at_sites) return mover_.Align(operands);
    mover_.Collect(&operands.left, operands.of_left);
    mover_.Collect(&operands.right, operands.of_right);
  }

  Relation PlanOuter(OwnedPattern node, const Demand& above) {
    Pattern *const first = node->children[0].get(), *const second = node->children[1].get();
    const VarSet shared = Intersection(InScope(*first), InScope(*second));
    const Demand demand = WithVariables(WithExpressionsOf(*node, above), shared);
    const bool subtracts = node->kind == PatternKind::kMinus;
    const Demand of_right = subtracts ? Demand{.variables = shared, .duplicates = false} : demand;
    Relation left = PlanPattern(TakeNode(first), demand);
    Relation right = PlanPattern(TakeNode(second), of_right);
    const Operands operands{left, right, demand, of_right, /*outer=*/true};
    AlignOuter(operands, RunsAtSites(*node));
    left.rows =
        subtracts ? left.rows * kConditionShare : std::max(left.rows, operands.JoinedRows());
    if (!subtracts) left.distinct.merge(right.distinct);
    *second = std::move(*right.pattern);
    return Below(std::move(node), first, std::move(left));
  }

  // The filter at the top of an EXISTS may read the outer row, so it stays where it is. One that
  // has tables does not read that row.
  void PlanExists(Pattern* tested, const Demand& of_left, Relation* left) {
    const bool has_filter = tested->kind == PatternKind::kFilter && !HasTables(*tested->condition);
    Demand of_right{.variables = InScope(*left->pattern), .duplicates = false};
    if (has_filter) of_right = WithExpressionsOf(*tested, of_right);
    Pattern* const body = has_filter ? tested->children[0].get() : tested;
    Relation right = PlanPattern(TakeNode(body), of_right);
    AlignOuter({*left, right, of_left, of_right, /*outer=*/true},
               !has_filter || RunsAtSites(*tested));
    *body = std::move(*right.pattern);
  }

  Relation PlanFilteredJoin(OwnedPattern node, Demand demand, GroupAbove* group = nullptr) {
    Conjuncts all, early, late;
    if (node->kind == PatternKind::kFilter) {
      TakeConjuncts(std::move(node->condition), &all);
      node = OwnedPattern(std::move(node->children[0]));
    }
    for (OwnedExpression& conjunct : all) {
      if (RunsAtSites(*conjunct)) {
        early.push_back(std::move(conjunct));
        continue;
      }
      demand = WithVariables(demand, VariablesOf(*conjunct));
      demand.duplicates = demand.duplicates || !IsDeterministic(*conjunct);
      late.push_back(std::move(conjunct));
    }
    Relation joined =
        PlanJoin(node.get(), demand, std::move(early), late.empty() ? group : nullptr);
    for (OwnedExpression& conjunct : late) {
      if (Pattern* const tested = TestedTables(*conjunct)) {
        PlanExists(tested, demand, &joined);
      } else {
        mover_.Collect(&joined, demand);
      }
      AddCondition(std::move(conjunct), &joined);
    }
    return joined;
  }

  // Applies each condition as soon as its variables are bound.
  Relation PlanJoin(Pattern* join, Demand demand, Conjuncts conditions, GroupAbove* group) {
    std::vector<Pattern*> nodes;
    CollectJoinOperands(setting_.partitioner, join, &nodes);
    const Demand of_operands = DemandOfOperands(demand, nodes, conditions);
    std::vector<Relation> relations;
    relations.reserve(nodes.size());
    for (Pattern* const node : nodes) relations.push_back(PlanPattern(TakeNode(node), of_operands));
    while (true) {
      nodes.clear();
      for (Relation& relation : relations) {
        for (OwnedExpression& condition : conditions) {
          if (relations.size() == 1 ||
              IsSubset(VariablesOf(*condition), Certain(*relation.pattern)))
            AddCondition(std::exchange(condition, nullptr), &relation);
        }
        std::erase(conditions, nullptr);
        nodes.push_back(relation.pattern.get());
      }
      if (relations.size() == 1) return std::move(relations.front());
      const VarSet joined = DemandOfOperands({}, nodes, conditions).variables;
      const Demand of_pair = WithVariables(demand, joined);
      const auto [first, second] = CheapestPair(of_pair, &relations);
      Operands pair{relations[first], relations[second], of_pair, of_pair};
      Relation* const moved =
          group != nullptr && !group->is_split ? mover_.ShuffledFirst(pair) : nullptr;
      if (moved != nullptr && GroupBeforeMove(joined, group, moved)) {
        demand = DemandBelow(*group->node, {});
        pair.of_left = pair.of_right = WithVariables(demand, joined);
      }
      JoinIntoLeft(pair);
      relations.erase(relations.begin() + static_cast<ptrdiff_t>(second));
    }
  }

  static Demand DemandOfOperands(Demand demand, const std::vector<Pattern*>& operands,
                                 const Conjuncts& conditions) {
    for (const OwnedExpression& condition : conditions)
      demand = WithVariables(demand, VariablesOf(*condition));
    return WithVariables(demand, SharedVariables(operands));
  }

  // The result counts too, because it may have to move for the next join.
  std::pair<size_t, size_t> CheapestPair(const Demand& demand,
                                         std::vector<Relation>* relations) const {
    std::tuple<bool, double, size_t, size_t> best(true, std::numeric_limits<double>::infinity(), 0,
                                                  1);
    for (size_t i = 0; i < relations->size(); ++i) {
      for (size_t j = i + 1; j < relations->size(); ++j) {
        const Operands pair{(*relations)[i], (*relations)[j], demand, demand};
        const double row_bytes =
            (pair.left.BytesOf(demand.variables) + pair.right.BytesOf(demand.variables)) /
            std::max(1.0, pair.left.rows + pair.right.rows);
        best = std::min(best, {pair.Keys().empty(),
                               mover_.CostToAlign(pair) + pair.JoinedRows() * row_bytes, i, j});
      }
    }
    const auto [is_product, cost, first, second] = best;
    return {first, second};
  }

  void JoinIntoLeft(const Operands& pair) {
    Relation &left = pair.left, &right = pair.right;
    mover_.Align(pair);
    const double rows = pair.JoinedRows();
    std::map<Var, double> distinct;
    for (const Relation* const side : {&left, &right}) {
      for (const Var variable : InScope(*side->pattern)) {
        double& values = distinct.try_emplace(variable, rows).first->second;
        values = std::min(values, side->DistinctOf(variable));
      }
    }
    left.rows = rows;
    left.distinct = std::move(distinct);
    SetPattern(JoinPatterns(std::move(left.pattern), std::move(right.pattern)), &left);
  }

  const JoinSetting& setting_;
  JoinPlan* const plan_;
  RowMover mover_;
};

}  // namespace

JoinPlan PlanDistributedJoin(const Query& query, const JoinSetting& setting) {
  JoinPlan plan{.variables = query.variables};
  plan.residual = DistributedPlanner(setting, &plan).PlanQuery(query);
  return plan;
}

}  // namespace quadraft::sparql
