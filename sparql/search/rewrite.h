// Turns the searches of a parsed pattern into patterns of the kind kSearch, and lets filters and
// sorts use the indexes. The solutions stay the same, and a second call changes nothing more than
// the first would have at that site.
//
//   if (MaySearch(*pattern))
//     QR_RETURN_IF_ERROR(RewriteSearches(view, limits, SearchSite::kHere, &pattern, &variables));
#ifndef QUADRAFT_SPARQL_SEARCH_REWRITE_H_
#define QUADRAFT_SPARQL_SEARCH_REWRITE_H_

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "sparql/algebra/algebra.h"
#include "sparql/algebra/foreign_vocabulary.h"
#include "sparql/engine.h"

namespace quadraft::sparql {

enum class SearchSite : uint8_t {
  // The pattern is evaluated over the view.
  kHere,
  // The pattern will be cut into fragments. Filters with a constant and sorts stay as they are,
  // because each shard rewrites those with its own estimates.
  kShards,
};

// Returns true if a quad of the view, in any graph, has the predicate.
StatusOr<bool> IsUsedInData(const ComputedPredicate& predicate, const store::ReadView& view);

// A triple whose predicate IsUsedInData is no search, so a gathered view may miss quads here.
// The view supplies estimates, and `limits` the indexes. New variables are added to *variables.
// Returns InvalidArgument for a search that is malformed or has an argument that nothing binds.
Status RewriteSearches(const store::ReadView& view, const QueryLimits& limits, SearchSite site,
                       std::unique_ptr<Pattern>* pattern, std::vector<std::string>* variables);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_SEARCH_REWRITE_H_
