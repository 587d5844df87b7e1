#include "sparql/planner/query_traits.h"

#include <string_view>
#include <utility>
#include <vector>

#include "core/base/hash.h"
#include "sparql/algebra/search_pattern.h"
#include "sparql/planner/row_signature.h"
#include "sparql/planner/variables.h"

namespace quadraft::sparql {
namespace {

// Returns true if the slice is sorted by all selected variables, or by all keys of its groups.
bool HasTotalOrder(const Pattern& slice) {
  const Pattern* project = slice.children[0].get();
  if (project->kind == PatternKind::kDistinct) project = project->children[0].get();
  if (project->kind != PatternKind::kProject) return false;
  const Pattern& order = *project->children[0];
  if (order.kind != PatternKind::kOrderBy) return false;
  std::vector<Var> keys;
  for (const OrderKey& key : order.order) {
    if (key.expression->kind == ExpressionKind::kVariable) keys.push_back(key.expression->variable);
  }
  keys = MakeSet(std::move(keys));
  const Pattern* input = order.children[0].get();
  while (input->kind == PatternKind::kExtend || input->kind == PatternKind::kFilter)
    input = input->children[0].get();
  return IsSubset(MakeSet(project->variables), keys) ||
         (input->kind == PatternKind::kGroup && IsSubset(MakeSet(input->group_keys), keys));
}

class TraitsReader {
 public:
  QueryTraits Read(const Pattern& pattern, const Dataset& dataset) {
    Add(pattern);
    Shape(dataset.MergesAll() ? 1 : 0);
    for (const auto* graphs : {&dataset.default_graphs, &dataset.named_graphs}) {
      Shape(graphs->size());
      for (const rdf::Term& graph : *graphs) Shape(graph.value);
    }
    const bool varies = varies_ || (has_function_ && !IsDeterministic(pattern));
    return {.shape = shape_,
            .instance = static_cast<uint32_t>(instance_),
            .pins_plan = has_open_slice_ || (has_slice_ && varies),
            .resumable = !varies && !has_slice_ && !has_order_,
            .paging_key = has_slice_ ? MixHash(shape_, constants_) | 1 : 0};
  }

 private:
  void Shape(uint64_t number) { shape_ = MixHash(shape_, number); }
  void Shape(std::string_view text) { shape_ = Fingerprint64(text, shape_); }
  void Constant(const rdf::Term& term) {
    instance_ = Fingerprint64(term.value, instance_);
    constants_ = Fingerprint64(term.value, constants_);
  }

  void Add(const VarOrTerm& part, bool in_shape = false) {
    if (const Var* const var = std::get_if<Var>(&part)) return Shape(var->index);
    const auto& term = std::get<rdf::Term>(part);
    if (in_shape) return Shape(term.value);
    Shape(UINT32_MAX);
    Constant(term);
  }

  void Add(const Path& path) {
    Shape(static_cast<uint64_t>(path.kind));
    Shape(path.iri.value);
    for (const auto& arg : path.args) Add(*arg);
  }

  void Add(const Expression& expression) {
    Shape(MixHash(static_cast<uint64_t>(expression.kind), expression.variable.index));
    if (expression.kind == ExpressionKind::kTerm) Constant(expression.term);
    if (!expression.function.empty()) Shape(expression.function);
    if (expression.kind == ExpressionKind::kFunction) has_function_ = true;
    // Even a sum is rounded in the order of its rows, and MIN picks one of several equal values.
    if (expression.kind == ExpressionKind::kAggregate && expression.function != "COUNT")
      varies_ = true;
    for (const auto& arg : expression.args) Add(*arg);
    if (expression.pattern != nullptr) Add(*expression.pattern);
  }

  void Add(const Pattern& pattern) {
    Shape(MixHash(static_cast<uint64_t>(pattern.kind), pattern.children.size()));
    for (const TriplePattern& triple : pattern.triples) {
      Add(triple.subject);
      triple.path != nullptr ? Add(*triple.path) : Add(triple.predicate, /*in_shape=*/true);
      Add(triple.object);
    }
    for (const auto* vars : {&pattern.variables, &pattern.value_variables, &pattern.group_keys}) {
      for (const Var var : *vars) Shape(var.index);
    }
    for (const auto& row : pattern.value_rows) {
      for (const auto& cell : row) {
        if (cell) Constant(*cell);
      }
    }
    if (pattern.kind == PatternKind::kGraph) Add(pattern.graph);
    if (pattern.search != nullptr) {
      for (const rdf::Term& predicate : pattern.search->predicates) Shape(predicate.value);
      SearchPattern::VisitPositions(*pattern.search, [this](const VarOrTerm* one) { Add(*one); });
    }
    if (pattern.kind == PatternKind::kOrderBy) has_order_ = true;
    if (pattern.kind == PatternKind::kReduced) varies_ = true;
    if (pattern.kind == PatternKind::kSlice) {
      has_slice_ = true;
      has_open_slice_ = has_open_slice_ || !HasTotalOrder(pattern);
      instance_ = MixHash(MixHash(instance_, pattern.offset), pattern.limit.value_or(0));
    }
    if (pattern.condition != nullptr) Add(*pattern.condition);
    for (const auto& [var, aggregate] : pattern.aggregates) Add(*aggregate);
    for (const OrderKey& key : pattern.order) Add(*key.expression);
    for (const auto& child : pattern.children) Add(*child);
  }

  uint64_t shape_ = 0, instance_ = 0, constants_ = 0;
  bool has_function_ = false, has_order_ = false, has_slice_ = false;
  bool has_open_slice_ = false;  // A slice lacks a total order.
  bool varies_ = false;          // The solutions may depend on the order of the rows.
};

}  // namespace

QueryTraits TraitsOfQuery(const Pattern& pattern, const Dataset& dataset) {
  return TraitsReader().Read(pattern, dataset);
}

}  // namespace quadraft::sparql
