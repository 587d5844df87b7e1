// Whether somebody may write what an update turned out to write, graph by graph (core/auth/grants.h).
#ifndef QUADRAFT_NODE_AUTH_WRITE_RIGHTS_H_
#define QUADRAFT_NODE_AUTH_WRITE_RIGHTS_H_

#include <optional>

#include "core/auth/grants.h"
#include "core/base/status.h"
#include "core/txn/clear.h"
#include "core/txn/write_set.h"
#include "node/auth/access.h"

namespace quadraft::node {

// PermissionDenied names the first graph where the right is missing, and the grant that forbids it if one does.
Status CheckWrites(const txn::WriteSet& writes, const std::optional<txn::GraphClear>& clear,
                   const auth::GraphRights& rights);

// Whether graphs may be emptied without a look at what is in them. Somebody who does not see all of them empties what he sees.
bool MayClear(const Access::RightsPtr& rights);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_AUTH_WRITE_RIGHTS_H_
