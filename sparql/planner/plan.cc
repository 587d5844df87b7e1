#include "sparql/planner/plan.h"

#include <algorithm>

#include "sparql/algebra/print.h"
#include "sparql/planner/planned_search.h"

namespace quadraft::sparql {

namespace {

std::string_view PermutationName(store::Permutation permutation) {
  constexpr std::string_view kNames[] = {"SPOG", "POSG", "OSPG", "GSPO", "GPOS", "GOSP", "PSOG", "GPSO"};
  return kNames[static_cast<size_t>(permutation)];
}

std::string VarName(Var var, const std::vector<std::string>& variables) {
  return var.index < variables.size() ? StrCat("?", variables[var.index]) : StrCat("?.", var.index);
}

std::string ExpressionText(const Expression& expression, const std::vector<std::string>& variables) {
  return expression.kind == ExpressionKind::kVariable ? VarName(expression.variable, variables) : Print(expression, variables);
}

void AppendVars(const std::vector<Var>& vars, const std::vector<std::string>& variables, std::string* out) {
  for (size_t i = 0; i < vars.size(); ++i) StrAppend(out, i == 0 ? "" : " ", VarName(vars[i], variables));
}

void AppendQuad(const QuadPattern& quad, const std::vector<std::string>& variables,
                const std::function<std::string(TermId)>& term_name, std::string* out) {
  *out += " {";
  for (const QuadSlot& slot : quad.slots) {
    if (slot.id != kNoTerm) {
      StrAppend(out, " ", term_name(slot.id));
    } else {
      StrAppend(out, " ", slot.var ? VarName(*slot.var, variables) : std::string("*"));
    }
  }
  *out += quad.merge_graphs ? " merged }" : " }";
}

void Print(const Plan& plan, const std::vector<std::string>& variables, int depth, std::string* out) {
  out->append(static_cast<size_t>(depth) * 2, ' ');
  const auto number = [](TermId id) { return StrCat("#", id); };
  StrAppend(out, PlanKindName(plan), " ", PlanDetails(plan, variables, number), " rows~", WholeEstimate(plan.rows),
            " cost~", WholeEstimate(plan.cost), "\n");
  for (const PlanPtr& child : plan.children) Print(*child, variables, depth + 1, out);
}

}  // namespace

bool Plan::Has(Var var) const { return std::find(vars.begin(), vars.end(), var) != vars.end(); }
bool Plan::IsCertain(Var var) const {
  return std::find(certain.begin(), certain.end(), var) != certain.end();
}

bool ChildStopsEarly(const Plan& plan, size_t child, bool early) {
  switch (plan.kind) {
    case PlanKind::kGroup:
    case PlanKind::kLeapfrogJoin:
    case PlanKind::kSort:
    case PlanKind::kOrderBy: return false;
    case PlanKind::kHashJoin:
    case PlanKind::kMinus: return child == 0 && early;
    case PlanKind::kSlice: return early || plan.limit.has_value();
    case PlanKind::kSearch: return false;
    default: return early;
  }
}

std::string_view PlanKindName(const Plan& plan) {
  switch (plan.kind) {
    case PlanKind::kUnit: return "unit";
    case PlanKind::kEmpty: return "empty";
    case PlanKind::kScan: return "scan";
    case PlanKind::kIndexJoin: return plan.optional ? "index left join" : "index join";
    case PlanKind::kMergeJoin: return plan.semi ? "merge semi join" : plan.anti ? "merge anti join" : plan.optional ? "merge left join" : "merge join";
    case PlanKind::kHashJoin: return plan.semi ? "hash semi join" : plan.anti ? "hash anti join" : plan.optional ? "hash left join" : "hash join";
    case PlanKind::kBindJoin: return plan.semi ? "bind semi join" : plan.anti ? "bind anti join" : plan.optional ? "bind left join" : "bind join";
    case PlanKind::kBindings: return "bindings";
    case PlanKind::kLeapfrogJoin: return "leapfrog join";
    case PlanKind::kPath: return "path";
    case PlanKind::kTripleTerm: return "triple term";
    case PlanKind::kUnion: return "union";
    case PlanKind::kMinus: return "minus";
    case PlanKind::kFilter: return "filter";
    case PlanKind::kRestrict: return "restrict";
    case PlanKind::kExtend: return "extend";
    case PlanKind::kValues: return "values";
    case PlanKind::kGroup: return plan.partial ? "partial group" : plan.sorted_input ? "sorted group" : "group";
    case PlanKind::kOrderBy: return plan.limit ? "top" : "order by";
    case PlanKind::kProject: return "project";
    case PlanKind::kDistinct: return "distinct";
    case PlanKind::kReduced: return plan.sorted_input ? "sorted distinct" : "reduced";
    case PlanKind::kSlice: return "slice";
    case PlanKind::kGraphLoop: return "graph loop";
    case PlanKind::kSort: return "sort";
    case PlanKind::kParallel: return "parallel";
    case PlanKind::kSearch:
      return std::array{"text search", "vector search", "spatial search", "best rows"}[static_cast<size_t>(plan.search->pattern->kind)];
  }
  return "?";
}

std::string PlanDetails(const Plan& plan, const std::vector<std::string>& variables,
                        const std::function<std::string(TermId)>& term_name) {
  std::string out = "[";
  AppendVars(plan.vars, variables, &out);
  out += "]";
  if (plan.kind == PlanKind::kScan) StrAppend(&out, " ", PermutationName(plan.permutation));
  if (plan.kind == PlanKind::kScan || plan.kind == PlanKind::kIndexJoin || plan.kind == PlanKind::kPath) {
    AppendQuad(plan.quad, variables, term_name, &out);
  }
  if (plan.search != nullptr) {
    out += SearchDetails(*plan.search, [&](const QuadSlot& slot) { return slot.var ? VarName(*slot.var, variables) : term_name(slot.id); });
  }
  if (!plan.order.empty()) {
    out += " ordered by ";
    AppendVars(plan.order, variables, &out);
  }
  for (const EqualSides& equal : plan.equal) StrAppend(&out, " on ", ExpressionText(*equal.left, variables), " = ", ExpressionText(*equal.right, variables));
  if (!plan.conditions.empty()) StrAppend(&out, " conditions ", plan.conditions.size());
  if (plan.morsels != 0) StrAppend(&out, " morsels ", plan.morsels);
  if (plan.offset != 0) StrAppend(&out, " offset ", plan.offset);
  if (plan.limit) StrAppend(&out, " limit ", *plan.limit);
  return out;
}

std::string PrintPlan(const Plan& plan, const std::vector<std::string>& variables) {
  std::string out;
  Print(plan, variables, 0, &out);
  return out;
}

}  // namespace quadraft::sparql
