// How a search reaches the shards of a gathered view, which implements this interface.
#ifndef QUADRAFT_SPARQL_SEARCH_SEARCHABLE_SHARDS_H_
#define QUADRAFT_SPARQL_SEARCH_SEARCHABLE_SHARDS_H_

#include <memory>
#include <span>
#include <vector>

#include "core/base/ids.h"
#include "core/base/status.h"
#include "sparql/algebra/search_pattern.h"

namespace quadraft::sparql {

class SearchableShards {
 public:
  // The ids of the outputs that the part has, row after row, from all shards.
  using Rows = std::vector<TermId>;

  virtual ~SearchableShards() = default;

  // Returns the rows of `part` for each list of arguments. Its own arguments are empty, and its
  // outputs only say which are wanted. A result is null if the rows have yet to be fetched, and the
  // run then does not count. The others are valid for as long as the view is.
  virtual StatusOr<std::vector<const Rows*>> RowsOfSearch(
      const SearchPattern& part, std::span<const std::vector<rdf::Term>> arguments) const = 0;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_SEARCH_SEARCHABLE_SHARDS_H_
