// Reads text:query and qr:nearest, and Virtuoso's and Blazegraph's spellings of a text search.
#include <algorithm>
#include <utility>

#include "sparql/algebra/clone.h"
#include "sparql/algebra/walk.h"
#include "sparql/search/rewriter.h"
#include "sparql/search/search_call.h"

namespace quadraft::sparql {
namespace {

// Appends the predicates with which a path can end. Returns false if it can end with any.
bool AddLastLinks(const Path& path, std::vector<rdf::Term>* predicates) {
  if (path.kind == PathKind::kLink) predicates->push_back(path.iri);
  if (path.kind == PathKind::kNegatedSet) return false;
  if (path.kind == PathKind::kInverse) return true;
  // The last step of a sequence may be one that can be left out.
  const bool only_last =
      path.kind == PathKind::kSequence && path.args.back()->kind == PathKind::kLink;
  return std::ranges::all_of(
      std::span(path.args).last(only_last ? 1 : path.args.size()),
      [predicates](const auto& step) { return AddLastLinks(*step, predicates); });
}

// Returns the IRIs to which a VALUES among `joined` limits a variable. None means no limit.
std::vector<rdf::Term> ListedIris(Var variable, std::span<const Pattern* const> joined) {
  for (const Pattern* const values : joined) {
    const auto found = std::ranges::find(values->value_variables, variable);
    if (found == values->value_variables.end()) continue;
    const auto column = static_cast<size_t>(found - values->value_variables.begin());
    if (std::ranges::any_of(values->value_rows, [&](const auto& row) { return !row[column]; }))
      continue;
    std::vector<rdf::Term> iris;
    for (const auto& row : values->value_rows) {
      if (row[column]->is_iri()) iris.push_back(*row[column]);
    }
    return iris;
  }
  return {};
}

// Returns the predicates whose index is one that lists its predicates.
std::vector<rdf::Term> ListedPredicates(const search::IndexCatalog& catalog) {
  std::vector<rdf::Term> predicates;
  for (const search::IndexDefinition& index : catalog.indexes) {
    for (const std::string& iri : index.predicates) {
      if (catalog.Covering(search::IndexKind::kText, iri) == &index)
        predicates.push_back(rdf::Term::Iri(iri));
    }
  }
  return predicates;
}

// Says which triples and searches have a literal as their object.
struct LiteralSources {
  void Add(const Pattern& part, const VarOrTerm& literal) {
    for (const TriplePattern& triple : part.triples) {
      if (triple.object != literal || SearchFormOf(triple) != SearchForm::kNone) continue;
      found = true;
      if (triple.path != nullptr) {
        any_predicate = !AddLastLinks(*triple.path, &predicates) || any_predicate;
      } else if (const auto* const iri = std::get_if<rdf::Term>(&triple.predicate)) {
        predicates.push_back(*iri);
      } else {
        std::vector<rdf::Term> listed;
        if (std::ranges::contains(joined, &part))
          listed = ListedIris(std::get<Var>(triple.predicate), joined);
        any_predicate = any_predicate || listed.empty();
        std::ranges::move(listed, std::back_inserter(predicates));
      }
    }
    if (part.search == nullptr || part.search->outputs[kFoundLiteral] != literal) return;
    found = true;
    any_predicate = any_predicate || part.search->predicates.empty();
    std::ranges::copy(part.search->predicates, std::back_inserter(predicates));
  }

  std::vector<const Pattern*> joined;
  bool found = false, any_predicate = false;
  std::vector<rdf::Term> predicates = {};
};

}  // namespace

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

std::vector<const Pattern*> SearchRewriter::JoinedPatterns() const {
  std::vector<const Pattern*> joined;
  for (size_t i = first_joined_neighbour_; i < neighbours_.size(); ++i)
    joined.push_back(neighbours_[i].pattern);
  for (size_t next = 0; next < joined.size(); ++next) {
    const Pattern& pattern = *joined[next];
    for (size_t i = 0; i < pattern.children.size() && PassesRowsOn(pattern, i); ++i)
      joined.push_back(pattern.children[i].get());
  }
  return joined;
}

// The indexed predicates keep their analyzers, so they are searched apart from the others.
StatusOr<OwnedPattern> SearchRewriter::NewLiteralSearch(SearchPattern search,
                                                        OwnedPattern supplier) {
  SearchPattern indexed = search;
  if (limits_.indexes != nullptr) indexed.predicates = ListedPredicates(*limits_.indexes);
  if (!search.predicates.empty() || indexed.predicates.empty())
    return NewSearch(std::move(search), std::move(supplier));
  std::optional<VarOrTerm>& property = search.outputs[kFoundProperty];
  if (!property) property = NewHiddenVariable();
  OwnedExpression is_other = NewExpression(ExpressionKind::kNotIn, ExpressionOf(*property));
  for (const rdf::Term& iri : indexed.predicates) is_other->args.push_back(NewConstant(iri));
  QR_ASSIGN_OR_RETURN(OwnedPattern of_indexed,
                      NewSearch(std::move(indexed), ClonePattern(*supplier)));
  QR_ASSIGN_OR_RETURN(OwnedPattern of_all, NewSearch(std::move(search), std::move(supplier)));
  return NewPattern(PatternKind::kUnion, std::move(of_indexed),
                    NewFilter(std::move(of_all), std::move(is_other)));
}

// The triples that bind the literal may lie in any graph, and the join with them then decides.
StatusOr<OwnedPattern> SearchRewriter::MatchingLiterals(SearchPattern search,
                                                        OwnedPattern supplier) {
  LiteralSources sources{.joined = JoinedPatterns()};
  for (const Neighbour& neighbour : neighbours_) {
    AnyPattern(*neighbour.pattern, [&](const Pattern& part) {
      sources.Add(part, search.outputs[kFoundLiteral].value_or(Var()));
      return false;
    });
  }
  const VarSet columns = Union(MakeSet(search.BoundVariables()), InScope(*supplier));
  // A literal has a score in each index that finds it, and keeps only the best.
  std::optional<VarOrTerm>& output = search.outputs[kFoundScore];
  std::optional<Var> score;
  if (output && std::holds_alternative<Var>(*output) && columns.size() > 1 &&
      output != search.outputs[kFoundLiteral] &&
      !Contains(InScope(*supplier), std::get<Var>(*output)))
    score = std::get<Var>(*std::exchange(output, VarOrTerm(NewHiddenVariable())));
  const auto one_row_each = [&, found = output](OwnedPattern matches) {
    if (!score) return DistinctValues(std::move(matches), columns);
    OwnedPattern group = NewPattern(PatternKind::kGroup, std::move(matches));
    std::ranges::remove_copy(columns, std::back_inserter(group->group_keys), *score);
    OwnedExpression best = NewExpression(ExpressionKind::kAggregate, ExpressionOf(*found));
    best->function = "MAX";
    group->aggregates.emplace_back(*score, std::move(best));
    return NewProjection(std::move(group), columns);
  };
  if (!sources.any_predicate) search.predicates = std::move(sources.predicates);
  if (!sources.found) {
    QR_ASSIGN_OR_RETURN(OwnedPattern literals,
                        NewLiteralSearch(std::move(search), std::move(supplier)));
    return one_row_each(std::move(literals));
  }
  OwnedPattern everywhere = NewPattern(PatternKind::kUnion);
  for (const GraphOfPattern& graph : {GraphOfPattern(), GraphOfPattern(NewHiddenVariable())}) {
    Operands arguments, found;
    arguments.push_back({ClonePattern(*supplier), graph_});
    QR_ASSIGN_OR_RETURN(OwnedPattern literals,
                        NewLiteralSearch(search, JoinOperands(std::move(arguments), graph)));
    found.push_back({std::move(literals), graph});
    everywhere->children.push_back(JoinOperands(std::move(found), graph_));
  }
  return one_row_each(std::move(everywhere));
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
  if (searched == nullptr) return MatchingLiterals(std::move(search), std::move(supplier));
  search.outputs[kFoundSubject] = searched->subject;
  if (const auto* const predicate = std::get_if<rdf::Term>(&searched->predicate)) {
    search.predicates = {*predicate};
  } else {
    search.outputs[kFoundProperty] = searched->predicate;
    search.predicates = ListedIris(std::get<Var>(searched->predicate), JoinedPatterns());
  }
  group->used[static_cast<size_t>(searched - group->triples.data())] = true;
  return NewLiteralSearch(std::move(search), std::move(supplier));
}

}  // namespace quadraft::sparql
