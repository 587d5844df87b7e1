// Makes the nodes of the algebra with which queries are rewritten.
#ifndef QUADRAFT_SPARQL_FRAGMENT_ALGEBRA_BUILDERS_H_
#define QUADRAFT_SPARQL_FRAGMENT_ALGEBRA_BUILDERS_H_

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/base/strings.h"
#include "sparql/algebra/algebra.h"

namespace quadraft::sparql {

using OwnedPattern = std::unique_ptr<Pattern>;
using OwnedExpression = std::unique_ptr<Expression>;

template <typename... Children>
OwnedPattern NewPattern(PatternKind kind, Children... children) {
  auto pattern = std::make_unique<Pattern>();
  pattern->kind = kind;
  (pattern->children.push_back(std::move(children)), ...);
  return pattern;
}

template <typename... Arguments>
OwnedExpression NewExpression(ExpressionKind kind, Arguments... arguments) {
  auto expression = std::make_unique<Expression>();
  expression->kind = kind;
  (expression->args.push_back(std::move(arguments)), ...);
  return expression;
}

inline OwnedExpression NewVariable(Var variable) {
  OwnedExpression expression = NewExpression(ExpressionKind::kVariable);
  expression->variable = variable;
  return expression;
}

// Adds a variable that no SELECT * and no COUNT(DISTINCT *) sees.
inline Var AddHiddenVariable(std::vector<std::string>* variables) {
  const Var variable{static_cast<uint32_t>(variables->size())};
  variables->push_back(StrCat(".", variable.index));
  return variable;
}

// Moves the operands of a condition's outer `&&`, or the condition itself, to *conjuncts.
inline void TakeConjuncts(OwnedExpression condition, std::vector<OwnedExpression>* conjuncts) {
  if (condition == nullptr) return;
  if (condition->kind != ExpressionKind::kAnd) return conjuncts->push_back(std::move(condition));
  for (OwnedExpression& operand : condition->args) TakeConjuncts(std::move(operand), conjuncts);
}

// *condition may be null, which stands for true.
inline void AddConjunct(OwnedExpression conjunct, OwnedExpression* condition) {
  if (*condition == nullptr) {
    *condition = std::move(conjunct);
  } else if ((*condition)->kind == ExpressionKind::kAnd) {
    (*condition)->args.push_back(std::move(conjunct));
  } else {
    *condition = NewExpression(ExpressionKind::kAnd, std::move(*condition), std::move(conjunct));
  }
}

// Returns `pattern` itself if the condition is null.
inline OwnedPattern NewFilter(OwnedPattern pattern, OwnedExpression condition) {
  if (condition == nullptr) return pattern;
  OwnedPattern filter = NewPattern(PatternKind::kFilter, std::move(pattern));
  filter->condition = std::move(condition);
  return filter;
}

inline OwnedPattern NewProjection(OwnedPattern pattern, std::vector<Var> variables) {
  OwnedPattern projection = NewPattern(PatternKind::kProject, std::move(pattern));
  projection->variables = std::move(variables);
  return projection;
}

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_FRAGMENT_ALGEBRA_BUILDERS_H_
