#include "sparql/exec/supported.h"

#include "sparql/algebra/foreign_vocabulary.h"
#include "sparql/algebra/search_vocabulary.h"
#include "sparql/functions/registry.h"
#include "sparql/search/rewrite.h"

namespace quadraft::sparql {
namespace {

Status CheckSupportedPredicates(const TriplePattern& triple, const store::ReadView& view) {
  for (const ComputedPredicate& predicate : ComputedPredicatesOf(triple)) {
    QR_ASSIGN_OR_RETURN(const bool used, IsUsedInData(predicate, view));
    if (used) continue;
    if (SearchFormOf(triple) == SearchForm::kRelation) {
      return Unimplemented("the predicate <", predicate.iri->value,
                           "> with a literal matches only stored quads, and no quad has it. ",
                           "Compute GeoSPARQL's relations with `quadraft index create places --geo "
                           "--relations`, or use a FILTER.");
    }
    if (SearchFormOf(triple) != SearchForm::kNone) {
      return InvalidArgument("the search <", predicate.iri->value, "> takes no triple term");
    }
    return Unimplemented("the predicate <", predicate.iri->value, ">",
                         predicate.with_literal ? " with a literal" : "", " is not supported: it ",
                         "belongs to ", predicate.feature, ", and no quad has it, so the pattern ",
                         "would match nothing. Write this part in standard SPARQL.");
  }
  return OkStatus();
}

Status CheckSupportedCalls(const Expression& expression, const store::ReadView& view) {
  if (SearchFormOf(expression.function) == SearchForm::kVirtuosoContains) {
    return Unimplemented(
        "bif:contains searches stored literals, so it works only in FILTER or BIND, and its two "
        "arguments must be variables or constants; write bif:contains(?text, \"words\") without "
        "STR or another function");
  }
  if (expression.kind == ExpressionKind::kFunction) {
    QR_RETURN_IF_ERROR(ResolveFunction(expression.function, expression.args.size()).status());
  }
  for (const auto& arg : expression.args) QR_RETURN_IF_ERROR(CheckSupportedCalls(*arg, view));
  return expression.pattern == nullptr ? OkStatus() : CheckSupported(*expression.pattern, view);
}

// Checks one node of the algebra without its children.
Status CheckSupportedNode(const Pattern& pattern, const store::ReadView& view) {
  for (const TriplePattern& triple : pattern.triples) {
    QR_RETURN_IF_ERROR(CheckSupportedPredicates(triple, view));
  }
  for (const auto& [variable, aggregate] : pattern.aggregates) {
    QR_RETURN_IF_ERROR(CheckSupportedCalls(*aggregate, view));
  }
  for (const OrderKey& key : pattern.order) {
    QR_RETURN_IF_ERROR(CheckSupportedCalls(*key.expression, view));
  }
  return pattern.condition == nullptr ? OkStatus() : CheckSupportedCalls(*pattern.condition, view);
}

}  // namespace

Status CheckSupported(const Pattern& pattern, const store::ReadView& view) {
  if (pattern.kind == PatternKind::kService) return OkStatus();
  for (const auto& child : pattern.children) QR_RETURN_IF_ERROR(CheckSupported(*child, view));
  return CheckSupportedNode(pattern, view);
}

}  // namespace quadraft::sparql
