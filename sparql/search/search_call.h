// Reads the arguments of a search, and divides its predicates among their indexes.
//
//   QR_ASSIGN_OR_RETURN(std::optional<SearchCall> call, ParseCall(pattern, arguments));
//   for (const PredicateGroup& group : call->groups) ... call->NewSearch(indexer) ...
#ifndef QUADRAFT_SPARQL_SEARCH_SEARCH_CALL_H_
#define QUADRAFT_SPARQL_SEARCH_SEARCH_CALL_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <variant>
#include <vector>

#include "core/geo/geo_search.h"
#include "core/text/text_search.h"
#include "core/vector/vector_search.h"
#include "sparql/algebra/search_pattern.h"

namespace quadraft::sparql {

// As the function of a spatial search, these find the coordinates of points near a geometry. They
// take the arguments of a distance. No parser produces them, and no node of an older release knows
// them.
inline constexpr std::string_view kLatitudesNear = "latitudes near",
                                  kLongitudesNear = "longitudes near";

// Searched predicates with one definition. Each group has its own statistics.
struct PredicateGroup {
  // This points into the pattern, and is null if the predicates have no index.
  const search::IndexDefinition* index = nullptr;
  // If there are none, all predicates are searched.
  std::vector<rdf::Term> predicates;

  friend bool operator==(const PredicateGroup&, const PredicateGroup&) = default;
};

struct SearchCall {
  std::vector<PredicateGroup> groups;
  std::variant<text::TextRequest, vectors::VectorRequest, geo::GeoRequest> request;
  std::optional<uint64_t> limit;
  // This is SearchPattern::analyzer_version.
  uint8_t analyzer_version = search::kAnalyzerVersion;

  // Returns the indexer that searches of a group use. It is null for vectors without an index.
  std::shared_ptr<const search::Indexer> NewIndexer(const PredicateGroup& group) const;
  // `indexer` outlives the result. With `exact`, a search for vectors ignores the option "probes".
  StatusOr<std::unique_ptr<search::Search>> NewSearch(const search::Indexer* indexer,
                                                      bool exact) const;
  bool is_approximate() const;
};

// Returns InvalidArgument for wrong arguments of text:query and qr:nearest. The other kinds stand
// for expressions, whose errors are values, and so they return nullopt instead.
StatusOr<std::optional<SearchCall>> ParseCall(const SearchPattern& pattern,
                                              std::span<const rdf::Term> arguments);

// Returns the kind of index that serves a search.
search::IndexKind IndexKindOf(const SearchPattern& pattern);
// Returns the metric of qr:cosine, qr:dot or qr:euclidean.
std::optional<search::Metric> MetricOfFunction(std::string_view iri);
// Returns true for geof:distance and geof:metricDistance.
bool IsDistanceFunction(std::string_view iri);
// Returns the name by which a user knows the search, for messages.
std::string_view NameOfSearch(const SearchPattern& pattern);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_SEARCH_SEARCH_CALL_H_
