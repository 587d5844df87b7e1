#include "core/txn/explorer/explorer.h"

#include "core/txn/explorer/search.h"
#include "core/txn/explorer/world.h"

namespace quadraft::txn {

ExploreResult ExploreScope(const Scope& scope, const ExploreLimits& limits) {
  return SearchModel<World>(scope, limits);
}

}  // namespace quadraft::txn
