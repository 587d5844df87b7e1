// Reads text:query and qr:nearest, and Virtuoso's and Blazegraph's spellings of a text search.
#include <algorithm>
#include <utility>

#include "sparql/search/rewriter.h"
#include "sparql/search/search_call.h"

namespace quadraft::sparql {

StatusOr<OwnedPattern> SearchRewriter::RewriteListSearch(Group* group, size_t number,
                                                         SearchForm form) {
  const TriplePattern& triple = group->triples[number];
  SearchPattern search{.kind =
                           form == SearchForm::kNearest ? SearchKind::kNearest : SearchKind::kText};
  const std::vector<VarOrTerm> outputs = TakeList(group, triple.subject);
  if (outputs.empty() || outputs.size() > kSearchOutputs) {
    return InvalidArgument("the list before ", NameOfSearch(search), " has ", outputs.size(),
                           " members; it may have the subject, the score, the literal, the graph "
                           "and the property, and may end after any of them");
  }
  std::ranges::copy(outputs, search.outputs.begin());
  search.arguments = TakeList(group, triple.object);
  QR_ASSIGN_OR_RETURN(OwnedPattern supplier,
                      ArgumentSupplier(search.arguments, NameOfSearch(search)));
  return NewSearch(std::move(search), std::move(supplier));
}

// Any other predicate of Blazegraph's stays a triple, which the engine then refuses.
Status SearchRewriter::TakeBlazegraphOptions(Group* group, const VarOrTerm& literal,
                                             SearchPattern* search) const {
  search->syntax = static_cast<uint8_t>(text::TextSyntax::kAnyWord);
  for (size_t i = 0; i < group->triples.size(); ++i) {
    const TriplePattern& triple = group->triples[i];
    const auto* const predicate = std::get_if<rdf::Term>(&triple.predicate);
    if (triple.subject != literal || triple.path != nullptr || predicate == nullptr ||
        !predicate->value.starts_with(kBlazegraphSearch))
      continue;
    const std::string_view option =
        std::string_view(predicate->value).substr(kBlazegraphSearch.size());
    if (option == "relevance" && !search->outputs[kFoundScore]) {
      search->outputs[kFoundScore] = triple.object;
      group->used[i] = true;
    } else if (option == "matchAllTerms") {
      const auto* const flag = std::get_if<rdf::Term>(&triple.object);
      if (flag == nullptr || (flag->value != "true" && flag->value != "false"))
        return InvalidArgument("bds:matchAllTerms takes the constant \"true\" or \"false\"");
      if (flag->value == "true") search->syntax = static_cast<uint8_t>(text::TextSyntax::kAllWords);
      group->used[i] = true;
    }
  }
  return OkStatus();
}

// The search takes the place of the triple that has the literal as its object.
StatusOr<OwnedPattern> SearchRewriter::RewriteLiteralSearch(Group* group, size_t number,
                                                            SearchForm form) {
  const TriplePattern& triple = group->triples[number];
  SearchPattern search{.arguments = {triple.object},
                       .syntax = static_cast<uint8_t>(text::TextSyntax::kVirtuoso)};
  search.outputs[kFoundLiteral] = triple.subject;
  if (form == SearchForm::kBlazegraphSearch)
    QR_RETURN_IF_ERROR(TakeBlazegraphOptions(group, triple.subject, &search));
  QR_ASSIGN_OR_RETURN(OwnedPattern supplier,
                      ArgumentSupplier(search.arguments, NameOfSearch(search)));
  const TriplePattern* const searched = SearchedTriple(group->triples, triple);
  if (searched == nullptr) {
    const VarSet columns = Union(MakeSet(search.BoundVariables()), InScope(*supplier));
    QR_ASSIGN_OR_RETURN(OwnedPattern literals, NewSearch(std::move(search), std::move(supplier)));
    return DistinctValues(std::move(literals), columns);
  }
  search.outputs[kFoundSubject] = searched->subject;
  if (const auto* const predicate = std::get_if<rdf::Term>(&searched->predicate)) {
    search.predicates = {*predicate};
  } else {
    search.outputs[kFoundProperty] = searched->predicate;
  }
  group->used[static_cast<size_t>(searched - group->triples.data())] = true;
  return NewSearch(std::move(search), std::move(supplier));
}

}  // namespace quadraft::sparql
