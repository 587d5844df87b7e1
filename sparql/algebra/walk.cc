#include "sparql/algebra/walk.h"

#include <algorithm>

#include "sparql/algebra/procedure_call.h"
#include "sparql/algebra/search_pattern.h"

namespace quadraft::sparql {
namespace {

void Add(const VarOrTerm& position, std::set<Var>* scope) {
  if (const Var* variable = std::get_if<Var>(&position)) scope->insert(*variable);
}

using Visit = std::function<void(Var*)>;

void VisitPosition(VarOrTerm* position, const Visit& visit) {
  if (Var* variable = std::get_if<Var>(position)) visit(variable);
}

}  // namespace

void CollectInScope(const Pattern& pattern, std::set<Var>* scope) {
  switch (pattern.kind) {
    case PatternKind::kBasic:
      for (const TriplePattern& triple : pattern.triples) {
        Add(triple.subject, scope);
        if (triple.path == nullptr) Add(triple.predicate, scope);
        Add(triple.object, scope);
        for (const TripleTermPattern& term : triple.terms) {
          for (const VarOrTerm* part : {&term.subject, &term.predicate, &term.object}) Add(*part, scope);
        }
      }
      return;
    case PatternKind::kMinus:
      return CollectInScope(*pattern.children[0], scope);
    case PatternKind::kProject:
      scope->insert(pattern.variables.begin(), pattern.variables.end());
      return;
    case PatternKind::kGroup:
      scope->insert(pattern.group_keys.begin(), pattern.group_keys.end());
      for (const auto& [variable, expression] : pattern.aggregates) scope->insert(variable);
      return;
    case PatternKind::kValues:
      scope->insert(pattern.value_variables.begin(), pattern.value_variables.end());
      return;
    case PatternKind::kExtend:
      scope->insert(pattern.variable);
      break;
    case PatternKind::kGraph:
    case PatternKind::kService:
      Add(pattern.graph, scope);
      break;
    case PatternKind::kSearch:
      for (const Var variable : pattern.search->BoundVariables()) scope->insert(variable);
      break;
    case PatternKind::kProcedure:
      for (const Var variable : pattern.call->Variables()) scope->insert(variable);
      return CollectInScope(*pattern.children[0], scope);
    default:
      break;
  }
  for (const auto& child : pattern.children) CollectInScope(*child, scope);
}

void VisitVariables(Pattern* pattern, const Visit& visit) {
  for (auto& child : pattern->children) VisitVariables(child.get(), visit);
  for (TriplePattern& triple : pattern->triples) {
    VisitPosition(&triple.subject, visit);
    if (triple.path == nullptr) VisitPosition(&triple.predicate, visit);
    VisitPosition(&triple.object, visit);
    for (TripleTermPattern& term : triple.terms) {
      visit(&term.term);
      for (VarOrTerm* part : {&term.subject, &term.predicate, &term.object}) VisitPosition(part, visit);
    }
  }
  if (pattern->condition != nullptr) VisitVariables(pattern->condition.get(), visit);
  if (pattern->kind == PatternKind::kExtend) visit(&pattern->variable);
  if (pattern->kind == PatternKind::kGraph || pattern->kind == PatternKind::kService) {
    VisitPosition(&pattern->graph, visit);
  }
  if (pattern->search != nullptr) {
    auto copy = std::make_shared<SearchPattern>(*pattern->search);
    SearchPattern::VisitPositions(*copy, [&visit](VarOrTerm* one) { VisitPosition(one, visit); });
    pattern->search = std::move(copy);
  }
  if (pattern->call != nullptr) {
    auto copy = std::make_shared<ProcedureCall>(*pattern->call);
    for (std::optional<VarOrTerm>& position : copy->positions) {
      if (position) VisitPosition(&*position, visit);
    }
    for (Var& variable : copy->parameters) visit(&variable);
    pattern->call = std::move(copy);
  }
  for (Var& variable : pattern->variables) visit(&variable);
  for (Var& variable : pattern->value_variables) visit(&variable);
  for (Var& variable : pattern->group_keys) visit(&variable);
  for (auto& [variable, expression] : pattern->aggregates) {
    visit(&variable);
    VisitVariables(expression.get(), visit);
  }
  for (OrderKey& key : pattern->order) VisitVariables(key.expression.get(), visit);
}

void VisitVariables(Expression* expression, const Visit& visit) {
  if (expression->kind == ExpressionKind::kVariable) visit(&expression->variable);
  for (auto& arg : expression->args) VisitVariables(arg.get(), visit);
  if (expression->pattern != nullptr) VisitVariables(expression->pattern.get(), visit);
}

bool ConstructsQuads(const Query& query) {
  return std::ranges::any_of(query.construct, [](const QuadTemplate& quad) {
    const auto* const graph = std::get_if<rdf::Term>(&quad.graph);
    return graph == nullptr || !graph->is_default_graph();
  });
}

std::vector<const Expression*> ExpressionsOf(const Pattern& pattern) {
  std::vector<const Expression*> expressions;
  if (pattern.condition != nullptr) expressions.push_back(pattern.condition.get());
  for (const auto& [variable, aggregate] : pattern.aggregates) expressions.push_back(aggregate.get());
  for (const OrderKey& key : pattern.order) expressions.push_back(key.expression.get());
  return expressions;
}

bool AnyPattern(const Pattern& pattern, const std::function<bool(const Pattern&)>& test) {
  const auto below = [&test](const auto& part) { return AnyPattern(*part, test); };
  return test(pattern) || std::ranges::any_of(pattern.children, below) || std::ranges::any_of(ExpressionsOf(pattern), below);
}

bool AnyPattern(const Expression& expression, const std::function<bool(const Pattern&)>& test) {
  const auto below = [&test](const auto& part) { return part != nullptr && AnyPattern(*part, test); };
  return below(expression.pattern) || std::ranges::any_of(expression.args, below);
}

}  // namespace quadraft::sparql
