// What a search learns on its way down to the gathered view (ReadView::SearchShards). The shards do
// not see the views that lie between, so each of those says here how it differs from its base.
#ifndef QUADRAFT_STORE_READ_SHARD_SEARCH_H_
#define QUADRAFT_STORE_READ_SHARD_SEARCH_H_

#include <array>
#include <map>
#include <span>

#include "store/read/read_view.h"

namespace quadraft::store {

struct ShardSearch {
  // If there are none, all predicates are searched.
  std::span<const TermId> predicates;
  // These quads of the predicates, in the order of Position, are present or absent whatever the
  // shards have. A view leaves the entries of the views above it as they are.
  std::map<std::array<TermId, 4>, bool> changes;
  // The gathered view sets this to itself.
  const ReadView* gathered = nullptr;
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_READ_SHARD_SEARCH_H_
