// The spatial index and its searches, as the query engine sees them.
//
//   const auto indexer = NewGeoIndexer(definition);
//   QR_ASSIGN_OR_RETURN(auto search, NewGeoSearch(*indexer, {.function = within, .other = area}));
//   QR_ASSIGN_OR_RETURN(std::vector<search::Hit> hits, search->Find(corpus, {}, std::nullopt));
//
// Among the literals that have a quad, the hits of kTest and kWithinDistance are exactly those for
// which the SPARQL function or comparison is true, so the engine can drop the filter.
//
//   kind             score
//   kTest            0. The limit is ignored.
//   kWithinDistance  0 without a limit. With one it is the distance, and the nearest come.
//   kNearest         The distance, or NaN where the function is an error. Finding the literals that
//                    are no geometries takes one pass over all postings.
//   kLatitudes,      0. The hits are literals that may be this coordinate of a point within the
//   kLongitudes      radius, so the engine must keep the filter.
//
// Find returns ResourceExhausted if a literal that it must read has too many vertices.
#ifndef QUADRAFT_CORE_GEO_GEO_SEARCH_H_
#define QUADRAFT_CORE_GEO_GEO_SEARCH_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "core/rdf/term.h"
#include "core/search/search.h"

namespace quadraft::geo {

std::unique_ptr<search::Indexer> NewGeoIndexer(search::IndexDefinition definition);

// Returns true if the two-argument geof: test with this IRI is false for all pairs of non-empty
// geometries that do not touch.
bool ImpliesContact(std::string_view function_iri);

class KeptFigures;

struct GeoRequest {
  enum class Kind : uint8_t {
    kTest,
    kWithinDistance,
    kNearest,
    kLatitudes,
    kLongitudes
  } kind = Kind::kTest;
  // For kTest, this is the IRI of a geof: test for which ImpliesContact holds.
  std::string function;
  // The corpus's literal is the function's first argument.
  bool indexed_first = true;
  // This is the other geometry.
  rdf::Term other;
  // This is the third argument of geof:distance. There is none for geof:metricDistance.
  std::optional<rdf::Term> unit;
  // For kWithinDistance, the comparison is distance <= radius, or distance < radius.
  double radius = 0;
  bool inclusive = true;
  // Searches of one corpus may share this. It outlives them, and may be null.
  KeptFigures* kept = nullptr;
};

// `indexer` outlives the search. Returns InvalidArgument, saying why, if `other` or the unit is
// malformed, and ResourceExhausted if `other` has too many vertices.
StatusOr<std::unique_ptr<search::Search>> NewGeoSearch(const search::Indexer& indexer,
                                                       const GeoRequest& request);

}  // namespace quadraft::geo

#endif  // QUADRAFT_CORE_GEO_GEO_SEARCH_H_
