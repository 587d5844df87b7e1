// Says which graphs a query or an update has used, for its audit record. The results are texts of
// core/audit/graph_set.h.
#ifndef QUADRAFT_NODE_AUTH_GRAPH_USE_H_
#define QUADRAFT_NODE_AUTH_GRAPH_USE_H_

#include <optional>
#include <string>
#include <vector>

#include "core/auth/rights.h"
#include "core/txn/clear.h"
#include "core/txn/write_set.h"
#include "sparql/algebra/algebra.h"

namespace quadraft::node {

// These two return the graphs that are asked for and that `rights` allow reading. Null rights allow
// everything.
std::string GraphsReadBy(const sparql::Query& query, const auth::Rights* rights);
std::string GraphsReadBy(const std::vector<txn::ReadPattern>& reads, const auth::Rights* rights);

// Returns the graphs that an update empties, deletes from or inserts into. Neither function names
// the cluster's internal graphs.
std::string GraphsWrittenBy(const txn::WriteSet& writes,
                            const std::optional<txn::GraphClear>& clear);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_AUTH_GRAPH_USE_H_
