// Connects the calls of procedures with the patterns that precede them.
#include <algorithm>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "sparql/algebra/clone.h"
#include "sparql/algebra/procedure_call.h"
#include "sparql/algebra/walk.h"
#include "sparql/parser/graph_services.h"
#include "sparql/parser/parser_impl.h"

namespace quadraft::sparql {
namespace {

// A copy of a preceding pattern may contain earlier copies, so they can double with each service.
constexpr size_t kCopiedPatternsMax = 50'000;

// A pattern that precedes a call, and the graph in which it is matched.
struct Preceding {
  const Pattern* pattern;
  std::optional<VarOrTerm> graph;
};
using Context = std::vector<Preceding>;

// Returns the variables that a preceding pattern may supply: those of the arguments, and those of
// the edge pattern that are none of its columns.
std::set<Var> WantedBy(Pattern* procedure) {
  std::set<Var> wanted;
  for (size_t i = 1; i < procedure->children.size(); ++i) {
    Pattern* const edges = procedure->children[i].get();
    VisitVariables(edges, [&wanted](const Var* variable) { wanted.insert(*variable); });
    for (const Var column : edges->variables) wanted.erase(column);
  }
  const ProcedureCall& call = *procedure->call;
  for (size_t i = 0; i < call.argument_count; ++i) {
    const Var* const variable = call.positions[i] ? std::get_if<Var>(&*call.positions[i]) : nullptr;
    if (variable != nullptr) wanted.insert(*variable);
  }
  return wanted;
}

// Moves the variables that `pattern` has in scope out of *wanted, and returns them.
std::vector<Var> TakeSupplied(const Pattern& pattern, std::set<Var>* wanted) {
  std::set<Var> scope;
  CollectInScope(pattern, &scope);
  std::vector<Var> supplied;
  for (const Var variable : scope) {
    if (wanted->erase(variable) > 0) supplied.push_back(variable);
  }
  return supplied;
}

PatternPtr InGraph(PatternPtr pattern, const std::optional<VarOrTerm>& graph) {
  if (!graph) return pattern;
  pattern = MakePattern(PatternKind::kGraph, std::move(pattern));
  pattern->graph = *graph;
  return pattern;
}

// Returns the distinct values that `pattern` gives to all of `variables`.
PatternPtr DistinctArguments(PatternPtr pattern, std::vector<Var> variables) {
  std::vector<ExpressionPtr> bound;
  for (const Var variable : variables) {
    bound.push_back(MakeExpression(ExpressionKind::kFunction, MakeVariable(variable)));
    bound.back()->function = "BOUND";
  }
  pattern = MakePattern(PatternKind::kFilter, std::move(pattern));
  pattern->condition = Conjunction(std::move(bound));
  pattern = MakePattern(PatternKind::kProject, std::move(pattern));
  pattern->variables = std::move(variables);
  return MakePattern(PatternKind::kDistinct, std::move(pattern));
}

bool IsGraphCall(const Pattern& pattern) {
  return pattern.call != nullptr && !IsExtension(pattern.call->service);
}

class ArgumentBinder {
 public:
  Status Bind(PatternPtr* slot, const Context& context) {
    Pattern& pattern = **slot;
    if (pattern.kind == PatternKind::kService) return OkStatus();
    if (IsGraphCall(pattern)) return BindCall(&pattern, nullptr, context);
    if (pattern.kind == PatternKind::kProcedure) return BindExtension(&pattern, context);
    if (pattern.kind == PatternKind::kJoin && IsGraphCall(*pattern.children[1]))
      return BindJoinedCall(slot, context);
    const std::optional<VarOrTerm> outer_graph = graph_;
    if (pattern.kind == PatternKind::kGraph) graph_ = pattern.graph;
    Context inner = pattern.kind == PatternKind::kProject ? Context() : context;
    for (PatternPtr& child : pattern.children) {
      QR_RETURN_IF_ERROR(Bind(&child, inner));
      if (pattern.kind != PatternKind::kUnion) inner.push_back({child.get(), graph_});
    }
    for (const Expression* const expression : ExpressionsOf(pattern))
      QR_RETURN_IF_ERROR(BindInExists(const_cast<Expression*>(expression), inner));
    graph_ = outer_graph;
    return OkStatus();
  }

 private:
  Status BindInExists(Expression* expression, const Context& context) {
    for (const ExpressionPtr& argument : expression->args)
      QR_RETURN_IF_ERROR(BindInExists(argument.get(), context));
    if (expression->pattern == nullptr) return OkStatus();
    const bool was_in_exists = std::exchange(in_exists_, true);
    Status bound = Bind(&expression->pattern, context);
    in_exists_ = was_in_exists;
    return bound;
  }

  // The parser has given such a call its first child already.
  Status BindExtension(Pattern* procedure, const Context& context) {
    const bool is_lateral = procedure->call->service == GraphService::kLateral;
    const std::string_view name = is_lateral ? "LATERAL" : "SERVICE wikibase:label";
    if (graph_ && std::holds_alternative<Var>(*graph_)) {
      return Unimplemented(
          name, " is not supported inside GRAPH with a variable; write ",
          is_lateral ? "GRAPH ?g { ... } LATERAL { GRAPH ?g { ... } }" : "it after the GRAPH");
    }
    if (in_exists_ && is_lateral)
      return Unimplemented("LATERAL is not supported inside EXISTS; write it before the FILTER");
    for (PatternPtr& child : procedure->children) {
      const bool is_input = &child == procedure->children.data();
      PatternPtr& part = is_input ? child : child->children[0];
      const bool was_in_exists = std::exchange(in_exists_, false);
      QR_RETURN_IF_ERROR(Bind(&part, is_input ? context : Context()));
      in_exists_ = was_in_exists;
      part = InGraph(std::move(part), graph_);
    }
    return OkStatus();
  }

  // The call takes the place of the join if the left operand supplies it. So that operand is
  // evaluated only once, which matters if it has a LIMIT or a random function.
  Status BindJoinedCall(PatternPtr* join, const Context& context) {
    std::vector<PatternPtr>& operands = (*join)->children;
    QR_RETURN_IF_ERROR(Bind(operands.data(), context));
    std::set<Var> wanted = WantedBy(operands[1].get());
    if (TakeSupplied(*operands[0], &wanted).empty())
      return BindCall(operands[1].get(), nullptr, context);
    PatternPtr left = std::move(operands[0]);
    *join = PatternPtr(std::move(operands[1]));
    return BindCall(join->get(), std::move(left), context);
  }

  // `left` may be null. Arguments from further out come from copies of their patterns.
  Status BindCall(Pattern* procedure, PatternPtr left, const Context& context) {
    if (graph_ && std::holds_alternative<Var>(*graph_)) {
      return Unimplemented("SERVICE <", procedure->call->name.value,
                           "> is not supported inside GRAPH with a variable; write GRAPH inside "
                           "the service");
    }
    for (size_t i = 1; i < procedure->children.size(); ++i) {
      PatternPtr& edges = procedure->children[i]->children[0];
      QR_RETURN_IF_ERROR(Bind(&edges, {}));
      edges = InGraph(std::move(edges), graph_);
    }
    std::set<Var> wanted = WantedBy(procedure);
    auto call = std::make_shared<ProcedureCall>(*procedure->call);
    PatternPtr input;
    if (left != nullptr) {
      call->parameters = TakeSupplied(*left, &wanted);
      input = InGraph(std::move(left), graph_);
    }
    for (auto outer = context.rbegin(); outer != context.rend(); ++outer) {
      const std::vector<Var> supplied = TakeSupplied(*outer->pattern, &wanted);
      if (supplied.empty()) continue;
      QR_RETURN_IF_ERROR(CountCopy(*outer->pattern));
      PatternPtr values =
          DistinctArguments(InGraph(ClonePattern(*outer->pattern), outer->graph), supplied);
      input = input == nullptr
                  ? std::move(values)
                  : MakePattern(PatternKind::kJoin, std::move(input), std::move(values));
      call->parameters.insert(call->parameters.end(), supplied.begin(), supplied.end());
    }
    KeepOnlyParameters(procedure, &call->parameters);
    if (input != nullptr) procedure->children[0] = std::move(input);
    procedure->call = std::move(call);
    return OkStatus();
  }

  // Drops the variables that are only arguments.
  static void KeepOnlyParameters(Pattern* procedure, std::vector<Var>* supplied) {
    std::set<Var> mentioned;
    for (size_t i = 1; i < procedure->children.size(); ++i) {
      VisitVariables(procedure->children[i].get(),
                     [&mentioned](const Var* variable) { mentioned.insert(*variable); });
      for (const Var column : procedure->children[i]->variables) mentioned.erase(column);
    }
    std::erase_if(*supplied, [&mentioned](Var variable) { return !mentioned.contains(variable); });
  }

  Status CountCopy(const Pattern& pattern) {
    if (!AnyPattern(pattern, [this](const Pattern&) { return ++copied_ > kCopiedPatternsMax; }))
      return OkStatus();
    return ResourceExhausted(
        "too many graph services take their arguments from outside their groups; bind the "
        "arguments right before each service");
  }

  std::optional<VarOrTerm> graph_;
  size_t copied_ = 0;
  bool in_exists_ = false;
};

}  // namespace

Status BindProcedureArguments(std::unique_ptr<Pattern>* pattern) {
  return ArgumentBinder().Bind(pattern, {});
}

}  // namespace quadraft::sparql
