#include "sparql/planner/plan_nodes.h"

#include <algorithm>
#include <cmath>

#include "core/base/check.h"
#include "sparql/planner/filter_costs.h"
#include "sparql/planner/object_ranges.h"

namespace quadraft::sparql {

namespace {

using store::Permutation;
using store::Position;

// rows to the power of 13/16. By square roots, which IEEE 754 rounds in one way only: pow() differs
// between C libraries, and with it the plan.
double MostOf(double rows) {
  const double half = std::sqrt(rows), quarter = std::sqrt(half);
  return half * quarter * std::sqrt(std::sqrt(quarter));
}

// Guesses, where the store cannot tell: how many different values a free position of `rows` matches has.
double GuessDistinct(Position position, double rows) {
  switch (position) {
    case Position::kSubject:
      return rows;
    case Position::kObject:
      return MostOf(rows);
    case Position::kPredicate:
      return std::min(rows, 50.0);
    case Position::kGraph:
      return std::min(rows, kGuessedGraphsMax);
  }
  return rows;
}

double Selectivity(const Expression& expression) {
  switch (expression.kind) {
    case ExpressionKind::kEqual:
      return 0.1;
    case ExpressionKind::kNotEqual:
      return 0.9;
    default:
      return 0.4;
  }
}

// 1 for an equality that `join` has counted already.
double SelectivityAbove(const Plan& join, const PlannedFilter& filter) {
  const Expression& expression = *filter.expression;
  const bool counted = expression.args.size() == 2 && std::any_of(join.equal.begin(), join.equal.end(), [&](const EqualSides& pair) {
    const Expression *const first = expression.args[0].get(), *const second = expression.args[1].get();
    return (first == pair.left && second == pair.right) || (first == pair.right && second == pair.left);
  });
  return counted ? 1 : filter.selectivity >= 0 ? filter.selectivity : Selectivity(expression);
}

// How often the condition is evaluated: when rows with one value of its only variable come together, once for them (BoundExpression).
double Evaluations(const Plan& child, const PlannedFilter& condition) {
  const VarSet vars = VariablesOf(*condition.expression);
  const bool together = vars.size() == 1 && !child.order.empty() && child.order[0] == vars[0];
  return together && IsDeterministic(*condition.expression) ? DistinctOf(child, vars[0]) : child.rows;
}

// Returns the cost of a columnar plan with the conditions above it.
double ColumnFilterCost(const Plan& child, const std::vector<PlannedFilter>& conditions) {
  constexpr double kConditionCost = 0.4, kTermCost = 20, kRememberedTerms = 512;
  // A value index leaves the scan its full cost, because some query has to build the index.
  double cost = child.cost, rows = child.rows * ChooseObjectOrder(child, conditions).share;
  for (const PlannedFilter& condition : conditions) {
    if (child.kind != PlanKind::kScan || child.order.empty() || condition.seeks_on != child.order[0]) continue;
    cost -= kColumnRowCost * rows * (1 - condition.selectivity);
    rows *= condition.selectivity;
  }
  for (const PlannedFilter& condition : conditions) {
    cost += kConditionCost * rows;
    if (!IsCostly(condition)) continue;
    const VarSet vars = VariablesOf(*condition.expression);
    const bool remembered = vars.size() == 1 && DistinctOf(child, vars[0]) <= kRememberedTerms;
    cost += rows + kTermCost * std::min(rows, remembered ? kRememberedTerms : Evaluations(child, condition));
  }
  return cost;
}

// Estimated different values of an expression that the plan's rows decide.
double DistinctOf(const Plan& plan, const Expression& expression) {
  constexpr std::string_view kOfFewValues[] = {"LANG", "DATATYPE", "STRLEN", "YEAR", "MONTH", "DAY", "HOURS", "MINUTES", "SECONDS", "TIMEZONE", "TZ"};
  constexpr double kFew = 10;
  if (std::find(std::begin(kOfFewValues), std::end(kOfFewValues), expression.function) != std::end(kOfFewValues)) return kFew;
  double values = 1;
  for (const Var var : VariablesOf(expression)) values *= std::max(1.0, DistinctOf(plan, var));
  return std::min(plan.rows, values);
}

// What PlanVars has, for a plan that is asked once.
class ListedVars {
 public:
  explicit ListedVars(const Plan& plan) : plan_(plan) {}
  const Plan& plan() const { return plan_; }
  bool Has(Var var) const { return plan_.Has(var); }
  bool IsCertain(Var var) const { return plan_.IsCertain(var); }
  double Distinct(Var var) const { return DistinctOf(plan_, var); }

 private:
  const Plan& plan_;
};

// How many different values of `var` are to be met.
template <typename Vars>
double JoinValues(const Vars& left, const Plan& right, Var var, const std::optional<KnownJoin>& known) {
  return known && known->var == var ? known->values : std::max({1.0, left.Distinct(var), DistinctOf(right, var)});
}

template <typename Vars>
double JoinRows(const Vars& left, const Plan& right, const std::optional<KnownJoin>& known) {
  double rows = left.plan().rows * right.rows;
  double strongest = 1;
  double others = 1;
  for (const Var var : right.vars) {
    if (!left.Has(var)) continue;
    const double values = JoinValues(left, right, var, known);
    // Further join variables are correlated with the first: they count by their square root.
    if (values > strongest) {
      others *= std::sqrt(strongest);
      strongest = values;
    } else {
      others *= std::sqrt(values);
    }
  }
  return rows / strongest / others;
}

// The side with fewer variables is gone through.
double JoinRows(const Plan& left, const Plan& right, const std::optional<KnownJoin>& known = {}) {
  return left.vars.size() < right.vars.size() ? JoinRows(ListedVars(right), left, known) : JoinRows(ListedVars(left), right, known);
}

double HashJoinCost(const Plan& probe, const Plan& build) { return probe.cost + build.cost + probe.rows + 2 * build.rows; }
double IndexJoinCost(const Plan& left, const Plan& alone, double rows) {
  return left.cost + left.rows * (alone.columnar ? kLookupCost : kSeekCost) + rows;
}

template <typename Vars>
bool CanMerge(const Vars& left, const Plan& right) {
  const std::vector<Var>& order = left.plan().order;
  return !order.empty() && !right.order.empty() && order[0] == right.order[0] && left.IsCertain(order[0]) && right.IsCertain(order[0]);
}

template <typename Vars>
double MergeJoinCost(const Vars& left_vars, const Plan& right, double rows, const std::optional<KnownJoin>& known) {
  const Plan& left = left_vars.plan();
  // The one that is ahead gallops: the other's rows in between cost nothing.
  const double touched = std::min(left.cost, right.rows * kSeekCost + kSeekCost) + std::min(right.cost, left.rows * kSeekCost + kSeekCost);
  const bool gallops = left.children.empty() && right.children.empty() && !left.gathered && !right.gathered;
  const double below = gallops ? touched : left.cost + right.cost;
  // Rows that agree on the first variable are compared pair by pair.
  const double pairs = left.rows * right.rows / JoinValues(left_vars, right, left.order[0], known);
  if (left.columnar || right.columnar) return ColumnMergeCost(left, left.cost, right, false) + 0.5 * std::max(rows, pairs);
  return below + 0.5 * std::min(left.rows, right.rows) + std::max(rows, pairs);
}

// `plan` has the columns that SetJoinVars gives it.
void SetJoinDistinct(const Plan& left, const Plan& right, Plan* plan) {
  plan->distinct.assign(plan->vars.size(), plan->rows);
  for (size_t i = 0; i < left.distinct.size(); ++i) plan->distinct[i] = std::min(plan->rows, left.distinct[i]);
  size_t next = left.vars.size();  // Of what only the right has.
  for (size_t i = 0; i < right.vars.size(); ++i) {
    const auto found = std::find(left.vars.begin(), left.vars.end(), right.vars[i]);
    const size_t column = found == left.vars.end() ? next++ : static_cast<size_t>(found - left.vars.begin());
    if (i < right.distinct.size()) plan->distinct[column] = std::min(plan->distinct[column], right.distinct[i]);
  }
}

// The join's columns: the left ones, then those that only the right has.
void SetJoinVars(const Plan& left, const Plan& right, bool optional, Plan* plan) {
  plan->vars = left.vars;
  plan->certain = left.certain;
  for (const Var var : right.vars) {
    if (!left.Has(var)) plan->vars.push_back(var);
  }
  if (optional) return;
  for (const Var var : right.certain) {
    if (!left.IsCertain(var)) plan->certain.push_back(var);
  }
}

}  // namespace

PlanVars::PlanVars(const Plan& plan) : plan_(&plan) {
  columns_.reserve(plan.vars.size());
  certain_.reserve(plan.certain.size());
  for (size_t i = 0; i < plan.vars.size(); ++i) columns_.emplace(plan.vars[i].index, static_cast<uint32_t>(i));
  for (const Var var : plan.certain) certain_.insert(var.index);
}

double PlanVars::Distinct(Var var) const {
  const auto found = columns_.find(var.index);
  return found == columns_.end() || found->second >= plan_->distinct.size() ? plan_->rows : plan_->distinct[found->second];
}

double ColumnMergeCost(const Plan& left, double left_cost, const Plan& right, bool reads_all_left) {
  // A side that can skip costs at most a seek in each of its scans for each row of the other side.
  const auto reading = [](const Plan& side, double cost, double other_rows) {
    return side.skipping_scans == 0 ? cost : std::min(cost, side.skipping_scans * (kColumnScanCost + other_rows * kColumnSeekCost));
  };
  // Galloping passes over the rows of the longer side that lie between those of the shorter one.
  constexpr double kStepCost = 0.25, kStepsPerRow = 12;
  const double steps = std::min(left.rows + right.rows, kStepsPerRow * (reads_all_left ? left.rows : std::min(left.rows, right.rows)));
  const bool whole_left = reads_all_left || left_cost != left.cost;
  return (whole_left ? left_cost : reading(left, left_cost, right.rows)) + reading(right, right.cost, left.rows) + kStepCost * steps;
}

JoinEstimate EstimateJoin(const PlanVars& left, const Plan& right, bool by_index, const std::optional<KnownJoin>& known) {
  const Plan& plan = left.plan();
  RowSignature signature = plan.signature;
  signature.Join(right.signature);
  const double rows = signature.Corrected(plan.vars.size() < right.vars.size() ? JoinRows(plan, right, known) : JoinRows(left, right, known));
  double cost = rows + std::min(HashJoinCost(plan, right), HashJoinCost(right, plan));
  if (CanMerge(left, right)) cost = std::min(cost, MergeJoinCost(left, right, rows, known));
  if (by_index) cost = std::min(cost, IndexJoinCost(plan, right, rows));
  return {rows, cost};
}

std::shared_ptr<Plan> NewPlan(PlanKind kind, std::vector<PlanPtr> children) {
  auto plan = std::make_shared<Plan>();
  plan->kind = kind;
  plan->children = std::move(children);
  plan->signature = InheritedSignature(*plan);
  for (const PlanPtr& child : plan->children) plan->columnar = plan->columnar || child->columnar;
  plan->by_value = kind == PlanKind::kOrderBy || (kind != PlanKind::kGroup && !plan->children.empty() && plan->children[0]->by_value);
  if (plan->children.size() == 1) {  // What most operators on one input keep.
    const Plan& child = *plan->children[0];
    plan->vars = child.vars;
    plan->certain = child.certain;
    plan->order = child.order;
    plan->distinct = child.distinct;
    plan->rows = child.rows;
    plan->cost = child.cost;
  }
  return plan;
}

PlanPtr UnitPlan() { return NewPlan(PlanKind::kUnit, {}); }

PlanPtr EmptyPlan(const VarSet& vars) {
  auto plan = NewPlan(PlanKind::kEmpty, {});
  plan->vars = vars;
  plan->certain = vars;
  plan->order = vars;
  plan->distinct.assign(vars.size(), 0);
  plan->rows = 0;
  return plan;
}

double DistinctOf(const Plan& plan, Var var) {
  for (size_t i = 0; i < plan.vars.size(); ++i) {
    if (plan.vars[i] == var) return i < plan.distinct.size() ? plan.distinct[i] : plan.rows;
  }
  return plan.rows;
}

std::vector<Permutation> UsablePermutations(const QuadPattern& quad) {
  size_t constants = 0;
  for (const QuadSlot& slot : quad.slots) constants += slot.id != kNoTerm;
  std::vector<Permutation> usable;
  for (int i = 0; i < store::kPermutationCount; ++i) {
    const auto permutation = static_cast<Permutation>(i);
    const auto columns = store::PermutationColumns(permutation);
    bool prefix = true;
    for (size_t c = 0; c < constants; ++c) {
      prefix = prefix && quad.slots[static_cast<size_t>(columns[c])].id != kNoTerm;
    }
    // Merging graphs needs the equal triples of all graphs side by side: the graph last.
    if (quad.merge_graphs && columns[3] != Position::kGraph) continue;
    if (prefix) usable.push_back(permutation);
  }
  QR_CHECK(!usable.empty()) << "the six permutations serve every pattern";
  return usable;
}

store::ScanSpec SpecFor(const QuadPattern& quad, Permutation permutation) {
  store::ScanSpec spec;
  spec.permutation = permutation;
  for (const Position position : store::PermutationColumns(permutation)) {
    const QuadSlot& slot = quad.slots[static_cast<size_t>(position)];
    if (slot.id == kNoTerm) break;
    spec.prefix.push_back(slot.id);
  }
  return spec;
}

VarSet QuadVars(const QuadPattern& quad) {
  VarSet vars;
  for (const QuadSlot& slot : quad.slots) {
    if (slot.id == kNoTerm && slot.var) vars.push_back(*slot.var);
  }
  return MakeSet(std::move(vars));
}

std::vector<Var> ScanVars(const QuadPattern& quad, Permutation permutation) {
  std::vector<Var> vars;
  for (const Position position : store::PermutationColumns(permutation)) {
    const QuadSlot& slot = quad.slots[static_cast<size_t>(position)];
    if (slot.id != kNoTerm || !slot.var) continue;
    if (std::find(vars.begin(), vars.end(), *slot.var) == vars.end()) vars.push_back(*slot.var);
  }
  return vars;
}

PlanPtr MakeScan(const QuadPattern& quad, Permutation permutation, const QuadCounts& counts) {
  auto plan = NewPlan(PlanKind::kScan, {});
  plan->quad = quad;
  plan->permutation = permutation;
  plan->vars = ScanVars(quad, permutation);
  plan->certain = plan->vars;
  plan->order = plan->vars;
  plan->rows = counts.rows;
  plan->signature = PatternSignature(*plan, counts.rows);
  plan->signature.corrections = counts.corrections;
  plan->gathered = counts.gathered;
  plan->cost = counts.rows * (counts.gathered ? kGatheredRowCost : 1) + kSeekCost;
  if (counts.column_scan_cost) {
    plan->columnar = true;
    plan->skipping_scans = 1;
    plan->cost = *counts.column_scan_cost + counts.rows * kColumnRowCost;
  }
  size_t free_slots = 0;
  for (const QuadSlot& slot : quad.slots) free_slots += slot.id == kNoTerm && slot.var.has_value();
  if (free_slots > plan->vars.size())
    plan->rows = std::min(plan->rows, 1 + plan->rows * 0.1);  // A repeated variable.
  for (const Var var : plan->vars) {
    double values = plan->rows;
    for (size_t position = 0; position < 4; ++position) {
      if (quad.slots[position].var == var) {
        const auto& known = counts.distinct[position];
        values = std::min(values, known ? static_cast<double>(*known) : GuessDistinct(static_cast<Position>(position), plan->rows));
      }
    }
    plan->distinct.push_back(values);
  }
  return plan;
}

PlanPtr MakeIndexJoin(PlanPtr left, const QuadPattern& quad, const Plan& alone, bool optional, std::optional<KnownJoin> known) {
  auto plan = NewPlan(PlanKind::kIndexJoin, {left});
  plan->quad = quad;
  plan->optional = optional;
  SetJoinVars(*left, alone, optional, plan.get());
  plan->rows = JoinRows(*left, alone, known);
  if (optional) plan->rows = std::max(plan->rows, left->rows);
  optional ? plan->signature.LeftJoin(alone.signature) : plan->signature.Join(alone.signature);
  plan->rows = plan->signature.Corrected(plan->rows);
  plan->cost = IndexJoinCost(*left, alone, plan->rows);
  plan->columnar = plan->columnar || alone.columnar;
  SetJoinDistinct(*left, alone, plan.get());
  return plan;
}

PlanPtr MakePath(PlanPtr left, const QuadPattern& ends, const Path& path, double graph_rows) {
  return MakePath(std::move(left), ends, path, graph_rows, nullptr);
}

PlanPtr MakePath(PlanPtr left, const QuadPattern& ends, const Path& path, double graph_rows, const PathCounts* counts) {
  auto plan = NewPlan(PlanKind::kPath, {left});
  plan->quad = ends;
  plan->path = &path;
  bool start_known = false;
  for (const size_t position : {size_t{0}, size_t{2}}) {
    const QuadSlot& slot = ends.slots[position];
    if (slot.id != kNoTerm || left->Has(*slot.var)) {
      start_known = true;
    } else if (!plan->Has(*slot.var)) {
      plan->vars.push_back(*slot.var);
    }
    if (slot.id == kNoTerm && !plan->IsCertain(*slot.var)) plan->certain.push_back(*slot.var);
  }
  // A value that is filled in breaks the order.
  const auto is_filled = [&](Var var) { return plan->IsCertain(var) && !left->IsCertain(var); };
  plan->order.erase(std::find_if(plan->order.begin(), plan->order.end(), is_filled), plan->order.end());
  plan->signature.Join(PatternSignature(*plan, counts == nullptr ? 1 : counts->reach[ends.slots[0].id != kNoTerm ? 0 : 1]));
  if (counts != nullptr) {
    SetPathEstimates(*counts, plan.get());
    CorrectRows(plan.get(), 1);
    return plan;
  }
  const double per_row = start_known ? kGuessedReach : graph_rows * kGuessedReach;
  plan->rows = left->rows * per_row;
  // Successive rows with one start share its search.
  const bool by_start = !left->order.empty() && (left->order[0] == ends.slots[0].var || left->order[0] == ends.slots[2].var);
  const double searches = left->columnar && by_start ? std::min(left->rows, DistinctOf(*left, left->order[0])) : left->rows;
  plan->cost = left->cost + searches * per_row * (left->columnar ? kLookupCost : kSeekCost) + left->rows * (start_known ? 0 : graph_rows);
  if (left->columnar) plan->cost += plan->rows;
  plan->distinct.assign(plan->vars.size(), plan->rows);
  for (size_t i = 0; i < left->distinct.size(); ++i) plan->distinct[i] = left->distinct[i];
  CorrectRows(plan.get(), 1);
  return plan;
}

PlanPtr MakeTripleTerm(PlanPtr left, const TripleTermSlots& slots) {
  const bool take_apart = left->IsCertain(slots.term);
  const bool make = std::all_of(slots.parts.begin(), slots.parts.end(), [&](const QuadSlot& part) {
    return part.id != kNoTerm || left->IsCertain(*part.var);
  });
  if (!take_apart && (!make || left->Has(slots.term))) return nullptr;
  auto plan = NewPlan(PlanKind::kTripleTerm, {left});
  plan->triple_term = slots;
  const auto add = [&](Var var) {
    if (!plan->Has(var)) {
      plan->vars.push_back(var);
      plan->distinct.push_back(left->rows);
    }
    if (!plan->IsCertain(var)) plan->certain.push_back(var);
  };
  // Two parts or three are looked up in the dictionary, or one term is.
  plan->cost += left->rows * kSeekCost * (take_apart ? 2 : 1);
  if (!take_apart) {
    add(slots.term);
    return plan;
  }
  for (size_t i = 0; i < slots.parts.size(); ++i) {
    const QuadSlot& part = slots.parts[i];
    if (part.id != kNoTerm || left->Has(*part.var)) {
      plan->rows /= std::max(1.0, GuessDistinct(static_cast<Position>(i), left->rows));
    }
    if (part.id == kNoTerm) add(*part.var);
  }
  plan->rows = std::min(left->rows, std::max(plan->rows, 1.0));
  // A value that is filled in breaks the order.
  const bool filled = std::any_of(plan->order.begin(), plan->order.end(),
                                  [&](Var var) { return !left->IsCertain(var); });
  if (filled) plan->order.clear();
  return plan;
}

std::shared_ptr<Plan> MakeHashJoin(PlanPtr probe, PlanPtr build, bool optional, std::vector<PlannedFilter> conditions,
                                   std::vector<EqualSides> equal, std::optional<KnownJoin> known) {
  auto plan = NewPlan(PlanKind::kHashJoin, {probe, build});
  SetJoinVars(*probe, *build, optional, plan.get());
  // Probing goes row by row through the left side; a left join hands out its unmatched rows late
  // when it has conditions to check.
  if (!optional || conditions.empty()) plan->order = probe->order;
  for (const Var var : plan->order) {
    // A value filled in from the right breaks the order.
    if (!probe->IsCertain(var)) {
      plan->order.clear();
      break;
    }
  }
  plan->optional = optional;
  plan->rows = JoinRows(*probe, *build, known);
  for (const EqualSides& pair : equal) plan->rows /= std::max({1.0, DistinctOf(*probe, *pair.left), DistinctOf(*build, *pair.right)});
  RowSignature& signature = plan->signature;
  optional ? signature.LeftJoin(build->signature) : signature.Join(build->signature);
  if (!optional) {
    for (const EqualSides& pair : equal) signature.Equate(*pair.left, *pair.right);
    plan->rows = signature.Corrected(plan->rows);
  }
  const double pairs = plan->rows;  // Made, and looked at by each condition.
  if (optional) plan->rows = std::max(plan->rows, probe->rows);
  plan->equal = std::move(equal);
  for (const PlannedFilter& condition : conditions) plan->rows *= SelectivityAbove(*plan, condition);
  if (optional) plan->rows = signature.Corrected(std::max(plan->rows, probe->rows));
  plan->conditions = std::move(conditions);
  plan->cost = HashJoinCost(*probe, *build) + std::max(pairs, plan->rows);
  plan->cost += 3 * static_cast<double>(plan->conditions.size()) * pairs;
  // The key of a value needs the value.
  plan->cost += 4 * static_cast<double>(plan->equal.size()) * (probe->rows + build->rows);
  SetJoinDistinct(*probe, *build, plan.get());
  return plan;
}

VarSet BindableVars(const Plan& left, const VarSet& right_certain, std::optional<Var> loop_variable) {
  if (loop_variable && left.Has(*loop_variable) && !left.IsCertain(*loop_variable)) return {*loop_variable};
  return Intersection(MakeSet(left.certain), right_certain);
}

PlanPtr MakeBindings(const Plan& left, const VarSet& vars) {
  auto plan = NewPlan(PlanKind::kBindings, {});
  plan->vars = plan->certain = plan->order = vars;
  std::erase_if(plan->certain, [&left](Var var) { return !left.IsCertain(var); });
  double combinations = 1;
  for (const Var var : vars) {
    plan->distinct.push_back(std::max(1.0, DistinctOf(left, var)));
    combinations *= plan->distinct.back();
  }
  plan->rows = plan->cost = std::max(1.0, std::min(left.rows, combinations));
  plan->signature = left.signature;
  plan->signature.Derive(static_cast<uint64_t>(PlanKind::kBindings));
  return plan;
}

std::shared_ptr<Plan> MakeBindJoin(PlanPtr left, PlanPtr right, PlanPtr bindings, bool optional, std::vector<PlannedFilter> conditions,
                                   std::vector<EqualSides> equal) {
  std::shared_ptr<Plan> plan;
  if (optional) {
    plan = MakeHashJoin(std::move(left), std::move(right), true, std::move(conditions), std::move(equal));
  } else {  // The left rows are the table: the first answers need not wait for the whole right side.
    plan = MakeHashJoin(std::move(right), std::move(left), false, std::move(conditions), std::move(equal));
    std::swap(plan->children[0], plan->children[1]);
    plan->order.clear();  // Each round begins anew.
  }
  plan->kind = PlanKind::kBindJoin;
  // Sorting the left rows for their distinct values costs far more than reading them by column.
  constexpr double kBindingSortCost = 3;
  if (plan->columnar) plan->cost += kBindingSortCost * plan->children[0]->rows;
  plan->bindings = std::move(bindings);
  plan->cost += plan->children[0]->rows + kSeekCost;  // Left rows are kept, and the right side is opened for them.
  return plan;
}

PlanPtr MakeMergeJoin(PlanPtr left, PlanPtr right, std::optional<KnownJoin> known) {
  if (!CanMerge(ListedVars(*left), *right)) return nullptr;
  auto plan = NewPlan(PlanKind::kMergeJoin, {left, right});
  SetJoinVars(*left, *right, false, plan.get());
  plan->order = left->order;
  for (const Var var : plan->order) {
    if (left->IsCertain(var)) continue;
    plan->order = {left->order[0]};
    break;
  }
  plan->rows = plan->signature.Corrected(JoinRows(*left, *right, known));
  plan->cost = MergeJoinCost(ListedVars(*left), *right, plan->rows, known);
  if (left->skipping_scans > 0 && right->skipping_scans > 0) plan->skipping_scans = left->skipping_scans + right->skipping_scans;
  SetJoinDistinct(*left, *right, plan.get());
  return plan;
}

PlanPtr MakeFilter(PlanPtr child, std::vector<PlannedFilter> conditions) {
  if (conditions.empty()) return child;
  auto plan = NewPlan(PlanKind::kFilter, {child});
  for (const PlannedFilter& condition : conditions) plan->rows *= SelectivityAbove(*child, condition);
  for (const PlannedFilter& condition : conditions) plan->signature.Filter(*condition.expression, condition.selectivity);
  plan->rows = plan->signature.Corrected(plan->rows);
  for (double& values : plan->distinct) values = std::min(values, plan->rows);
  plan->cost = child->cost;
  // A filter tests a whole batch after each seek, so seeks save little of a costly one.
  const bool costly = std::any_of(conditions.begin(), conditions.end(), IsCostly);
  plan->skipping_scans = costly ? 0 : child->skipping_scans;
  if (child->columnar) {
    plan->cost = ColumnFilterCost(*child, conditions);
  } else {
    for (const PlannedFilter& condition : conditions) plan->cost += child->rows + 3 * Evaluations(*child, condition);
  }
  if (costly) plan->cost += ProbesCost(*child, conditions);
  plan->conditions = std::move(conditions);
  return plan;
}

PlanPtr MakeUnion(std::vector<PlanPtr> children) {
  auto plan = NewPlan(PlanKind::kUnion, std::move(children));
  plan->rows = plan->cost = 0;
  plan->vars.clear();
  plan->certain.clear();
  plan->order.clear();
  VarSet certain = MakeSet(plan->children[0]->certain);
  for (const PlanPtr& child : plan->children) {
    for (const Var var : child->vars) {
      if (!plan->Has(var)) plan->vars.push_back(var);
    }
    certain = Intersection(certain, MakeSet(child->certain));
    plan->rows += child->rows;
    plan->cost += child->cost + child->rows;
  }
  plan->certain = certain;
  plan->distinct.clear();
  for (const Var var : plan->vars) {
    double values = 0;
    for (const PlanPtr& child : plan->children)
      values += child->Has(var) ? DistinctOf(*child, var) : 0;
    plan->distinct.push_back(values);
  }
  return plan;
}

PlanPtr MakeMinus(PlanPtr left, PlanPtr right) {
  auto plan = NewPlan(PlanKind::kMinus, {left, right});
  plan->vars = left->vars;
  plan->certain = left->certain;
  plan->order = left->order;
  plan->distinct = left->distinct;
  plan->rows = left->rows;
  plan->cost = left->cost + right->cost + left->rows + right->rows;
  CorrectRows(plan.get());
  return plan;
}

}  // namespace quadraft::sparql
