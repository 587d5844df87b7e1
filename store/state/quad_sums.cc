#include "store/state/quad_sums.h"

#include <string>
#include <string_view>

#include "core/base/bytes.h"
#include "store/read/read_view.h"
#include "store/state/graph_meta.h"

namespace quadraft::store {
namespace {

// No more bytes of terms than this are looked up together.
constexpr size_t kSummedTermBytesMax = 16u << 20;
constexpr size_t kObjectColumn = 2;

}  // namespace

// The bytes of a quad are those that rdf::QuadFingerprint makes of its terms.
StatusOr<RangeSum> SumOfQuads(const Dictionary& terms, std::span<const TermId> ids) {
  RangeSum sum;
  EncodedTerms found;
  found.bytes_max = kSummedTermBytesMax;
  std::string quad;
  for (size_t at = 0; at < ids.size();) {
    QR_RETURN_IF_ERROR(terms.LookupAll(ids.subspan(at), &found));
    for (const std::string_view term : found.terms) {
      PutLengthPrefixed(&quad, term);
      if (at % kIdsPerQuad == kObjectColumn)
        sum.literal_bytes += LiteralBytesOf(ids[at], term.size());
      if (++at % kIdsPerQuad != 0) continue;
      const Hash128 fingerprint = Fingerprint(quad);
      sum.digest.Add(fingerprint);
      ++sum.quads;
      if (IsInternalGraphId(ids[at - 1])) sum.internal.Add({fingerprint, 1});
      quad.clear();
    }
  }
  return sum;
}

void BucketChanges::CountQuad(const Dictionary& terms, bool added, const IdQuad& ids,
                              const Hash128& fingerprint) {
  const StatusOr<uint32_t> found =
      terms.BucketOfQuad(partitioner_ ? *partitioner_ : terms.partitioner(), ids, &buckets_);
  failed_.Update(found.status());
  const uint32_t bucket = found.value_or(0);
  if (changes_.empty() || changes_.back().bucket != bucket) changes_.push_back({.bucket = bucket});
  RangeSum quad{.quads = 1, .digest = fingerprint};
  if (IsInternalGraphId(ids.back())) quad.internal = {fingerprint, 1};
  RangeSum& difference = changes_.back().difference;
  added ? difference.Add(quad) : difference.Subtract(quad);
}

void BucketChanges::CountLiteral(bool added, uint64_t bytes) {
  changes_.back().difference.literal_bytes += added ? bytes : 0 - bytes;
}

StatusOr<RangeSum> BucketChanges::From(uint32_t first_bucket) const {
  QR_RETURN_IF_ERROR(failed_);
  RangeSum sum;
  for (const Change& change : changes_) {
    if (change.bucket >= first_bucket) sum.Add(change.difference);
  }
  return sum;
}

}  // namespace quadraft::store
