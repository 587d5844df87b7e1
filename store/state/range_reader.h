// Reads a state for a backup or for a stream of changes, in the order of buckets: its quads at one
// timestamp, or every toggle between two timestamps (store/FORMAT.md, section 4).
//
//   QR_ASSIGN_OR_RETURN(VersionSource source, state.VersionsBetween(since, until));
//   RangeReader reader(std::move(source), {.buckets = shard, .since = since, .until = until});
//   while (!reader.done()) { QR_ASSIGN_OR_RETURN(chunk, reader.NextChunk(bytes)); ... }
//
// The result depends only on the timestamps and the buckets, so another replica, or a shard that a
// cut has made of this one, can go on at any bucket. The caller must know that the state has every
// write up to `until`. One Offload worker at a time may use a source or a reader.
#ifndef QUADRAFT_STORE_STATE_RANGE_READER_H_
#define QUADRAFT_STORE_STATE_RANGE_READER_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/shard/bucket.h"
#include "store/dictionary/dictionary.h"
#include "store/kv/kv_store.h"
#include "store/runs/run.h"
#include "store/state/content_history.h"
#include "store/state/nesting_filter.h"
#include "store/state/quad_filter.h"
#include "store/state/snapshot_chunk_builder.h"
#include "store/state/snapshot_part_reader.h"
#include "store/state/snapshot_sorter.h"

namespace quadraft::store {

inline constexpr Timestamp kEndOfTime{UINT64_MAX};

// The rows of a state at one moment. It stays valid when the state changes or is deleted.
struct VersionSource {
  struct Space {
    std::shared_ptr<const RunSet> runs;
    std::shared_ptr<const KvSnapshot> snapshot;
    // The space has the quads up to this timestamp, and the next space has them afterwards.
    Timestamp until = kEndOfTime;
  };
  // The oldest is first. There are several only if an entry has emptied most of the state.
  std::vector<Space> spaces;
  std::shared_ptr<const Dictionary> dictionary;
  // The content after everything that the state had applied.
  ContentSum latest;
  SnapshotSortOptions sort;
  // A chunk ends after this much work (ReadBudget), even if it is empty.
  uint64_t work_per_chunk = 0;
  // The store's cache serves the look-ups of changed quads. It may be null.
  std::shared_ptr<SharedCache> cache;
  // This gives the quads their buckets. Without it, the dictionary's first partitioner does.
  std::optional<Partitioner> partitioner = std::nullopt;
};

// Returns the content at `at`, by taking back the later toggles. `source` must reach from `at` to
// kEndOfTime.
StatusOr<ContentSum> SumAt(const VersionSource& source, Timestamp at);

class RangeReader {
 public:
  struct Request {
    // The buckets of the state, and the first one to read.
    BucketRange buckets;
    uint32_t from = 0;
    // If this is zero, the chunks have the quads at `until`. Otherwise they have the quads that
    // were toggled in (since, until], with those timestamps.
    Timestamp since;
    Timestamp until;
    // If this is true, a `since` of zero also asks for toggles.
    bool toggles_from_zero = false;
    // If this is not zero, the reading ends before this bucket.
    uint32_t to = 0;
    // If this is set, only the quads that match one of the patterns are read (quad_filter.h).
    std::optional<std::vector<txn::ReadPattern>> patterns = std::nullopt;
    // A chunk ends at each of these ascending buckets, so that it lies on one side of it.
    std::vector<uint32_t> borders = {};
    // If this is set, only the quads whose object or graph it accepts are read. The request must
    // not ask for toggles.
    std::shared_ptr<const Nesting> nesting = nullptr;

    bool wants_toggles() const { return toggles_from_zero || since != Timestamp(); }
    uint32_t end() const { return to == 0 ? buckets.end : std::min(to, buckets.end); }
  };

  RangeReader(VersionSource source, const Request& request);
  RangeReader(const RangeReader&) = delete;
  RangeReader& operator=(const RangeReader&) = delete;
  ~RangeReader();

  // Returns a QuadChunk, which may be empty. Its `through` is the first bucket that is not
  // complete. Returns Aborted if the state has a quad outside its buckets.
  StatusOr<std::string> NextChunk(size_t bytes_target);
  bool done() const { return through_ == request_.end(); }

 private:
  class Scan;
  friend StatusOr<ContentSum> SumAt(const VersionSource& source, Timestamp at);

  Status BeginPass();
  Status SortOne(ReadBudget* budget);
  void EndScan();
  // If the quad is not wanted, this may also move the scan past others that are not.
  StatusOr<bool> WantsQuadAtHand(ReadBudget* budget);
  StatusOr<bool> NestsQuadAtHand(ReadBudget* budget);
  Status ReadSorted();
  // Returns false, and ends the chunk, if a border comes first.
  bool AdvanceTo(uint32_t bucket);

  VersionSource source_;
  const Request request_;
  uint32_t through_;
  uint64_t chunks_ = 0;
  // All lower sort keys have been read. A sorter without a disk needs several passes.
  uint64_t pass_from_;
  std::optional<QuadFilter> filter_;
  std::unique_ptr<NestingFilter> nesting_;
  // A pass has both until its scan has ended, and then only the sorter.
  std::unique_ptr<Scan> scan_;
  std::unique_ptr<QuadSorter> sorter_;
  bool at_border_ = false;
  uint64_t ordinal_ = 0;
  // The last subject whose bucket was looked up, and that bucket.
  BucketMemo buckets_;
  std::string toggles_;
  ChunkBuilder chunk_;
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_STATE_RANGE_READER_H_
