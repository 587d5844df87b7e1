// The write locks of a large write set, as one immutable object.
//
//   footprint->bulk = std::make_shared<const BulkWrites>(parts);   // On a worker.
//
// A lock table (lock_table.h) indexes every quad of an ordinary footprint, on the event loop. It
// keeps a BulkWrites as it is, and asks it about each pattern or quad of the other side. Holding
// and releasing such locks therefore take constant time.
//
// A whole quad is matched exactly, so two batches conflict only if they share a quad. Any other
// pattern matches if each of its constants occurs at its position in some quad. That is coarser
// than a search of the quads, and never misses a conflict.
#ifndef QUADRAFT_CORE_TXN_BULK_WRITES_H_
#define QUADRAFT_CORE_TXN_BULK_WRITES_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "core/txn/write_set.h"

namespace quadraft::txn {

class BulkWrites {
 public:
  // The LockHashOf the encoded subject, predicate, object and graph.
  using Terms = std::array<uint64_t, 4>;

  explicit BulkWrites(const WriteSetParts& parts);

  // Bit i of `constants` is set if position i of the pattern is constant.
  bool MayMatch(uint8_t constants, const Terms& terms) const;
  bool Has(const Terms& quad) const;
  bool SharesAQuadWith(const BulkWrites& other) const;

  size_t quad_count() const { return quads_.size(); }
  // The hashes of the graphs that are written to.
  const std::vector<uint64_t>& graphs() const { return graphs_; }

 private:
  // One key for each quad, and one for each term at each position where it occurs.
  absl::flat_hash_set<uint64_t> keys_;
  // The keys of the quads.
  std::vector<uint64_t> quads_;
  std::vector<uint64_t> graphs_;
};

}  // namespace quadraft::txn

#endif  // QUADRAFT_CORE_TXN_BULK_WRITES_H_
