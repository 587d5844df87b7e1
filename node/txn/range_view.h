// A view of one range of buckets, made from the shards that have those buckets now. A reader that
// began before a split or a merge goes on with it as if its shard still existed.
#ifndef QUADRAFT_NODE_TXN_RANGE_VIEW_H_
#define QUADRAFT_NODE_TXN_RANGE_VIEW_H_

#include <memory>
#include <vector>

#include "core/shard/partitioner.h"
#include "store/read/read_view.h"

namespace quadraft::node {

struct RangePart {
  std::shared_ptr<const store::ReadView> view;
  BucketRange buckets;
};

// Returns a view of exactly the quads that lie in `buckets`. `parts` are views of one
// node at one timestamp, and ascend. The buckets that none covers are empty. The estimates also
// count the quads that the parts have outside the range.
std::shared_ptr<const store::ReadView> ViewOfRange(std::vector<RangePart> parts,
                                                   BucketRange buckets,
                                                   const Partitioner& partitioner);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_TXN_RANGE_VIEW_H_
