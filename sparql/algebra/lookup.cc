#include "sparql/algebra/lookup.h"

#include "sparql/algebra/graph_sets.h"
#include "sparql/algebra/search_vocabulary.h"

namespace quadraft::sparql {
namespace {

bool IsTerm(const VarOrTerm& part) { return std::holds_alternative<rdf::Term>(part); }

// A variable twice is a filter, and rows that it drops cost something too.
bool Twice(const VarOrTerm& a, const VarOrTerm& b) { return !IsTerm(a) && a == b; }

bool IsOneRange(const TriplePattern& triple) {
  return triple.path == nullptr && triple.terms.empty() && (IsTerm(triple.subject) || IsTerm(triple.object)) &&
         !Twice(triple.subject, triple.predicate) && !Twice(triple.predicate, triple.object) &&
         SearchFormOf(triple) == SearchForm::kNone;
}

}  // namespace

bool IsLookup(const Query& query) {
  const bool rows = query.form == QueryForm::kSelect || query.form == QueryForm::kAsk;
  if (!rows || query.entailment != Entailment::kSimple || query.dataset.set) return false;
  const Pattern* pattern = query.pattern.get();
  while (pattern->kind == PatternKind::kProject || (pattern->kind == PatternKind::kSlice && pattern->offset == 0) ||
         (pattern->kind == PatternKind::kGraph && IsTerm(pattern->graph) && !IsMergedNamedGraphs(std::get<rdf::Term>(pattern->graph)))) {
    pattern = pattern->children[0].get();
  }
  return pattern->kind == PatternKind::kBasic && pattern->triples.size() == 1 && IsOneRange(pattern->triples[0]);
}

}  // namespace quadraft::sparql
