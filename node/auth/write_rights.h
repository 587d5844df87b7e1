// Checks, graph by graph, whether a user may write what an evaluated update writes
// (core/auth/grants.h).
#ifndef QUADRAFT_NODE_AUTH_WRITE_RIGHTS_H_
#define QUADRAFT_NODE_AUTH_WRITE_RIGHTS_H_

#include <optional>

#include "core/auth/grants.h"
#include "core/base/status.h"
#include "core/txn/clear.h"
#include "core/txn/write_set.h"
#include "node/auth/access.h"

namespace quadraft::node {

// Returns a PermissionDenied that names the first graph for which a right is missing, and the grant
// that forbids the write if there is one.
Status CheckWrites(const txn::WriteSet& writes, const std::optional<txn::GraphClear>& clear,
                   const auth::GraphRights& rights);

// Returns true if graphs may be emptied without reading their content. A user who cannot see all
// graphs empties only the visible ones.
bool MayClear(const Access::RightsPtr& rights);
// Returns false if `clear` would also empty the graphs of other datasets.
bool StaysInDataset(const Access::RightsPtr& rights, const txn::GraphClear& clear);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_AUTH_WRITE_RIGHTS_H_
