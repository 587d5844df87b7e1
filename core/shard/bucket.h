// Ranges of buckets: the name of a part of the data that outlives splits, merges and moves of
// shards.
//
//   BucketRange lower{0, kBucketCount / 2};
//   lower.Contains(17);
//
// A group's number changes when its shard is split or merged; a range that stands in a log stays
// true, and routing finds who owns it now.
#ifndef QUADRAFT_CORE_SHARD_BUCKET_H_
#define QUADRAFT_CORE_SHARD_BUCKET_H_

#include <compare>
#include <cstdint>
#include <ostream>
#include <string>
#include <string_view>

#include "core/base/bytes.h"

namespace quadraft {

// Of a dataset; the bucket of a term stands in its id (store/read/term_id.h).
inline constexpr uint32_t kShardBucketCount = 1u << 14;

struct BucketRange {
  uint32_t begin = 0;
  // The first bucket behind the range. Equal to `begin`: an empty range, which names nothing.
  uint32_t end = 0;

  bool Contains(uint32_t bucket) const { return begin <= bucket && bucket < end; }
  bool Overlaps(const BucketRange& other) const { return begin < other.end && other.begin < end; }
  friend constexpr auto operator<=>(const BucketRange&, const BucketRange&) = default;
  friend std::ostream& operator<<(std::ostream& out, const BucketRange& range) {
    return out << '[' << range.begin << ',' << range.end << ')';
  }
};

inline void PutBucketRange(std::string* out, const BucketRange& range) {
  PutVarint(out, range.begin);
  PutVarint(out, range.end);
}
// False for what is no range of at least one bucket, too.
inline bool GetBucketRange(std::string_view* in, BucketRange* range) {
  uint64_t begin = 0, end = 0;
  if (!GetVarint(in, &begin) || !GetVarint(in, &end) || begin >= end || end > kShardBucketCount)
    return false;
  *range = {static_cast<uint32_t>(begin), static_cast<uint32_t>(end)};
  return true;
}

}  // namespace quadraft

#endif  // QUADRAFT_CORE_SHARD_BUCKET_H_
