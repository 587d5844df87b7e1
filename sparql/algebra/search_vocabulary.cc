#include "sparql/algebra/search_vocabulary.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "core/base/strings.h"

namespace quadraft::sparql {
namespace {

constexpr std::string_view kListFirst = "http://www.w3.org/1999/02/22-rdf-syntax-ns#first";
constexpr std::string_view kListRest = "http://www.w3.org/1999/02/22-rdf-syntax-ns#rest";
constexpr std::string_view kListEnd = "http://www.w3.org/1999/02/22-rdf-syntax-ns#nil";

constexpr std::pair<std::string_view, SearchForm> kForms[] = {
    {"http://jena.apache.org/text#query", SearchForm::kTextQuery},
    {kContainsCall, SearchForm::kVirtuosoContains},
    {"bif:contains", SearchForm::kVirtuosoContains},
    {"http://www.openlinksw.com/schemas/bif#contains", SearchForm::kVirtuosoContains},
    {"http://www.bigdata.com/rdf/search#search", SearchForm::kBlazegraphSearch},
    {"urn:quadraft:nearest", SearchForm::kNearest},
    {"http://jena.apache.org/spatial#nearby", SearchForm::kCircle},
    {"http://jena.apache.org/spatial#withinCircle", SearchForm::kCircle},
    {"http://jena.apache.org/spatial#withinBox", SearchForm::kBox},
    {"http://jena.apache.org/spatial#intersectBox", SearchForm::kBox},
};

constexpr std::string_view kRelations[] = {
    "sfEquals",   "sfDisjoint",  "sfIntersects", "sfTouches",  "sfCrosses", "sfWithin",
    "sfContains", "sfOverlaps",  "ehEquals",     "ehDisjoint", "ehMeet",    "ehOverlap",
    "ehCovers",   "ehCoveredBy", "ehInside",     "ehContains", "rcc8eq",    "rcc8dc",
    "rcc8ec",     "rcc8po",      "rcc8tppi",     "rcc8tpp",    "rcc8ntpp",  "rcc8ntppi"};

// Returns the IRI at a position, or nothing.
std::string_view IriAt(const VarOrTerm& position) {
  const auto* const term = std::get_if<rdf::Term>(&position);
  return term != nullptr && term->is_iri() ? std::string_view(term->value) : std::string_view();
}

struct ListCell {
  const TriplePattern *first = nullptr, *rest = nullptr;
};

std::map<Var, ListCell> ListCellsIn(std::span<const TriplePattern> triples) {
  std::map<Var, ListCell> cells;
  for (const TriplePattern& triple : triples) {
    const Var* const node = std::get_if<Var>(&triple.subject);
    const std::string_view predicate = IriAt(triple.predicate);
    if (node == nullptr || triple.path != nullptr ||
        (predicate != kListFirst && predicate != kListRest))
      continue;
    const TriplePattern*& known = predicate == kListFirst ? cells[*node].first : cells[*node].rest;
    if (known == nullptr) known = &triple;
  }
  return cells;
}

std::vector<rdf::Term> PredicatesOfPlaces() {
  std::vector<rdf::Term> predicates = {rdf::Term::Iri(kLatitude), rdf::Term::Iri(kLongitude)};
  for (const std::string_view name : kSerializations)
    predicates.push_back(rdf::Term::Iri(StrCat(kGeoNamespace, name)));
  for (const std::string_view name : {kHasGeometry, kHasDefaultGeometry})
    predicates.push_back(rdf::Term::Iri(StrCat(kGeoNamespace, name)));
  return predicates;
}

bool MaySearch(const Expression& expression) {
  if (expression.function.starts_with(kGeoFunctions) ||
      expression.function.starts_with(kOwnFunctions) ||
      SearchFormOf(expression.function) == SearchForm::kVirtuosoContains)
    return true;
  if (expression.pattern != nullptr) return sparql::MaySearch(*expression.pattern);
  return std::ranges::any_of(expression.args, [](const auto& arg) { return MaySearch(*arg); });
}

}  // namespace

SearchForm SearchFormOf(const TriplePattern& triple) {
  return triple.path != nullptr ? SearchForm::kNone : SearchFormOf(IriAt(triple.predicate));
}

SearchForm SearchFormIn(const Path& path) {
  SearchForm form = path.kind == PathKind::kLink ? SearchFormOf(path.iri.value) : SearchForm::kNone;
  for (const auto& step : path.args) {
    const SearchForm inner = SearchFormIn(*step);
    if (inner != SearchForm::kNone && (form == SearchForm::kNone || form == SearchForm::kRelation))
      form = inner;
  }
  return form;
}

SearchForm SearchFormIn(const TriplePattern& triple) {
  return triple.path != nullptr ? SearchFormIn(*triple.path) : SearchFormOf(triple);
}

SearchForm SearchFormOf(std::string_view iri) {
  for (const auto& [name, form] : kForms) {
    if (iri == name) return form;
  }
  const bool relates = iri.starts_with(kGeoNamespace) &&
                       std::ranges::count(kRelations, iri.substr(kGeoNamespace.size())) > 0;
  return relates ? SearchForm::kRelation : SearchForm::kNone;
}

std::optional<std::vector<VarOrTerm>> ListMembers(std::span<const TriplePattern> triples,
                                                  const std::vector<std::string>* variables,
                                                  const VarOrTerm& head,
                                                  std::vector<size_t>* cells) {
  std::vector<VarOrTerm> members;
  std::vector<size_t> used;
  std::map<Var, ListCell> all = ListCellsIn(triples);
  for (const VarOrTerm* cell = &head; IriAt(*cell) != kListEnd;) {
    const Var* const node = std::get_if<Var>(cell);
    if (node == nullptr || (variables != nullptr && !(*variables)[node->index].starts_with('.')))
      return std::nullopt;
    const auto [first, rest] = all[*node];
    // Labelled blank nodes can form a cycle.
    if (first == nullptr || rest == nullptr || used.size() >= triples.size()) return std::nullopt;
    members.push_back(first->object);
    for (const TriplePattern* const one : {first, rest})
      used.push_back(static_cast<size_t>(one - triples.data()));
    cell = &rest->object;
  }
  if (cells != nullptr) cells->insert(cells->end(), used.begin(), used.end());
  return members;
}

const TriplePattern* SearchedTriple(std::span<const TriplePattern> triples,
                                    const TriplePattern& search) {
  const auto found = std::ranges::find_if(triples, [&search](const TriplePattern& triple) {
    return triple.object == search.subject && triple.path == nullptr && triple.terms.empty() &&
           SearchFormOf(triple) == SearchForm::kNone && IriAt(triple.predicate) != kListFirst;
  });
  return found == triples.end() ? nullptr : &*found;
}

std::optional<std::vector<rdf::Term>> PredicatesReadBy(std::span<const TriplePattern> triples,
                                                       const TriplePattern& search) {
  if (search.path != nullptr && SearchFormIn(*search.path) != SearchForm::kRelation)
    return std::nullopt;
  const SearchForm form = search.path != nullptr ? SearchForm::kRelation : SearchFormOf(search);
  if (form == SearchForm::kCircle || form == SearchForm::kBox || form == SearchForm::kRelation)
    return PredicatesOfPlaces();
  std::vector<VarOrTerm> named;
  if (form == SearchForm::kTextQuery || form == SearchForm::kNearest) {
    named = ListMembers(triples, nullptr, search.object, nullptr).value_or(named);
  } else if (const TriplePattern* const searched = SearchedTriple(triples, search)) {
    named = {searched->predicate};
  }
  std::vector<rdf::Term> predicates;
  for (const VarOrTerm& member : named) {
    if (std::holds_alternative<Var>(member)) return std::nullopt;
    if (IriAt(member).empty()) break;
    predicates.push_back(std::get<rdf::Term>(member));
  }
  return predicates.empty() ? std::nullopt : std::optional(std::move(predicates));
}

bool MaySearch(const Pattern& pattern) {
  for (const TriplePattern& triple : pattern.triples) {
    if (SearchFormIn(triple) != SearchForm::kNone) return true;
  }
  for (const auto& child : pattern.children) {
    if (MaySearch(*child)) return true;
  }
  for (const OrderKey& key : pattern.order) {
    if (MaySearch(*key.expression)) return true;
  }
  for (const auto& [variable, aggregate] : pattern.aggregates) {
    if (MaySearch(*aggregate)) return true;
  }
  return pattern.condition != nullptr && MaySearch(*pattern.condition);
}

}  // namespace quadraft::sparql
