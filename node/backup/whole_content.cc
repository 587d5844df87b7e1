#include "node/backup/whole_content.h"

#include <utility>

#include "node/txn/range_walk.h"

namespace quadraft::node {
namespace {

// The shards are counted anew after a merge, and the count fails after this many merges.
constexpr int kShardRecountsMax = 16;

}  // namespace

Task<StatusOr<store::ContentSum>> WholeContentAt(RangeService& ranges, Timestamp at) {
  proto::RangeRead read;
  read.set_until(at.value());
  read.set_sum_only(true);
  RangeWalk walk(ranges, read, RangeWalk::Options());
  store::ContentSum content;
  for (int recounts = 0; read.bucket() < kShardBucketCount;) {
    const RangeWalk::Answer shard = co_await walk.AskAny(read);
    if (!shard.ok()) co_return Unavailable(shard.status().message());
    if (shard->begin() == read.bucket()) {
      content.Add({{shard->digest_high(), shard->digest_low()}, shard->quads()});
      read.set_bucket(shard->end());
      continue;
    }
    if (++recounts > kShardRecountsMax) co_return Unavailable("the shards keep merging");
    content = {};
    read.set_bucket(0);
  }
  co_return content;
}

}  // namespace quadraft::node
