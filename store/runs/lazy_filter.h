// The filter of a stored run, read piece by piece when a key first needs one. A node therefore
// starts without reading its filters. A piece stays in memory as long as its run. Thread-safe.
#ifndef QUADRAFT_STORE_RUNS_LAZY_FILTER_H_
#define QUADRAFT_STORE_RUNS_LAZY_FILTER_H_

#include <atomic>  // lint: allow determinism: Offload workers read the store, too
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "core/base/status.h"
#include "store/kv/keys.h"
#include "store/kv/kv_store.h"

namespace quadraft::store {

// Says which word of a filter has the bits of a key, and which bits those are.
struct FilterProbe {
  size_t word;
  uint64_t bits;
};
FilterProbe ProbeOf(std::span<const uint64_t> key, size_t words);
// These give the same result in steps, for a caller that asks many filters about one key.
uint64_t HashForFilters(std::span<const uint64_t> key);
inline size_t FilterWordOf(uint64_t hash, size_t words) {
  return (hash & 0xffffffffu) * words >> 32;
}
inline uint64_t FilterBitsOf(uint64_t hash) {
  uint64_t bits = 0;
  for (int i = 0; i < 5; ++i) bits |= uint64_t{1} << ((hash >> (34 + 6 * i)) & 63);
  return bits;
}

class LazyFilter {
 public:
  // Both numbers of words are above zero.
  LazyFilter(SpaceId space, RunId run, uint64_t words, uint32_t piece_words);
  ~LazyFilter();

  // Without a snapshot, returns true for a key whose piece has not been read. Returns DataLoss if
  // the piece is missing or has the wrong size.
  StatusOr<bool> MayHave(std::span<const uint64_t> key, const KvSnapshot* snapshot) const;

 private:
  StatusOr<const std::string*> ReadPiece(size_t piece, const KvSnapshot& snapshot) const;

  const SpaceId space_;
  const RunId run_;
  const uint64_t words_;
  const uint32_t piece_words_;
  mutable std::vector<std::atomic<const std::string*>> pieces_;  // Each is owned, or null.
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_RUNS_LAZY_FILTER_H_
