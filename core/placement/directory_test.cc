#include "core/placement/directory.h"

#include "gtest/gtest.h"

namespace quadraft::placement {
namespace {

Directory TwoShards() {
  Directory directory{.paused = {Reason::kSize, Reason::kLoad}, .next_move = 8};
  directory.nodes[NodeId(1)] = {.locality = {"a", "r1", 50}};
  directory.nodes[NodeId(2)] = {.decommissioning = true};
  // The names of the records sort in another order than the buckets.
  directory.shards.push_back({.id = ShardId(9),
                              .group = GroupId(3),
                              .buckets = {0, 100},
                              .voters = {NodeId(1), NodeId(2)},
                              .learners = {NodeId(3)},
                              .configuration_index = LogIndex(12),
                              .move = Move{7, NodeId(2), NodeId(4), Reason::kZone, true, 1000}});
  directory.shards.push_back({.id = ShardId(10),
                              .group = GroupId(4),
                              .buckets = {100, kShardBucketCount},
                              .voters = {NodeId(1)}});
  return directory;
}

txn::RecordTable Stored(const Directory& directory) {
  txn::RecordTable records;
  EXPECT_TRUE(records.Apply(ChangesTo(directory, records)).ok());
  return records;
}

TEST(DirectoryTest, ReadsWhatWasWrittenAndWritesOnlyChanges) {
  Directory directory = TwoShards();
  txn::RecordTable records = Stored(directory);
  EXPECT_EQ(ReadDirectory(records).value(), directory);
  EXPECT_TRUE(ChangesTo(directory, records).empty());

  directory.nodes.erase(NodeId(2));
  directory.shards[0].move.reset();
  const auto changes = ChangesTo(directory, records);
  EXPECT_EQ(changes.size(), 2);
  ASSERT_TRUE(records.Apply(changes).ok());
  EXPECT_EQ(ReadDirectory(records).value(), directory);
  EXPECT_TRUE(absl::IsAborted(records.Apply(changes)));
}

TEST(DirectoryTest, RefusesGapsAndTruncatedRecords) {
  Directory gap = TwoShards();
  gap.shards[1].buckets.begin = 101;
  EXPECT_TRUE(absl::IsDataLoss(ReadDirectory(Stored(gap)).status()));

  const txn::RecordTable whole = Stored(TwoShards());
  for (const auto& [name, value] : whole.records()) {
    for (size_t size = 1; size < value.size(); ++size) {
      txn::RecordTable records = whole;
      ASSERT_TRUE(records.Apply({{name, value.substr(0, size)}}).ok());
      EXPECT_TRUE(absl::IsDataLoss(ReadDirectory(records).status())) << name << " " << size;
    }
  }
}

TEST(DirectoryTest, MembersAndTheTargetOfAMoveNeedReplicas) {
  const ShardRow row = TwoShards().shards[0];
  for (uint64_t node = 1; node <= 5; ++node) EXPECT_EQ(row.NeedsReplicaOn(NodeId(node)), node < 5);
}

}  // namespace
}  // namespace quadraft::placement
