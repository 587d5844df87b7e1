#include "sparql/planner/prune_columns.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "sparql/planner/graph_columns.h"
#include "sparql/planner/plan_nodes.h"
#include "sparql/planner/planned_search.h"

namespace quadraft::sparql {
namespace {

void AddVars(const std::vector<Var>& more, std::vector<Var>* vars) {
  vars->insert(vars->end(), more.begin(), more.end());
}

VarSet ConditionVars(const Plan& plan) {
  std::vector<Var> vars;
  for (const PlannedFilter& filter : plan.conditions)
    AddVars(ColumnsReadBy(*filter.expression, filter.scope), &vars);
  return MakeSet(std::move(vars));
}

void AddGroupInputs(const Plan& plan, std::vector<Var>* vars) {
  using Role = PlannedAggregate::Role;
  AddVars(plan.pattern->group_keys, vars);
  for (const PlannedAggregate& aggregate : plan.aggregates) {
    const Expression& expression = *aggregate.expression;
    if (aggregate.role == Role::kMerge) {
      AddVars({aggregate.partial, aggregate.partial_count}, vars);
    } else if (aggregate.role != Role::kCountRows) {
      const bool reads_whole_rows = expression.args.empty() && expression.distinct;
      AddVars(reads_whole_rows ? plan.children[0]->vars : VariablesOf(expression), vars);
    }
  }
}

// Returns the variables that the operator itself reads from its children.
VarSet InputsOf(const Plan& plan) {
  std::vector<Var> vars = Union(ConditionVars(plan), QuadVars(plan.quad));
  for (const auto& [var, id] : plan.restrictions) vars.push_back(var);
  for (const auto& [var, expression] : plan.extensions)
    AddVars(ColumnsReadBy(*expression, plan.scope), &vars);
  for (const EqualSides& sides : plan.equal)
    AddVars(Union(VariablesOf(*sides.left), VariablesOf(*sides.right)), &vars);
  if (plan.bindings != nullptr) AddVars(plan.bindings->vars, &vars);
  if (plan.search != nullptr) AddVars(plan.search->MentionedVariables(), &vars);
  switch (plan.kind) {
    case PlanKind::kMergeJoin:
    case PlanKind::kHashJoin:
    case PlanKind::kBindJoin:
    case PlanKind::kMinus:
      AddVars(Intersection(MakeSet(plan.children[0]->vars), MakeSet(plan.children[1]->vars)),
              &vars);
      break;
    case PlanKind::kGroup:
      AddGroupInputs(plan, &vars);
      break;
    case PlanKind::kOrderBy:
      for (const OrderKey& key : plan.pattern->order) AddVars(VariablesOf(*key.expression), &vars);
      break;
    case PlanKind::kSort:
      vars.push_back(plan.order[0]);
      break;
    case PlanKind::kTripleTerm:
    case PlanKind::kDistinct:
    case PlanKind::kReduced:
    case PlanKind::kLeapfrogJoin:
    case PlanKind::kGraphLoop:
      for (const PlanPtr& child : plan.children) AddVars(child->vars, &vars);
      break;
    default:
      break;
  }
  return MakeSet(std::move(vars));
}

// Sets the columns of `pruned`, whose children are pruned already.
void SetColumns(const Plan& plan, const VarSet& needed, Plan* pruned) {
  switch (plan.kind) {
    case PlanKind::kScan:
    case PlanKind::kProject:
    case PlanKind::kUnion:
    case PlanKind::kMergeJoin:
    case PlanKind::kHashJoin:
    case PlanKind::kBindJoin: {
      // These operators can leave out any column. A join's conditions read its result.
      const VarSet kept = Union(needed, ConditionVars(plan));
      std::erase_if(pruned->vars, [&kept](Var var) { return !Contains(kept, var); });
      break;
    }
    case PlanKind::kGroup:
    case PlanKind::kLeapfrogJoin:
    case PlanKind::kGraphLoop:
      break;
    default:
      // The others yield the columns of their first child, and then their own.
      pruned->vars = pruned->children[0]->vars;
      pruned->vars.insert(pruned->vars.end(),
                          plan.vars.begin() + std::ssize(plan.children[0]->vars), plan.vars.end());
  }
}

}  // namespace

PlanPtr PruneColumns(const PlanPtr& plan, const VarSet& needed) {
  if (plan->children.empty() && plan->kind != PlanKind::kScan) return plan;
  auto pruned = std::make_shared<Plan>(*plan);
  const VarSet passed_on =
      plan->kind == PlanKind::kGroup ? VarSet() : Intersection(needed, MakeSet(plan->vars));
  const VarSet inputs = Union(passed_on, InputsOf(*plan));
  for (PlanPtr& child : pruned->children) {
    // Rows that may go to disk need a column.
    const bool spills = plan->kind == PlanKind::kHashJoin || plan->kind == PlanKind::kBindJoin ||
                        plan->kind == PlanKind::kOrderBy;
    const bool keeps_one =
        spills && !child->vars.empty() && Intersection(inputs, MakeSet(child->vars)).empty();
    child = PruneColumns(child, keeps_one ? VarSet{child->vars[0]} : inputs);
  }
  SetColumns(*plan, needed, pruned.get());
  const VarSet kept = MakeSet(pruned->vars);
  const auto is_gone = [&kept](Var var) { return !Contains(kept, var); };
  std::erase_if(pruned->certain, is_gone);
  pruned->order.erase(std::ranges::find_if(pruned->order, is_gone), pruned->order.end());
  pruned->distinct.clear();
  pruned->alternatives.clear();
  return pruned;
}

}  // namespace quadraft::sparql
