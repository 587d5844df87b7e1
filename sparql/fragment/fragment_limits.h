// Carries a query's limits to the nodes that work for it.
#ifndef QUADRAFT_SPARQL_FRAGMENT_FRAGMENT_LIMITS_H_
#define QUADRAFT_SPARQL_FRAGMENT_FRAGMENT_LIMITS_H_

#include <string_view>

#include "sparql/engine.h"
#include "sparql/fragment/protocol.h"

namespace quadraft::sparql {

// Returns a first request that has the limits and the remaining time of a query.
FragmentRequest RequestWithin(const QueryLimits& limits, std::string_view fragment,
                              size_t page_bytes);
// Returns the lower of a node's limits and those of a request.
QueryLimits LimitsOfFragment(QueryLimits limits, const FragmentRequest& request, WallTime now);

// Returns ResourceExhausted for a page of rows that does not fit into a message.
Status CheckPageSize(std::string_view page);
// Returns true if any replica would fail so. The other errors come from the replica's store, or
// from the end of its reading.
bool IsErrorOfQuery(const Status& status);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_FRAGMENT_FRAGMENT_LIMITS_H_
