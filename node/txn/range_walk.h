// Reads a range of buckets in ascending order, each from any replica of the shard that has it then
// (range_service.h). Backups and streams of changes both read in this way, so a split, a merge, a
// move or a failure only makes the walk go on at the first bucket that it lacks.
//
//   RangeWalk walk(ranges, read, {.end = kShardBucketCount});
//   while (!walk.done()) { QR_CO_ASSIGN_OR_RETURN(auto answer, co_await walk.Next(bytes)); ... }
//
// Use this on the event loop only.
#ifndef QUADRAFT_NODE_TXN_RANGE_WALK_H_
#define QUADRAFT_NODE_TXN_RANGE_WALK_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "node/txn/range_service.h"

namespace quadraft::node {

class RangeWalk {
 public:
  using Answer = StatusOr<proto::RangeReadAnswer>;

  struct Options {
    // The walk ends before this bucket.
    uint32_t end = kShardBucketCount;
    // The walk gives up after this long without an answer from the replicas of a shard.
    Duration shard_timeout = seconds(30);
    // If a replica lacks the versions, the walk waits this long for those that have not answered.
    Duration wait_for_versions{0};
    // If this is true, a shard whose toggles are gone sends all its quads instead.
    bool copies_without_versions = false;
    // The buckets are those of this generation of the partitioner, or else of the present one.
    std::optional<uint64_t> generation = std::nullopt;
  };
  // `read` has the first bucket, the timestamps and the patterns. `ranges` must outlive the walk.
  RangeWalk(RangeService& ranges, proto::RangeRead read, const Options& options);
  RangeWalk(const RangeWalk&) = delete;
  RangeWalk& operator=(const RangeWalk&) = delete;
  // An unfinished reading on another node stays until it has been idle for RangeService::kIdleMax.
  ~RangeWalk() {
    if (is_open_ && node_ == parts_.self) ranges_.Release(open_.reading());
  }

  // All lower buckets are complete.
  uint32_t bucket() const { return read_.bucket(); }
  bool done() const { return bucket() >= options_.end; }
  // Returns true if the cluster has got another partitioner. The walk then fails, because its
  // complete buckets say nothing about those of the new shards.
  bool outdated() const { return !parts_.shards.CheckGeneration(read_.generation()).ok(); }
  // Returns true if a reading broke off during the last Next, so that the quads of one bucket may
  // come again.
  bool resumed() const { return resumed_; }

  // Returns the next answer, whose chunk is empty while a replica sorts. The errors are those of
  // RangeService::Ask, once no replica helps, and Unavailable.
  Task<Answer> Next(size_t chunk_bytes);
  // Sends `read` to the replicas of its bucket until one answers. This does not advance the walk.
  Task<Answer> AskAny(proto::RangeRead read);

 private:
  Task<Answer> NextAnswer(size_t chunk_bytes);
  Task<Answer> Ask(NodeId node, proto::RangeRead read);
  Duration TimeoutOf(NodeId node) const;
  std::vector<NodeId> ReplicasOf(uint32_t bucket) const;
  Status GiveUp(uint32_t bucket, const Status& last) const;

  RangeService& ranges_;
  const RangeService::Parts& parts_;
  const Options options_;
  proto::RangeRead read_;
  // If `is_open_` is set, `node_` keeps the reading whose last request was `open_`.
  bool is_open_ = false;
  NodeId node_;
  proto::RangeRead open_;
  int breaks_ = 0;
  bool resumed_ = false;
  std::map<NodeId, Duration> timeouts_;
  // The last request to each of these nodes has timed out.
  std::set<NodeId> silent_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_TXN_RANGE_WALK_H_
