// Two ways to a RangeSum (cut_record.h): from quads that are given by their ids, and from the
// changes that a writer makes.
#ifndef QUADRAFT_STORE_STATE_QUAD_SUMS_H_
#define QUADRAFT_STORE_STATE_QUAD_SUMS_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "core/base/status.h"
#include "store/dictionary/dictionary.h"
#include "store/state/cut_record.h"

namespace quadraft::store {

inline constexpr size_t kIdsPerQuad = 4;

// Returns the sum of quads that are given as subject, predicate, object and graph, one after the
// other. Workers may call it. Fails as Dictionary::LookupAll does.
StatusOr<RangeSum> SumOfQuads(const Dictionary& terms, std::span<const TermId> ids);

// Records how one entry changes the sums of the buckets. It has at most one item for each change.
class BucketChanges {
 public:
  // This object finds the buckets by the dictionary's first partitioner.
  BucketChanges() = default;
  explicit BucketChanges(Partitioner partitioner) : partitioner_(std::move(partitioner)) {}

  // Records that a quad came or went.
  void CountQuad(const Dictionary& terms, bool added, const IdQuad& ids,
                 const Hash128& fingerprint);
  // Records the literal bytes of the quad that was counted last.
  void CountLiteral(bool added, uint64_t bytes);

  // Returns the difference that the changes make to the buckets from `first_bucket` on, or the
  // error of the dictionary if the bucket of a subject could not be found.
  StatusOr<RangeSum> From(uint32_t first_bucket) const;

 private:
  struct Change {
    uint32_t bucket = 0;
    RangeSum difference;
  };

  std::optional<Partitioner> partitioner_;
  std::vector<Change> changes_;
  BucketMemo buckets_;
  Status failed_;
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_STATE_QUAD_SUMS_H_
