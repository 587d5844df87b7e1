// The released names of the functions in node/feature/owners.h.
#ifndef QUADRAFT_NODE_SAGA_OWNERS_H_
#define QUADRAFT_NODE_SAGA_OWNERS_H_

#include "node/feature/owners.h"
#include "node/saga/context.h"

namespace quadraft::node::saga {

using node::CheckMayChange, node::CheckOwnerRight, node::FurtherDatasetName, node::HasLogin,
    node::IsOperator, node::IsOwner, node::OwnerFor, node::OwnerMayRead, node::ScopeOfOwner;

}  // namespace quadraft::node::saga

#endif  // QUADRAFT_NODE_SAGA_OWNERS_H_
