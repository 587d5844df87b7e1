// Chooses the leaders of the shards. It is internal to core/placement.
#ifndef QUADRAFT_CORE_PLACEMENT_LEADERS_H_
#define QUADRAFT_CORE_PLACEMENT_LEADERS_H_

#include <vector>

#include "core/placement/layout.h"
#include "core/placement/placer.h"

namespace quadraft::placement {

// Leaves out the shards that are moving or have no known leader. Without `balance` it only takes
// leaders from nodes that should not lead.
std::vector<LeaderTransfer> PlanLeaders(const Layout& layout, const Policy& policy, bool balance);

}  // namespace quadraft::placement

#endif  // QUADRAFT_CORE_PLACEMENT_LEADERS_H_
