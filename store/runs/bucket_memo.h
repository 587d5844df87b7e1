// Finds the buckets of a sequence of quads, and spares the lookup for neighbours that share one.
#ifndef QUADRAFT_STORE_RUNS_BUCKET_MEMO_H_
#define QUADRAFT_STORE_RUNS_BUCKET_MEMO_H_

#include <cstdint>

#include "core/base/ids.h"
#include "core/base/status.h"

namespace quadraft::store {

struct QuadBucket {
  uint32_t bucket = 0;
  // If this is false, all quads of the subject have this bucket.
  bool depends_on_predicate = false;
};

class BucketMemo {
 public:
  // `find` takes both ids, and returns what Dictionary::BucketOfQuad does.
  template <typename Find>
  StatusOr<uint32_t> Of(TermId subject, TermId predicate, const Find& find) {
    if (subject != subject_ || (last_.depends_on_predicate && predicate != predicate_)) {
      QR_ASSIGN_OR_RETURN(last_, find(subject, predicate));
      subject_ = subject;
      predicate_ = predicate;
    }
    return last_.bucket;
  }

 private:
  // No quad has the subject zero.
  TermId subject_, predicate_;
  QuadBucket last_;
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_RUNS_BUCKET_MEMO_H_
