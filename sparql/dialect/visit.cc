#include "sparql/dialect/visit.h"

namespace quadraft::sparql {

std::vector<Expression*> OwnExpressions(Pattern* pattern) {
  std::vector<Expression*> found;
  if (pattern->condition != nullptr) found.push_back(pattern->condition.get());
  for (auto& aggregate : pattern->aggregates) found.push_back(aggregate.second.get());
  for (OrderKey& key : pattern->order) found.push_back(key.expression.get());
  for (size_t i = 0; i < found.size(); ++i) {
    for (auto& arg : found[i]->args) found.push_back(arg.get());
  }
  return found;
}

void VisitPatterns(Pattern* root, absl::FunctionRef<bool(Pattern*)> visit) {
  std::vector<Pattern*> pending = {root};
  while (!pending.empty()) {
    Pattern* const pattern = pending.back();
    pending.pop_back();
    if (pattern == nullptr || !visit(pattern)) continue;
    for (Expression* expression : OwnExpressions(pattern)) {
      pending.push_back(expression->pattern.get());
    }
    for (auto& child : pattern->children) pending.push_back(child.get());
  }
}

}  // namespace quadraft::sparql
