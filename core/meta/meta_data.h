// What a cluster with several shards knows about itself: where each quad lives, and which
// timestamps may be given out. A small Raft group of its own replicates it (meta_state.h); a
// cluster with one shard has none of this.
//
//   MetaData data;
//   data.Apply(EncodeFound(7));            // Seven shards of equal width.
//   data.ShardOf(bucket).group             // The Raft group that decides on those quads.
//
// A shard is a range of buckets (core/shard/bucket.h), into which subjects are hashed. Its epoch
// rises whenever its range or its group changes, so that requests which rest on an older map are
// noticed.
#ifndef QUADRAFT_CORE_META_META_DATA_H_
#define QUADRAFT_CORE_META_META_DATA_H_

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/ids.h"
#include "core/base/status.h"
#include "core/shard/bucket.h"

namespace quadraft::meta {

inline constexpr uint32_t kShardsMax = 16384;

struct ShardRow {
  ShardId id;
  GroupId group;
  BucketRange buckets;
  uint64_t epoch = 1;
  friend bool operator==(const ShardRow&, const ShardRow&) = default;
};

// Commands, as entries of the group's log.

// Once, by whoever leads first; a second one changes nothing.
std::string EncodeFound(uint32_t shards);
// Timestamps that a leader may give out: the next `count` above all that were ever reserved. The
// result is the highest of them.
std::string EncodeReserve(uint64_t count);
// Ends the allocation of timestamps for good, when the cluster becomes elastic. The result is that
// of a Reserve of none.
std::string EncodeSeal();

class MetaData {
 public:
  // The group of the first shard, which is the only one of a cluster without a map, and the group
  // that keeps the map.
  static constexpr GroupId kFirstGroup{1}, kMetaGroup{2};

  // What the command's proposer is told. InvalidArgument: no command of this program.
  StatusOr<std::string> Apply(std::string_view command);

  const std::vector<ShardRow>& shards() const {
    return shards_;
  }  // By bucket, without gaps. Empty: not founded yet.
  const ShardRow& ShardOf(uint32_t bucket) const;   // Once founded.
  Timestamp reserved() const { return reserved_; }  // The highest that was.

  bool sealed() const { return sealed_; }

  std::string Encode() const;
  static StatusOr<MetaData> Decode(std::string_view bytes);  // DataLoss.
  friend bool operator==(const MetaData&, const MetaData&) = default;

 private:
  void Found(uint32_t shards);

  std::vector<ShardRow> shards_;
  uint64_t next_shard_ = 1;
  uint64_t next_group_ = 3;  // Behind the two above. A number never comes back.
  Timestamp reserved_;
  bool sealed_ = false;
};

// The answer to a Reserve.
StatusOr<Timestamp> DecodeReserved(std::string_view result);

}  // namespace quadraft::meta

#endif  // QUADRAFT_CORE_META_META_DATA_H_
