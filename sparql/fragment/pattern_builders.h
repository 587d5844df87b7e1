// Adds to algebra_builders.h what the rewritings of searches and of inference share.
#ifndef QUADRAFT_SPARQL_FRAGMENT_PATTERN_BUILDERS_H_
#define QUADRAFT_SPARQL_FRAGMENT_PATTERN_BUILDERS_H_

#include <algorithm>
#include <iterator>
#include <string>
#include <utility>
#include <vector>

#include "sparql/fragment/algebra_builders.h"

namespace quadraft::sparql {

inline OwnedPattern PatternOfTriple(TriplePattern triple) {
  OwnedPattern basic = NewPattern(PatternKind::kBasic);
  basic->triples.push_back(std::move(triple));
  return basic;
}

inline OwnedPattern NewExtension(OwnedPattern child, Var variable, OwnedExpression value) {
  OwnedPattern extension = NewPattern(PatternKind::kExtend, std::move(child));
  extension->variable = variable;
  extension->condition = std::move(value);
  return extension;
}

inline OwnedExpression NewConstant(rdf::Term term) {
  OwnedExpression constant = NewExpression(ExpressionKind::kTerm);
  constant->term = std::move(term);
  return constant;
}

template <typename... Arguments>
OwnedExpression NewCall(std::string function, Arguments... arguments) {
  OwnedExpression call = NewExpression(ExpressionKind::kFunction, std::move(arguments)...);
  call->function = std::move(function);
  return call;
}

inline OwnedExpression ExpressionOf(const VarOrTerm& position) {
  const Var* const variable = std::get_if<Var>(&position);
  return variable != nullptr ? NewVariable(*variable) : NewConstant(std::get<rdf::Term>(position));
}

// Returns the join of two patterns. Either may be null, which stands for the empty pattern.
inline OwnedPattern Conjoin(OwnedPattern a, OwnedPattern b) {
  const auto is_empty = [](const Pattern& one) {
    return one.kind == PatternKind::kBasic && one.triples.empty() && one.hint == JoinHint();
  };
  if (b == nullptr) b = NewPattern(PatternKind::kBasic);
  if (a == nullptr || is_empty(*a)) return b;
  if (is_empty(*b)) return a;
  if (a->kind != PatternKind::kBasic || b->kind != PatternKind::kBasic || a->hint != b->hint)
    return NewPattern(PatternKind::kJoin, std::move(a), std::move(b));
  std::ranges::move(b->triples, std::back_inserter(a->triples));
  return a;
}

inline OwnedPattern DistinctValues(OwnedPattern pattern, std::vector<Var> variables) {
  return NewPattern(PatternKind::kDistinct,
                    NewProjection(std::move(pattern), std::move(variables)));
}

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_FRAGMENT_PATTERN_BUILDERS_H_
