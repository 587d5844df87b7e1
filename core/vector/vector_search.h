// The indexer and the search for the nearest vectors (docs/vector-search.md).
//
//   QR_ASSIGN_OR_RETURN(auto search, NewVectorSearch(indexer.get(), {.vector = "[0.1, -0.4]"}));
//   QR_ASSIGN_OR_RETURN(std::vector<search::Hit> hits, search->Find(corpus, {}, 10));
//
// A hit's score is exactly what Score (vector.h) returns. An exact search has the same answer with
// and without an index, whatever the metric and the length of that index.
#ifndef QUADRAFT_CORE_VECTOR_VECTOR_SEARCH_H_
#define QUADRAFT_CORE_VECTOR_VECTOR_SEARCH_H_

#include <cstdint>
#include <memory>
#include <string>

#include "core/search/search.h"
#include "core/vector/vector.h"  // This declares kVectorDatatype.

namespace quadraft::vectors {

// Only the well-formed vectors of definition.dimensions components have a posting.
std::unique_ptr<search::Indexer> NewVectorIndexer(search::IndexDefinition definition);

struct VectorRequest {
  // This is the lexical form of the wanted vector.
  std::string vector;
  search::Metric metric = search::Metric::kCosine;
  // The search reads so many lists of each companion, and more until the limit is filled. It is
  // exact if this is zero, if it reports errors, or if the index has another metric or length.
  uint32_t probes = 0;
  // The search ranks for ORDER BY (see search::Search::Find).
  bool reports_errors = false;
};

// `indexer` outlives the search. It is null if the predicates have no index, and the search then
// scores every literal of the corpus from its text. Returns InvalidArgument, with the position,
// for a malformed vector.
StatusOr<std::unique_ptr<search::Search>> NewVectorSearch(const search::Indexer* indexer,
                                                          const VectorRequest& request);

}  // namespace quadraft::vectors

#endif  // QUADRAFT_CORE_VECTOR_VECTOR_SEARCH_H_
