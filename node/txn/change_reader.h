// Implements the reader of changes (changes.h) on the walk that backups use (range_walk.h).
//
// A stream divides the buckets that its patterns name at the borders of the present shards, and
// walks several of those ranges at once. The division only spreads the work: each walk covers its
// own buckets exactly once, whatever becomes of the shards.
#ifndef QUADRAFT_NODE_TXN_CHANGE_READER_H_
#define QUADRAFT_NODE_TXN_CHANGE_READER_H_

#include <cstddef>
#include <memory>
#include <utility>

#include "node/txn/changes.h"
#include "node/txn/range_service.h"
#include "node/txn/read_snapshots.h"
#include "sparql/exec/memory_pool.h"

namespace quadraft::node {

class ChangeReader : public Changes {
 public:
  // A stream reads this many ranges at once, and asks each for chunks of this size.
  static constexpr size_t kRangesAtOnce = 8;
  static constexpr size_t kChunkBytes = 64u << 10;
  // A stream sorts this many toggles on the event loop. For more it takes a worker and kSortBytes
  // of the queries' memory, and half of that is the sorter's buffer.
  static constexpr size_t kSortedOnLoopMax = 2048;
  static constexpr size_t kSortBytes = 8u << 20;
  // A stream remembers this many quads of an incomplete bucket, so that another replica can go on
  // within it. If a reading breaks off in a larger bucket, the stream fails.
  static constexpr size_t kRememberedQuadsMax = 1u << 18;

  // The references must outlive this object.
  struct Parts {
    RangeService& ranges;
    ReadSnapshots& snapshots;
    std::shared_ptr<sparql::MemoryPool> memory;
  };
  explicit ChangeReader(Parts parts) : parts_(std::move(parts)) {}

  Task<StatusOr<Timestamp>> Now(MonotonicTime deadline) override;
  std::unique_ptr<ChangeStream> Read(ChangesRequest request) override;

 private:
  const Parts parts_;
};

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_TXN_CHANGE_READER_H_
