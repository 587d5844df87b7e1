// What a replica has already of a snapshot that it is to get, in words that mean the same on every node.
//
// Two replicas at the same index hold the same quads, so an index says what a state is, and a sender whose rows
// reach back so far (its horizon) can tell what has changed since. Quads travel by place, the tag and the bucket of their
// subject, which come of the term alone: a stream that broke off leaves everything before a place at the
// stream's index, and what lies behind as it was. docs/adr/0009-incremental-snapshots.md.
//
//   {{.from = 0, .version = 90}}                           A follower whose state is at 90.
//   {{.from = 0, .version = 120}, {.from = 17000, .version = 90}}       The same, after half of a snapshot at 120.
//   {{.from = 0}}                                          Nothing; or nothing that can be trusted.
//
// The rows of a stamped state do not say which entry wrote them. Its base is *timestamped*: each
// part also says which timestamps had been written at its index, and the sender goes by those.
#ifndef QUADRAFT_STORE_STATE_SNAPSHOT_BASE_H_
#define QUADRAFT_STORE_STATE_SNAPSHOT_BASE_H_

#include <string>
#include <string_view>
#include <vector>

#include "core/base/ids.h"
#include "core/base/status.h"

namespace quadraft::store {

using Place = uint32_t;
inline constexpr int kPlaceShift = 46;  // Of a subject's bucketed id: what is left are tag and bucket (store/read/term_id.h).
inline constexpr Place kPlaceEnd = 1u << (64 - kPlaceShift);
constexpr Place PlaceOf(uint64_t subject) { return static_cast<Place>(subject >> kPlaceShift); }

// How far the timestamps of a stamped state had come at some index.
struct BaseTimes {
  Timestamp resolved;  // Later entries write only above this (TransactionTable::resolved).
  Timestamp last;      // No row was above this.
  friend bool operator==(const BaseTimes&, const BaseTimes&) = default;
};

// The places from `from` up to the next part.
struct BasePart {
  Place from = 0;
  LogIndex version;  // The quads there are those of this index. Zero: there are none,
  LogIndex begun;    // but, when this is not zero, for some of the first place's: of this index or a later one.
  BaseTimes times = {};  // In a timestamped base, these belong to `version` or `begun`.
  friend bool operator==(const BasePart&, const BasePart&) = default;
};
using BaseParts = std::vector<BasePart>;  // The first from 0, ascending; never empty.
inline constexpr size_t kBasePartsMax = 64;  // Each stream that breaks off may leave one more.

inline BaseParts NoBase() { return {BasePart{}}; }

// All before `through` is at `index` now, and of `through` itself some may be.
void AdvanceBase(BaseParts* base, Place through, LogIndex index);
void AdvanceBase(BaseParts* base, Place through, LogIndex index, const BaseTimes& times);

std::string EncodeSnapshotBase(const BaseParts& base);
StatusOr<BaseParts> DecodeSnapshotBase(std::string_view bytes);  // InvalidArgument: not one.
// A timestamped base has a format of its own, which DecodeSnapshotBase refuses, and vice versa.
std::string EncodeTimestampedBase(const BaseParts& base);
StatusOr<BaseParts> DecodeTimestampedBase(std::string_view bytes);

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_STATE_SNAPSHOT_BASE_H_
