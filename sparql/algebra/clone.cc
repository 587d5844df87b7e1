#include "sparql/algebra/clone.h"

#include <memory>
#include <utility>
#include <vector>

// Each function takes its node apart with a structured binding, so that a new field of the algebra
// does not compile until it is copied here.
namespace quadraft::sparql {
namespace {

Pattern CloneNode(const Pattern& node);
Expression CloneNode(const Expression& node);
Path CloneNode(const Path& node);

template <typename Node>
std::unique_ptr<Node> CloneNode(const std::unique_ptr<Node>& node) {
  return node == nullptr ? nullptr : std::make_unique<Node>(CloneNode(*node));
}

TriplePattern CloneNode(const TriplePattern& node) {
  const auto& [subject, predicate, object, path, terms] = node;
  return {subject, predicate, object, CloneNode(path), terms};
}

OrderKey CloneNode(const OrderKey& node) {
  const auto& [expression, descending] = node;
  return {CloneNode(expression), descending};
}

using NamedAggregate = std::pair<Var, std::unique_ptr<Expression>>;
NamedAggregate CloneNode(const NamedAggregate& node) {
  return {node.first, CloneNode(node.second)};
}

template <typename Node>
std::vector<Node> CloneAll(const std::vector<Node>& nodes) {
  std::vector<Node> copies;
  copies.reserve(nodes.size());
  for (const Node& node : nodes) copies.push_back(CloneNode(node));
  return copies;
}

Path CloneNode(const Path& node) {
  const auto& [kind, iri, args, negated, negated_inverse] = node;
  return {kind, iri, CloneAll(args), negated, negated_inverse};
}

Expression CloneNode(const Expression& node) {
  const auto& [kind, term, variable, function, args, pattern, distinct, separator] = node;
  return {kind, term, variable, function, CloneAll(args), CloneNode(pattern), distinct, separator};
}

Pattern CloneNode(const Pattern& node) {
  const auto& [kind, children, triples, condition, variable, graph, silent, service_text, variables,
               value_variables, value_rows, group_keys, aggregates, order, offset, limit, hint,
               table, search, call] = node;
  return {kind,
          CloneAll(children),
          CloneAll(triples),
          CloneNode(condition),
          variable,
          graph,
          silent,
          service_text,
          variables,
          value_variables,
          value_rows,
          group_keys,
          CloneAll(aggregates),
          CloneAll(order),
          offset,
          limit,
          hint,
          table,
          search,
          call};
}

}  // namespace

std::unique_ptr<Pattern> ClonePattern(const Pattern& pattern) {
  return std::make_unique<Pattern>(CloneNode(pattern));
}

std::unique_ptr<Expression> CloneExpression(const Expression& expression) {
  return std::make_unique<Expression>(CloneNode(expression));
}

Query CloneQuery(const Query& query) {
  const auto& [form, variables, pattern, projection, construct, describe, entailment, dataset] =
      query;
  return {form,      variables, CloneNode(pattern), projection,
          construct, describe,  entailment,         dataset};
}

}  // namespace quadraft::sparql
