#include "sparql/search/operands.h"

#include <algorithm>
#include <utility>

#include "sparql/algebra/search_pattern.h"
#include "sparql/algebra/walk.h"

namespace quadraft::sparql {
namespace {

// A hint asks for one plan, so its triples stay together.
bool IsJoinOfTriples(const Pattern& pattern) {
  if (pattern.kind == PatternKind::kBasic)
    return !pattern.triples.empty() && pattern.hint == JoinHint();
  const auto splits = [](const OwnedPattern& child) { return IsJoinOfTriples(*child); };
  return pattern.kind == PatternKind::kSearch ||
         (pattern.kind == PatternKind::kJoin && std::ranges::all_of(pattern.children, splits));
}

void AddTripleOperands(TriplePattern triple, const GraphOfPattern& graph,
                       std::vector<std::string>* variables, Operands* operands) {
  if (triple.path == nullptr || triple.path->kind != PathKind::kSequence || !triple.terms.empty())
    return operands->push_back({PatternOfTriple(std::move(triple)), graph});
  VarOrTerm from = triple.subject;
  for (std::unique_ptr<Path>& step : triple.path->args) {
    const VarOrTerm to =
        &step == &triple.path->args.back() ? triple.object : AddHiddenVariable(variables);
    TriplePattern part{std::exchange(from, to), step->iri, to};
    if (step->kind != PathKind::kLink) part.path = std::move(step);
    AddTripleOperands(std::move(part), graph, variables, operands);
  }
}

VarSet ScopeOfOperand(const Operand& operand, bool with_graph) {
  const Var* const graph = operand.graph ? std::get_if<Var>(&*operand.graph) : nullptr;
  const VarSet scope = InScope(*operand.pattern);
  return graph != nullptr && with_graph ? Union(scope, {*graph}) : scope;
}

}  // namespace

bool ReadsStore(const Pattern& pattern) {
  return AnyPattern(pattern, [](const Pattern& part) {
    return !part.triples.empty() || part.kind == PatternKind::kGraph ||
           part.kind == PatternKind::kSearch;
  });
}

void SplitIntoOperands(OwnedPattern pattern, const GraphOfPattern& graph,
                       std::vector<std::string>* variables, Operands* operands) {
  if (pattern->kind == PatternKind::kJoin) {
    for (OwnedPattern& child : pattern->children)
      SplitIntoOperands(std::move(child), graph, variables, operands);
  } else if (pattern->kind == PatternKind::kGraph && IsJoinOfTriples(*pattern->children[0])) {
    SplitIntoOperands(std::move(pattern->children[0]), pattern->graph, variables, operands);
  } else if (pattern->kind == PatternKind::kBasic && pattern->hint == JoinHint()) {
    for (TriplePattern& triple : pattern->triples)
      AddTripleOperands(std::move(triple), graph, variables, operands);
  } else {
    operands->push_back({std::move(pattern), graph});
  }
}

OwnedPattern JoinOperands(Operands operands, const GraphOfPattern& graph) {
  Operands by_graph;
  for (Operand& operand : operands) {
    if (!ReadsStore(*operand.pattern)) operand.graph = graph;
    auto same = std::ranges::find(by_graph, operand.graph, &Operand::graph);
    if (same == by_graph.end()) same = by_graph.insert(same, {nullptr, operand.graph});
    same->pattern = Conjoin(std::move(same->pattern), std::move(operand.pattern));
  }
  OwnedPattern join = NewPattern(PatternKind::kBasic);
  for (Operand& part : by_graph) {
    if (part.graph != graph) {
      part.pattern = NewPattern(PatternKind::kGraph, std::move(part.pattern));
      part.pattern->graph = part.graph.value_or(rdf::Term::Iri(kQueryDefaultGraphName));
    }
    join = Conjoin(std::move(join), std::move(part.pattern));
  }
  return join;
}

// Operands that share only the variable of their graph are not linked.
std::vector<bool> ConnectedOperands(const Operands& operands, VarSet variables, size_t without) {
  std::vector<VarSet> scopes;
  for (const Operand& operand : operands) scopes.push_back(ScopeOfOperand(operand, false));
  std::vector<bool> chosen(operands.size(), false);
  for (bool grew = true; std::exchange(grew, false);) {
    for (size_t i = 0; i < operands.size(); ++i) {
      if (chosen[i] || i == without || Intersection(scopes[i], variables).empty()) continue;
      variables = Union(variables, scopes[i]);
      chosen[i] = grew = true;
    }
  }
  return chosen;
}

VarSet ScopeOfOperands(const Operands& operands, const std::vector<bool>& chosen) {
  VarSet scope;
  for (size_t i = 0; i < operands.size(); ++i) {
    if (chosen[i]) scope = Union(scope, ScopeOfOperand(operands[i], true));
  }
  return scope;
}

Operands TakeOperands(const std::vector<bool>& chosen, Operands* operands) {
  Operands taken;
  for (size_t i = 0; i < chosen.size(); ++i) {
    if (chosen[i]) taken.push_back(std::move((*operands)[i]));
  }
  std::erase_if(*operands, [](const Operand& operand) { return operand.pattern == nullptr; });
  return taken;
}

}  // namespace quadraft::sparql
