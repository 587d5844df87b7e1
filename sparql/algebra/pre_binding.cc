#include "sparql/algebra/pre_binding.h"

#include <algorithm>
#include <utility>

#include "sparql/algebra/clone.h"
#include "sparql/algebra/procedure_call.h"
#include "sparql/algebra/walk.h"

namespace quadraft::sparql {
namespace {

class PreBinder {
 public:
  explicit PreBinder(const Pattern& values) : values_(values) {}

  void Bind(std::unique_ptr<Pattern>* slot) {
    Pattern& pattern = **slot;
    if (pattern.call != nullptr && IsExtension(pattern.call->service))
      return Bind(pattern.children.data());
    if (!PassesValuesDown(pattern) || (SeesAllRows(pattern) && !NeedsValues(&pattern)))
      return JoinWithValues(slot);
    for (std::unique_ptr<Pattern>& child : pattern.children) {
      const bool is_first = &child == &pattern.children.front();
      if (is_first || pattern.kind == PatternKind::kUnion || NeedsValues(child.get())) Bind(&child);
    }
    BindSubqueries(pattern.condition.get());
    if (pattern.kind == PatternKind::kProject) AddVariables(&pattern.variables);
    if (pattern.kind != PatternKind::kGroup) return;
    // Without keys there is one group even if there is no solution, and a key would remove it.
    pattern.group_keys.empty() ? JoinWithValues(slot) : AddVariables(&pattern.group_keys);
  }

 private:
  bool IsBound(Var variable) const {
    return std::ranges::count(values_.value_variables, variable) > 0;
  }

  bool PassesValuesDown(const Pattern& pattern) const {
    return !pattern.children.empty() && pattern.kind != PatternKind::kService &&
           pattern.kind != PatternKind::kProcedure &&
           !(pattern.kind == PatternKind::kExtend && IsBound(pattern.variable));
  }

  // A right operand gets the values by the join with the left one, which is enough for triples.
  bool NeedsValues(Pattern* operand) const {
    bool mentions = false;
    if (operand->kind != PatternKind::kBasic)
      VisitVariables(operand, [&](const Var* variable) { mentions |= IsBound(*variable); });
    return mentions;
  }

  // EXISTS takes the values from the tested solution, but does not pass them into a subquery.
  void BindSubqueries(Expression* expression) {
    if (expression == nullptr) return;
    for (const auto& argument : expression->args) BindSubqueries(argument.get());
    const auto is_subquery = [](const Pattern& part) { return part.kind == PatternKind::kProject; };
    if (expression->pattern != nullptr && AnyPattern(*expression->pattern, is_subquery))
      Bind(&expression->pattern);
  }

  void AddVariables(std::vector<Var>* variables) const {
    for (const Var variable : values_.value_variables) {
      if (std::ranges::count(*variables, variable) == 0) variables->push_back(variable);
    }
  }

  void JoinWithValues(std::unique_ptr<Pattern>* slot) const {
    auto join = std::make_unique<Pattern>(Pattern{.kind = PatternKind::kJoin});
    join->children.push_back(ClonePattern(values_));
    join->children.push_back(std::move(*slot));
    *slot = std::move(join);
  }

  const Pattern& values_;
};

}  // namespace

bool SeesAllRows(const Pattern& pattern) {
  return pattern.kind == PatternKind::kSlice ||
         (pattern.kind == PatternKind::kGroup && pattern.group_keys.empty());
}

void PreBind(const Pattern& values, std::unique_ptr<Pattern>* pattern) {
  PreBinder(values).Bind(pattern);
}

}  // namespace quadraft::sparql
