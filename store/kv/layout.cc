#include "store/kv/layout.h"

#include "core/base/bytes.h"
#include "store/kv/keys.h"

namespace quadraft::store {
namespace {

// Released programs refuse an extent with a byte behind its two numbers.
constexpr size_t kBucketedExtentBytes = 2 * sizeof(uint64_t);
constexpr char kDenseMark = 1;

}  // namespace

StatusOr<Layout> ReadLayout(const KvStore& kv) {
  std::string extent;
  QR_ASSIGN_OR_RETURN(const bool found, kv.Get(NextTermKey(), &extent));
  if (!found || extent.size() <= kBucketedExtentBytes) return Layout::kBucketed;
  if (extent[kBucketedExtentBytes] > kDenseMark) {
    return FailedPrecondition("state: a newer program wrote it, in layout ",
                              static_cast<int>(extent[kBucketedExtentBytes]),
                              "; start that program or a later one");
  }
  if (extent.size() != kBucketedExtentBytes + 1 || extent.back() != kDenseMark)
    return DataLoss("dictionary: malformed next sequence");
  return Layout::kDense;
}

std::string EncodeDenseExtent(uint64_t next_sequence) {
  std::string extent;
  PutFixed<uint64_t>(&extent, next_sequence);
  PutFixed<uint64_t>(&extent, 0);
  extent.push_back(kDenseMark);
  return extent;
}

}  // namespace quadraft::store
