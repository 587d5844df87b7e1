#include "node/placement/shard_sizes.h"

#include <gtest/gtest.h>

namespace quadraft::node {
namespace {

using ShardEstimates = std::vector<uint64_t>;

TEST(ShardSizesTest, LongLiteralsCountForTheirOwnShard) {
  const std::vector<ShardMeasures> shards = {
      {.quads = 100, .term_weight = 1000, .replicas = 3, .row_bytes = 6000, .term_bytes = 1500},
      {.quads = 100,
       .term_weight = 90'000,
       .replicas = 2,
       .row_bytes = 4000,
       .term_bytes = 90'000}};
  EXPECT_EQ(EstimateShardBytes(shards), (ShardEstimates{2500, 47'000}));
}

TEST(ShardSizesTest, EqualContentGetsEqualSizesWhateverItsNodesMeasure) {
  const std::vector<ShardMeasures> shards = {
      {.quads = 100, .term_weight = 1000, .replicas = 1, .row_bytes = 1000, .term_bytes = 9000},
      {.quads = 100, .term_weight = 1000, .replicas = 1, .row_bytes = 3000, .term_bytes = 1000}};
  EXPECT_EQ(EstimateShardBytes(shards), (ShardEstimates{7000, 7000}));
}

TEST(ShardSizesTest, ReportsWithoutWeightsCountByQuads) {
  const std::vector<ShardMeasures> shards = {{.quads = 100, .replicas = 1, .row_bytes = 3000},
                                             {.quads = 300, .replicas = 1, .row_bytes = 5000},
                                             {}};
  EXPECT_EQ(EstimateShardBytes(shards), (ShardEstimates{2000, 6000, 0}));
}

}  // namespace
}  // namespace quadraft::node
