// Plans joins, OPTIONAL, MINUS and EXISTS.
//
// The operand that is expected to have the fewest rows comes first. While the operands are small,
// the asking node fetches them, and their true values restrict the others. The large ones stay at
// the sites, and the mover aligns them pair by pair.
#include <algorithm>
#include <limits>
#include <tuple>

#include "sparql/algebra/walk.h"
#include "sparql/distributed/distributed_planner.h"
#include "sparql/fragment/locality.h"
#include "sparql/fragment/star_form.h"

namespace quadraft::sparql {
namespace {

// An operand with at most so many rows comes next without estimates of the others.
constexpr double kObviousRowsMax = 100;
// An operand with more rows is fetched first only if its values leave at most this share of
// another.
constexpr double kAlwaysFetchedRowsMax = 256, kRestrictedShareMax = 0.5;

// Appends the pairs of variables that a condition requires to be equal.
void AddEqualities(const Expression& condition, std::vector<std::pair<Var, Var>>* pairs) {
  if (condition.kind == ExpressionKind::kAnd) {
    for (const OwnedExpression& operand : condition.args) AddEqualities(*operand, pairs);
  }
  const auto is_variable = [](const auto& arg) { return arg->kind == ExpressionKind::kVariable; };
  if ((condition.kind == ExpressionKind::kEqual || condition.function == "SAMETERM") &&
      std::ranges::all_of(condition.args, is_variable)) {
    pairs->emplace_back(condition.args[0]->variable, condition.args[1]->variable);
    pairs->emplace_back(condition.args[1]->variable, condition.args[0]->variable);
  }
}

std::vector<std::pair<Var, Var>> EqualitiesIn(const std::vector<OwnedExpression>& conditions) {
  std::vector<std::pair<Var, Var>> pairs;
  for (const OwnedExpression& condition : conditions) AddEqualities(*condition, &pairs);
  return pairs;
}

KeySources WithEqualKeys(KeySources keys, const std::vector<std::pair<Var, Var>>& equalities) {
  for (const auto& [from, to] : equalities) {
    const auto found = keys.find(from);
    if (found == keys.end() || keys.contains(to)) continue;
    (keys[to] = found->second).by_value = true;
  }
  return keys;
}

// Returns the variables whose keys the pattern can take, directly or by an equality.
VarSet WantedBy(const Pattern& pattern, const std::vector<std::pair<Var, Var>>& equalities) {
  VarSet wanted = Certain(pattern);
  for (const auto& [from, to] : equalities) {
    if (Contains(wanted, to)) wanted = Union(wanted, {from});
  }
  return wanted;
}

// Returns true if LIMIT or HAVING drops rows, so that the tables below have far more keys.
bool DropsRows(const Pattern& pattern, bool filtered = false) {
  if (pattern.limit || (filtered && pattern.kind == PatternKind::kGroup)) return true;
  return pattern.children.size() == 1 &&
         DropsRows(*pattern.children[0], filtered || pattern.kind == PatternKind::kFilter);
}

// Returns the pattern of an EXISTS that can be planned as a join, or null for any other conjunct.
Pattern* JoinedTestOf(const Expression& conjunct, const VarSet& outer) {
  const Expression& test = conjunct.kind == ExpressionKind::kNot ? *conjunct.args[0] : conjunct;
  if (test.pattern == nullptr) return nullptr;
  const bool joins = AnyPattern(test, [](const Pattern& part) { return part.table != nullptr; }) ||
                     RunsAsSemiJoin(conjunct, outer);
  return joins ? test.pattern.get() : nullptr;
}

Demand DemandOfOperands(Demand demand, const std::vector<Pattern*>& operands,
                        const std::vector<OwnedExpression>& conditions) {
  for (const OwnedExpression& condition : conditions)
    demand.variables = Union(demand.variables, VariablesOf(*condition));
  demand.variables = Union(demand.variables, SharedVariables(operands));
  return demand;
}

}  // namespace

Relation DistributedPlanner::PlanOuter(OwnedPattern node, const Demand& above, KeySources keys) {
  Pattern *const first = node->children[0].get(), *const second = node->children[1].get();
  const VarSet shared = Intersection(InScope(*first), InScope(*second));
  const Demand demand = WithVariables(WithExpressionsOf(*node, above), shared);
  const bool subtracts = node->kind == PatternKind::kMinus;
  const Demand of_right = subtracts ? Demand{.variables = shared, .duplicates = false} : demand;
  Relation left = PlanFilteredJoin(TakeNode(first), demand, keys, {.moves = true});
  Relation right = PlanRightSide(TakeNode(second), of_right, node->condition.get(),
                                 RunsAtSites(*node), demand, std::move(keys), &left);
  const Operands operands{left, right, demand, of_right};
  // Without a shared variable, a condition decides which rows match.
  if (subtracts) {
    left.rows *= kConditionShare;
  } else if (!operands.Keys().empty() || node->condition == nullptr) {
    left.rows = std::max(left.rows, operands.JoinedRows());
  }
  if (!subtracts) left.distinct.merge(right.distinct);
  *second = std::move(*right.pattern);
  return Below(std::move(node), first, std::move(left));
}

// Plans the side whose rows each left row must meet, and aligns the two. `condition` may be null.
Relation DistributedPlanner::PlanRightSide(OwnedPattern pattern, const Demand& of_right,
                                           const Expression* condition, bool at_sites,
                                           const Demand& of_left, KeySources keys, Relation* left) {
  Equalities equalities;
  if (condition != nullptr) AddEqualities(*condition, &equalities);
  if (!at_sites || FirstRows(*pattern, keys, /*guesses=*/true) > kOpenRows)
    mover_.Collect(left, of_left);
  if (left->central) Supply(WantedBy(*pattern, equalities), of_left, left, &keys);
  Relation right = PlanFilteredJoin(std::move(pattern), of_right,
                                    WithEqualKeys(std::move(keys), equalities), {.moves = true});
  if (at_sites) {
    mover_.Align({*left, right, of_left, of_right, /*outer=*/true});
  } else {
    mover_.Collect(&right, of_right);
  }
  return right;
}

// The conditions that read the outer row stay at the top of the EXISTS, as those of a semi-join.
void DistributedPlanner::PlanExists(Pattern* tested, const Demand& of_left, KeySources keys,
                                    Relation* left) {
  const VarSet outer = InScope(*left->pattern);
  OwnedPattern body = TakeNode(tested);
  Conjuncts conjuncts;
  if (body->kind == PatternKind::kFilter) {
    TakeConjuncts(std::move(body->condition), &conjuncts);
    body = OwnedPattern(std::move(body->children[0]));
  }
  OwnedExpression own, correlated;
  for (OwnedExpression& conjunct : conjuncts) {
    const bool is_own = IsSubset(Intersection(VariablesOf(*conjunct), outer), Certain(*body));
    AddConjunct(std::move(conjunct), is_own ? &own : &correlated);
  }
  body = ToStarForm(setting_.partitioner, NewFilter(std::move(body), std::move(own)),
                    &plan_->variables);
  Demand of_right{.variables = outer, .duplicates = false};
  if (correlated != nullptr) of_right = WithVariables(of_right, VariablesOf(*correlated));
  Relation right = PlanRightSide(std::move(body), of_right, correlated.get(),
                                 correlated == nullptr || RunsAtSites(*correlated), of_left,
                                 std::move(keys), left);
  *tested = std::move(*NewFilter(std::move(right.pattern), std::move(correlated)));
}

Relation DistributedPlanner::PlanFilteredJoin(OwnedPattern node, Demand demand, KeySources keys,
                                              JoinUse use) {
  if (!keys.empty()) keys = KeysFor(std::move(keys), Certain(*node));
  Conjuncts all, late;
  if (node->kind == PatternKind::kFilter && !IsDistributive(setting_.partitioner, *node)) {
    TakeConjuncts(std::move(node->condition), &all);
    node = OwnedPattern(std::move(node->children[0]));
  }
  OpenJoin join;
  for (OwnedExpression& conjunct : all) {
    if (RunsAtSites(*conjunct)) {
      join.conditions.push_back(std::move(conjunct));
      continue;
    }
    demand = WithVariables(demand, VariablesOf(*conjunct));
    demand.duplicates = demand.duplicates || !IsDeterministic(*conjunct);
    late.push_back(std::move(conjunct));
  }
  const VarSet outer = InScope(*node);
  std::vector<Pattern*> operands;
  CollectJoinOperands(setting_.partitioner, node.get(), &operands);
  join.demand = DemandOfOperands(demand, operands, join.conditions);
  join.keys = operands.size() > 1 ? AsOuter(keys) : keys;
  for (Pattern* const operand : operands) join.waiting.push_back(TakeNode(operand));
  if (!late.empty()) use = {.moves = true};
  PlanOperands(use.moves || operands.size() > 1, &join);
  Relation joined = JoinOperands(demand, use, std::move(join));
  if (use.moves && operands.size() > 1) mover_.CollectIfSmall(&joined, demand);
  // The EXISTS that gather come last, since nothing above them can supply keys or move.
  std::ranges::stable_partition(
      late, [&outer](const auto& conjunct) { return JoinedTestOf(*conjunct, outer) != nullptr; });
  for (OwnedExpression& conjunct : late) {
    if (Pattern* const tested = JoinedTestOf(*conjunct, outer)) {
      PlanExists(tested, demand, AsOuter(keys), &joined);
    } else {
      mover_.Collect(&joined, demand);
    }
    SetPattern(NewFilter(std::move(joined.pattern), std::move(conjunct)), &joined);
    joined.rows *= kConditionShare;
  }
  return joined;
}

void DistributedPlanner::PlanOperands(bool moves, OpenJoin* join) {
  while (!join->waiting.empty()) {
    const Equalities equalities = EqualitiesIn(join->conditions);
    KeySources keys = WithEqualKeys(join->keys, equalities);
    const auto next = join->waiting.begin() + static_cast<ptrdiff_t>(NextOperand(*join, keys));
    // A path must have keys to begin with, however many they are.
    const auto supplier = std::ranges::find_if(join->relations, [&](const Relation& relation) {
      return !relation.central && FirstRows(**next, keys, /*guesses=*/true) > kOpenRows &&
             !Intersection(Certain(**next), Certain(*relation.pattern)).empty();
    });
    if (supplier != join->relations.end()) {
      mover_.Collect(&*supplier, join->demand);
      SupplyOperands(supplier - join->relations.begin(), join);
      continue;
    }
    OwnedPattern operand = std::move(*next);
    join->waiting.erase(next);
    if (moves && SplitStar(*operand, keys, join)) continue;
    Relation& relation = join->relations.emplace_back(
        PlanPattern(std::move(operand), join->demand, std::move(keys)));
    if (moves && !SuppliesNothing(relation, *join) &&
        mover_.CollectIfSmall(&relation, join->demand))
      SupplyOperands(join->relations.size() - 1, join);
  }
}

// Rows that restrict no other operand would only be sent back to the sites, and as texts. The mover
// still collects them if that is cheapest.
bool DistributedPlanner::SuppliesNothing(const Relation& relation, const OpenJoin& join) const {
  const auto is_central = [](const Relation& one) { return one.central; };
  if (setting_.strategy != JoinStrategy::kByCost || setting_.estimate == nullptr ||
      relation.rows <= kAlwaysFetchedRowsMax || relation.needs_keys ||
      join.relations.size() + join.waiting.size() == 1 ||
      std::ranges::any_of(join.relations, is_central))
    return false;
  const Equalities equalities = EqualitiesIn(join.conditions);
  KeySources keys = join.keys;
  for (const Var variable : Certain(*relation.pattern))
    keys.try_emplace(variable, KeySource{.count = relation.DistinctOf(variable)});
  return std::ranges::all_of(join.waiting, [&](const OwnedPattern& operand) {
    return FirstRows(*operand, WithEqualKeys(keys, equalities), /*guesses=*/false) >
           kRestrictedShareMax *
               FirstRows(*operand, WithEqualKeys(join.keys, equalities), /*guesses=*/false);
  });
}

size_t DistributedPlanner::NextOperand(const OpenJoin& join, const KeySources& keys) const {
  std::pair<double, size_t> best;
  for (const bool guesses : {true, false}) {
    if (join.waiting.size() == 1 || setting_.estimate == nullptr) return 0;
    best.first = std::numeric_limits<double>::infinity();
    for (size_t i = 0; i < join.waiting.size(); ++i)
      best = std::min(best, {FirstRows(*join.waiting[i], keys, guesses), i});
    if (best.first <= kObviousRowsMax) break;
  }
  return best.second;
}

// Joins a relation of the asking node with the others there, and offers their values as keys.
void DistributedPlanner::SupplyOperands(size_t number, OpenJoin* join) {
  const Equalities equalities = EqualitiesIn(join->conditions);
  VarSet wanted;
  for (const OwnedPattern& operand : join->waiting)
    wanted = Union(wanted, WantedBy(*operand, equalities));
  std::vector<Relation>& relations = join->relations;
  Relation added = std::move(relations[number]);
  relations.erase(relations.begin() + static_cast<ptrdiff_t>(number));
  Supply(wanted, join->demand, &added, &join->keys, &join->conditions);
  for (Relation& other : relations) {
    const Operands pair{other, added, join->demand, join->demand, false, equalities};
    if (!other.central || pair.IsProduct()) continue;
    JoinIntoLeft(pair);
    added = std::exchange(other, {});
  }
  if (std::erase_if(relations, [](const Relation& one) { return one.pattern == nullptr; }) > 0) {
    // Only keys that the tables have are wanted here, or a large join would be evaluated for them.
    std::erase_if(wanted, [join](Var variable) { return !join->keys.contains(variable); });
    Supply(wanted, join->demand, &added, &join->keys, &join->conditions);
  }
  relations.push_back(std::move(added));
}

// The asking node evaluates the relation first if it computes the values, or selects few of them.
void DistributedPlanner::Supply(const VarSet& wanted, const Demand& demand, Relation* central,
                                KeySources* keys, Conjuncts* conditions) {
  if (!mover_.SendsKeys()) return;
  const Pattern& pattern = *central->pattern;
  const KeySources found = KeysOfTables(pattern);
  const auto gains = [&](Var variable) {
    const auto source = found.find(variable);
    return source == found.end() || DropsRows(pattern) ||
           source->second.count > std::max(kAlwaysListedKeysMax, 2 * central->rows);
  };
  if (pattern.table == nullptr &&
      std::ranges::any_of(Intersection(wanted, InScope(pattern)), gains)) {
    // A join on an equality would otherwise be evaluated as a product.
    if (conditions != nullptr) ApplyConditions(/*all=*/false, conditions, central);
    mover_.Evaluate(central, demand);
  }
  NarrowKeys(KeysOfTables(*central->pattern), keys);
}

void DistributedPlanner::ApplyConditions(bool all, Conjuncts* conditions, Relation* relation) {
  for (OwnedExpression& condition : *conditions) {
    if (!all && !IsSubset(VariablesOf(*condition), Certain(*relation->pattern))) continue;
    SetPattern(NewFilter(std::move(relation->pattern), std::exchange(condition, nullptr)),
               relation);
    relation->rows *= kConditionShare;
  }
  std::erase(*conditions, nullptr);
}

// Applies each condition as soon as its variables are bound.
Relation DistributedPlanner::JoinOperands(Demand demand, JoinUse use, OpenJoin join) {
  std::vector<Relation>& relations = join.relations;
  Conjuncts& conditions = join.conditions;
  while (true) {
    std::vector<Pattern*> nodes;
    for (Relation& relation : relations) {
      ApplyConditions(/*all=*/relations.size() == 1, &conditions, &relation);
      nodes.push_back(relation.pattern.get());
    }
    if (relations.size() == 1) return std::move(relations.front());
    const VarSet joined = DemandOfOperands({}, nodes, conditions).variables;
    const Demand of_pair = WithVariables(demand, joined);
    const Equalities equalities = EqualitiesIn(conditions);
    const auto [first, second] = CheapestPair(of_pair, equalities, &relations);
    Operands pair{relations[first], relations[second], of_pair, of_pair, false, equalities};
    pair.is_answer = use.is_answer && demand.duplicates && relations.size() == 2;
    Relation* const moved =
        use.group != nullptr && !use.group->is_split ? mover_.ShuffledFirst(pair) : nullptr;
    if (moved != nullptr && GroupBeforeMove(joined, use.group, moved)) {
      demand = DemandBelow(*use.group->node, {});
      pair.of_left = pair.of_right = WithVariables(demand, joined);
    }
    JoinIntoLeft(pair);
    relations.erase(relations.begin() + static_cast<ptrdiff_t>(second));
  }
}

// The result counts too, because it may have to move for the next join.
std::pair<size_t, size_t> DistributedPlanner::CheapestPair(const Demand& demand,
                                                           const Equalities& equalities,
                                                           std::vector<Relation>* relations) const {
  std::tuple<bool, double, size_t, size_t> best(true, std::numeric_limits<double>::infinity(), 0,
                                                1);
  for (size_t i = 0; i < relations->size() && relations->size() > 2; ++i) {
    for (size_t j = i + 1; j < relations->size(); ++j) {
      const Operands pair{(*relations)[i], (*relations)[j], demand, demand, false, equalities};
      const double row_bytes =
          (pair.left.BytesOf(demand.variables) + pair.right.BytesOf(demand.variables)) /
          std::max(1.0, pair.left.rows + pair.right.rows);
      best = std::min(
          best, {pair.IsProduct(), mover_.CostToAlign(pair) + pair.JoinedRows() * row_bytes, i, j});
    }
  }
  const auto [is_product, cost, first, second] = best;
  return {first, second};
}

void DistributedPlanner::JoinIntoLeft(const Operands& pair) {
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
  plan_->touched_rows += rows;
  if (!left.central) plan_->site_rows += rows;
  left.rows = rows;
  left.distinct = std::move(distinct);
  SetPattern(JoinPatterns(std::move(left.pattern), std::move(right.pattern)), &left);
}

}  // namespace quadraft::sparql
