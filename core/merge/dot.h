// A dot says that a site has inserted a triple into a mergeable graph, and when.
//
// It is stored as an internal quad with the same triple, so it lies in the triple's shard under
// every partitioner. The name of its graph is
//
//   urn:quadraft:internal:dots/GRAPH@SITE:TIMESTAMP     or     ...@SITE:WALL_TIME:TIMESTAMP
//
// GRAPH is a hash of the mergeable graph's IRI, and SITE the site's name, each in 16 hexadecimal
// digits. Only the dots of a predicate with the policy `last` have a wall time.
#ifndef QUADRAFT_CORE_MERGE_DOT_H_
#define QUADRAFT_CORE_MERGE_DOT_H_

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/ids.h"
#include "core/base/status.h"
#include "core/rdf/term.h"

namespace quadraft::merge {

// A site draws this at random whenever it creates or joins a graph, or is restored. It is not zero.
using SiteName = uint64_t;
// Returns 16 hexadecimal digits.
std::string HexOf(uint64_t name);

// Returns the 16 digits by which internal graphs and records know a mergeable graph.
std::string GraphIdOf(std::string_view iri);
// Returns the name of the family of internal graphs that holds the graph's dots.
rdf::Term DotFamilyOf(std::string_view iri);
// Returns true for the internal graph of a dot of any mergeable graph.
bool IsDotGraph(const rdf::Term& graph);

struct Dot {
  rdf::Term subject, predicate, object;
  SiteName site = 0;
  // The timestamp of the commit at that site. It is zero in a dot that is not committed yet.
  Timestamp at;
  // This is in microseconds since 1970, or zero.
  uint64_t wall_us = 0;
  friend auto operator<=>(const Dot&, const Dot&) = default;
};

// A dot without a timestamp gets the placeholder of core/txn/commit_placeholder.h.
rdf::Quad QuadOf(const Dot& dot, const rdf::Term& family);
// Returns DataLoss unless QuadOf makes exactly this quad of a committed dot.
StatusOr<Dot> DotOf(rdf::Quad quad, const rdf::Term& family);
// Returns only the site of a stored dot, whose graph must belong to `family`.
SiteName SiteOfDot(const rdf::Term& graph, const rdf::Term& family);

// Messages carry dots as the inserts of a write set. The decoder returns them sorted, and returns
// InvalidArgument for a repeated dot, for terms that no client could store, and for more than
// kLeafDotsMax dots.
std::string EncodeDots(std::vector<rdf::Quad> quads);
StatusOr<std::vector<Dot>> DecodeDots(std::string_view bytes, const rdf::Term& family);
// Returns InvalidArgument unless `bytes` are an encoded IRI or blank node.
StatusOr<rdf::Term> DecodeSubject(std::string_view bytes);

}  // namespace quadraft::merge

#endif  // QUADRAFT_CORE_MERGE_DOT_H_
