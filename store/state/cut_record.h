// Freeze and Thaw, the entries by which a shard stops and resumes taking writes for a cut, which is
// a split or a merge (state_cut.h). Both set one record of the shard's own state, so folds and
// snapshots carry it like any other record.
//
//   Propose(EncodeFreeze({.attempt = 7, .bucket = 8192, .upper = *counter.sum()}));
//   state.frozen();  // It is set once the entry is applied.
//   Propose(EncodeThaw(7));
//
// Attempts rise. Every result follows from the log alone, so it is equal on all replicas:
//
// - Freeze fails with Unavailable while a transaction is prepared or a large entry has open pieces.
// - Freeze fails with FailedPrecondition if the state is frozen for another attempt, or if a Thaw
//   of this or a later attempt was applied.
// - Freeze fails with InvalidArgument if its bucket does not exist, or if the upper half has more
//   quads than the state.
// - Repeating either entry changes nothing, and neither does a Thaw of an earlier attempt.
#ifndef QUADRAFT_STORE_STATE_CUT_RECORD_H_
#define QUADRAFT_STORE_STATE_CUT_RECORD_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/hash.h"
#include "core/base/status.h"
#include "core/txn/records.h"
#include "store/state/content_history.h"

namespace quadraft::store {

inline constexpr std::string_view kCutRecord = "placement/cut";

// Summarizes the quads of a range of buckets. All fields wrap around, so a difference between two
// sums is a RangeSum as well.
struct RangeSum {
  uint64_t quads = 0;
  // The sum of rdf::QuadFingerprint over the quads.
  Hash128 digest;
  // What GraphMeta::literal_bytes is for these quads in a dense store.
  uint64_t literal_bytes = 0;
  // The part of `quads` and `digest` that lies in internal graphs.
  ContentSum internal = {};

  void Add(const RangeSum& other) {
    quads += other.quads;
    digest.Add(other.digest);
    literal_bytes += other.literal_bytes;
    internal.Add(other.internal);
  }
  void Subtract(const RangeSum& other) {
    quads -= other.quads;
    digest.Subtract(other.digest);
    literal_bytes -= other.literal_bytes;
    internal.Subtract(other.internal);
  }
  friend bool operator==(const RangeSum&, const RangeSum&) = default;
};

struct Frozen {
  uint64_t attempt = 0;
  // The first bucket of the upper half of a split. It is zero for a merge.
  uint32_t bucket = 0;
  // The quads at or above `bucket` (range_counter.h). A merge does not use it.
  RangeSum upper;
  friend bool operator==(const Frozen&, const Frozen&) = default;
};

// These two return payloads to propose.
std::string EncodeFreeze(const Frozen& frozen);
std::string EncodeThaw(uint64_t attempt);

// The value of kCutRecord.
struct CutRecord {
  uint64_t attempt = 0;
  // It is not set if the attempt has ended with a Thaw.
  std::optional<Frozen> frozen;
  friend bool operator==(const CutRecord&, const CutRecord&) = default;
};
std::string EncodeCutRecord(const CutRecord& record);
// Returns DataLoss if `value` is not what EncodeCutRecord writes.
StatusOr<CutRecord> DecodeCutRecord(std::string_view value);
// Decodes kCutRecord. A table without it counts as thawed at attempt 0.
StatusOr<CutRecord> CutRecordIn(const txn::RecordTable& records);

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_STATE_CUT_RECORD_H_
