// Other workspaces may take the address of a released function, which a further parameter with a
// default breaks, and so does an overload. These functions have siblings that invite both.
#include <gtest/gtest.h>

#include <memory>
#include <span>
#include <string>
#include <type_traits>
#include <vector>

#include "node/indexes/index_pages.h"
#include "node/query/shapes_json.h"
#include "node/txn/cross_shard_snapshots.h"
#include "node/txn/shard_views.h"

namespace quadraft::node {
namespace {

template <typename Released, typename Present>
bool HasType(Present /*function*/) {
  return std::is_same_v<Released, Present>;
}

TEST(ReleasedSignatures, FunctionsKeepTheirTypes) {
  using IndexList = std::string (*)(std::span<const StoredIndex>, const IndexReplies*);
  EXPECT_TRUE(HasType<IndexList>(&IndexListJson));
  using ShapeList = std::string (*)(const sparql::ShapeReport&, bool);
  EXPECT_TRUE(HasType<ShapeList>(&ShapeReportJson));
  using Views =
      Task<StatusOr<ShardViews>> (*)(Env&, Shards&, Transactions&, std::vector<ShardRef>, Timestamp,
                                     std::shared_ptr<const txn::Footprint>, MonotonicTime);
  EXPECT_TRUE(HasType<Views>(&TakeShardViews));
  using Take = Task<StatusOr<ReadSnapshot>> (CrossShardSnapshots::*)(std::vector<txn::ReadPattern>,
                                                                     MonotonicTime, bool);
  EXPECT_TRUE(HasType<Take>(&CrossShardSnapshots::Take));
}

}  // namespace
}  // namespace quadraft::node
