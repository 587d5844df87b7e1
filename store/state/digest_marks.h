// The content digest that a state had at the last few applied indexes. Replicas under load are
// hardly ever at the same index at the same moment, but their marks have indexes in common.
#ifndef QUADRAFT_STORE_STATE_DIGEST_MARKS_H_
#define QUADRAFT_STORE_STATE_DIGEST_MARKS_H_

#include <array>
#include <cstddef>
#include <vector>

#include "core/base/hash.h"
#include "core/base/ids.h"

namespace quadraft::store {

struct DigestMark {
  LogIndex index;
  Hash128 digest;
};

class DigestMarks {
 public:
  static constexpr size_t kKept = 64;

  void Add(LogIndex index, const Hash128& digest) { marks_[added_++ % kKept] = {index, digest}; }
  void Clear() { added_ = 0; }

  // Oldest first.
  std::vector<DigestMark> All() const {
    std::vector<DigestMark> all;
    for (size_t i = added_ < kKept ? 0 : added_ - kKept; i < added_; ++i)
      all.push_back(marks_[i % kKept]);
    return all;
  }

 private:
  std::array<DigestMark, kKept> marks_;
  size_t added_ = 0;
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_STATE_DIGEST_MARKS_H_
