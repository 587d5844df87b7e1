// The predicates and functions by which a query searches, as the parser leaves them.
#ifndef QUADRAFT_SPARQL_ALGEBRA_SEARCH_VOCABULARY_H_
#define QUADRAFT_SPARQL_ALGEBRA_SEARCH_VOCABULARY_H_

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "sparql/algebra/algebra.h"

namespace quadraft::sparql {

inline constexpr std::string_view kGeoNamespace = "http://www.opengis.net/ont/geosparql#";
inline constexpr std::string_view kGeoFunctions = "http://www.opengis.net/def/function/geosparql/";
inline constexpr std::string_view kSpatialNamespace = "http://jena.apache.org/spatial#";
inline constexpr std::string_view kBlazegraphSearch = "http://www.bigdata.com/rdf/search#";
inline constexpr std::string_view kOwnFunctions = "urn:quadraft:";
inline constexpr std::string_view kLatitude = "http://www.w3.org/2003/01/geo/wgs84_pos#lat";
inline constexpr std::string_view kLongitude = "http://www.w3.org/2003/01/geo/wgs84_pos#long";
// A call of the function bif:contains becomes a triple with this predicate, which no quad can have.
inline constexpr std::string_view kContainsCall = "the function bif:contains";
// These are local names in kGeoNamespace.
inline constexpr std::string_view kSerializations[] = {"asWKT", "asGML", "asGeoJSON", "asKML"};
inline constexpr std::string_view kHasGeometry = "hasGeometry";
inline constexpr std::string_view kHasDefaultGeometry = "hasDefaultGeometry";

enum class SearchForm : uint8_t {
  kNone,
  kTextQuery,
  kVirtuosoContains,
  kBlazegraphSearch,
  kNearest,
  // These two are Jena's nearby and withinCircle, and its withinBox and intersectBox.
  kCircle,
  kBox,
  // One of GeoSPARQL's 24 relations, which is an ordinary predicate unless an index says otherwise.
  kRelation,
};

SearchForm SearchFormOf(const TriplePattern& triple);
SearchForm SearchFormOf(std::string_view iri);
// Returns the form of a step of the path that searches. Any other form goes before kRelation.
SearchForm SearchFormIn(const Path& path);
// Returns the form of the triple or of its path.
SearchForm SearchFormIn(const TriplePattern& triple);
constexpr bool IsTextSearch(SearchForm form) {
  return form >= SearchForm::kTextQuery && form <= SearchForm::kBlazegraphSearch;
}

// Returns the members of the list that begins at `head`, if the triples spell one with blank nodes.
// The numbers of those triples are appended to *cells, which may be null.
std::optional<std::vector<VarOrTerm>> ListMembers(std::span<const TriplePattern> triples,
                                                  const std::vector<std::string>* variables,
                                                  const VarOrTerm& head,
                                                  std::vector<size_t>* cells);

// Returns the triple whose object bif:contains or bds:search tests, or null.
const TriplePattern* SearchedTriple(std::span<const TriplePattern> triples,
                                    const TriplePattern& search);

// Returns the predicates that a search among `triples` may read, or nullopt if it may read any. The
// search may be a step of a path.
std::optional<std::vector<rdf::Term>> PredicatesReadBy(std::span<const TriplePattern> triples,
                                                       const TriplePattern& search);

// Returns false if the pattern has no search, and no function that an index could serve.
bool MaySearch(const Pattern& pattern);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_ALGEBRA_SEARCH_VOCABULARY_H_
