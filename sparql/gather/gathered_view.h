// The view of one run of a gathering read. It lays the fetched quads over the local shards.
//
// A scan of a pattern that has not been fetched returns the rows that are at hand and notes a miss,
// which voids the run. Estimates do not change once they are known, so that the plans of successive
// runs converge, and they never decide an answer.
#ifndef QUADRAFT_SPARQL_GATHER_GATHERED_VIEW_H_
#define QUADRAFT_SPARQL_GATHER_GATHERED_VIEW_H_

#include <memory>
#include <optional>
#include <vector>

#include "core/auth/grants.h"
#include "sparql/gather/gathered_data.h"
#include "store/read/read_view.h"

namespace quadraft::sparql {

// The shards apply `grants` to what they send, count and estimate. The view applies them again, so
// that what a user sees does not depend on another node.
std::shared_ptr<const store::ReadView> NewGatheredView(
    std::shared_ptr<GatheredData> data, const std::optional<std::vector<auth::Grant>>& grants);

// Returns true if a scan of the pattern in such a view cannot miss.
StatusOr<bool> IsAtHand(const GatheredData& data, const IdQuad& pattern);

// Returns a view for a query that reads only tables with the ids of `terms`. Its scans fail.
std::shared_ptr<const store::ReadView> NewTermsView(std::shared_ptr<const GatheredTerms> terms,
                                                    Timestamp timestamp);

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_GATHER_GATHERED_VIEW_H_
