#include "sparql/shacl/pattern_bytes.h"

#include "sparql/algebra/walk.h"
#include "sparql/shacl/reading_budget.h"

namespace quadraft::sparql::shacl {
namespace {

size_t BytesOfPath(const Path& path) {
  size_t bytes = sizeof(path) + HeapBytes(path.iri);
  for (const auto& part : path.args) bytes += BytesOfPath(*part);
  for (const auto* const iris : {&path.negated, &path.negated_inverse}) {
    for (const rdf::Term& iri : *iris) bytes += BytesOfTerm(iri);
  }
  return bytes;
}

size_t BytesOfPosition(const VarOrTerm& position) {
  const auto* const term = std::get_if<rdf::Term>(&position);
  return sizeof(position) + (term == nullptr ? 0 : HeapBytes(*term));
}

size_t BytesOfPositions(const auto& triple) {
  return BytesOfPosition(triple.subject) + BytesOfPosition(triple.predicate) +
         BytesOfPosition(triple.object);
}

}  // namespace

size_t BytesOfExpression(const Expression& expression) {
  size_t bytes = sizeof(expression) + HeapBytes(expression.term) + expression.function.size();
  for (const auto& argument : expression.args) bytes += BytesOfExpression(*argument);
  return bytes + (expression.pattern == nullptr ? 0 : BytesOfPattern(*expression.pattern));
}

size_t BytesOfPattern(const Pattern& pattern) {
  size_t bytes = sizeof(pattern) + BytesOfPosition(pattern.graph);
  for (const auto& child : pattern.children) bytes += BytesOfPattern(*child);
  for (const Expression* const expression : ExpressionsOf(pattern))
    bytes += BytesOfExpression(*expression);
  for (const TriplePattern& triple : pattern.triples) {
    bytes += BytesOfPositions(triple) + (triple.path == nullptr ? 0 : BytesOfPath(*triple.path));
    for (const TripleTermPattern& term : triple.terms) bytes += BytesOfPositions(term);
  }
  for (const auto& row : pattern.value_rows) {
    for (const auto& value : row) bytes += value ? BytesOfTerm(*value) : sizeof(value);
  }
  return bytes;
}

}  // namespace quadraft::sparql::shacl
