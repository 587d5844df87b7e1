// Spares the parser the lookups (sparql/algebra/lookup.h) that differ from an earlier one only in
// the IRIs between their braces.
//
//   QR_ASSIGN_OR_RETURN(Query query, cache.Parse(text, options));
//
// This is a fast path. Every text that it cannot decide goes to ParseQuery, which remains the only
// source of errors. It is not thread-safe.
#ifndef QUADRAFT_SPARQL_PARSER_LOOKUP_CACHE_H_
#define QUADRAFT_SPARQL_PARSER_LOOKUP_CACHE_H_

#include <array>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "sparql/parser/parser.h"

namespace quadraft::sparql {

class LookupCache {
 public:
  // The cache forgets all shapes when it has this many, and keeps none of a longer text.
  static constexpr size_t kShapesMax = 256, kTextBytesMax = 4096;

  // Returns what ParseQuery returns.
  StatusOr<Query> Parse(std::string_view text, const ParseOptions& options);

  uint64_t hits() const { return hits_; }

 private:
  static constexpr size_t kPlaces = 4;
  struct Shape {
    // The IRIs that the text had are empty here.
    Query query;
    // The place of each IRI of the text: the graph, the subject, the predicate or the object.
    std::array<size_t, kPlaces> places{};
  };

  // Fills key_ and iris_. Returns false if the text has no shape.
  bool Split(std::string_view text, const ParseOptions& options);
  void Remember(const Query& query);

  std::map<std::string, Shape> shapes_;
  std::string key_;
  std::vector<std::string_view> iris_;
  uint64_t hits_ = 0;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_PARSER_LOOKUP_CACHE_H_
