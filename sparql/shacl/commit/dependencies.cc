#include "sparql/shacl/commit/dependencies.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "sparql/algebra/search_vocabulary.h"
#include "sparql/algebra/walk.h"
#include "sparql/shacl/vocabulary.h"
#include "sparql/update/read_patterns.h"

namespace quadraft::sparql::shacl {
namespace {

bool CallsSearch(const Expression* expression) {
  return SearchFormOf(expression->function) != SearchForm::kNone ||
         std::ranges::any_of(expression->args,
                             [](const auto& one) { return CallsSearch(one.get()); });
}

// A search or a computed relation reads other subjects than its own. Indexes change without the
// shapes, so every relation counts as computed.
bool IsStarOn(const Query& query, std::string_view name) {
  const auto found = std::ranges::find(query.variables, name);
  const VarOrTerm center = Var{static_cast<uint32_t>(found - query.variables.begin())};
  const auto leaves_center = [&center](const TriplePattern& triple) {
    return triple.subject != center || SearchFormIn(triple) != SearchForm::kNone ||
           (triple.path != nullptr && triple.path->kind != PathKind::kLink);
  };
  return !AnyPattern(*query.pattern, [&](const Pattern& part) {
    return part.kind == PatternKind::kGraph || part.call != nullptr ||
           std::ranges::any_of(part.triples, leaves_center) ||
           std::ranges::any_of(ExpressionsOf(part), CallsSearch);
  });
}

void AddPathPredicates(const Path& path, Dependencies* all) {
  if (path.kind == PathKind::kLink) all->predicates.insert(path.iri.value);
  for (const auto& part : path.args) AddPathPredicates(*part, all);
}

// The variables of a target's query are not pre-bound, so it is never a star.
void AddQueryReads(const Query& query, bool is_constraint, Dependencies* all) {
  QueryReads& reads = all->queries[&query];
  ReadPatterns patterns;
  patterns.AddWhere(*query.pattern, {.union_default_graph = true});
  reads.patterns = patterns.Take();
  for (txn::ReadPattern& pattern : reads.patterns) {
    pattern.graph.reset();
    if (pattern.predicate) all->predicates.insert(pattern.predicate->value);
    all->on_any_predicate = all->on_any_predicate || !pattern.predicate;
  }
  if (!is_constraint) return;
  if (IsStarOn(query, "this")) {
    reads.star = QueryReads::Star::kOnFocus;
  } else if (query.form == QueryForm::kAsk && IsStarOn(query, "value")) {
    reads.star = QueryReads::Star::kOnValue;
  }
}

}  // namespace

Dependencies Dependencies::Of(const Shapes& shapes) {
  Dependencies all;
  for (const Shape& shape : shapes.all) {
    const Targets& targets = shape.targets;
    all.classes.insert(targets.classes.begin(), targets.classes.end());
    for (const auto* predicates : {&targets.subjects_of, &targets.objects_of}) {
      for (const rdf::Term& predicate : *predicates) all.predicates.insert(predicate.value);
    }
    for (const Query& query : targets.queries) AddQueryReads(query, /*is_constraint=*/false, &all);
    if (shape.path != nullptr) AddPathPredicates(*shape.path, &all);
    for (const Constraint& constraint : shape.constraints) {
      const Component component = constraint.component;
      if (component == Component::kClass) all.classes.insert(constraint.terms.front());
      if (component == Component::kClosed) all.on_any_predicate = true;
      if (ComparesProperties(component)) all.predicates.insert(constraint.terms.front().value);
      if (component == Component::kSparql)
        AddQueryReads(constraint.query->query, /*is_constraint=*/true, &all);
    }
  }
  if (!all.classes.empty()) all.predicates.insert(Rdf("type").value);
  return all;
}

}  // namespace quadraft::sparql::shacl
