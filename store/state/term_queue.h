// A queue that takes ids and returns their encoded terms. It looks up all that are waiting
// together, which is several times faster for scattered ids than one lookup after the other.
#ifndef QUADRAFT_STORE_STATE_TERM_QUEUE_H_
#define QUADRAFT_STORE_STATE_TERM_QUEUE_H_

#include <cstddef>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "store/read/read_view.h"
#include "store/state/snapshot_chunk_builder.h"

namespace quadraft::store {

class TermQueue {
 public:
  explicit TermQueue(TermSource source) : source_(std::move(source)) {
    looked_up_.bytes_max = kHeldBytesMax;
  }

  void Push(TermId id) { ids_.push_back(id); }
  // Returns the term of the oldest id. The view is valid until the next call.
  StatusOr<std::string_view> Pop() {
    if (next_term_ == looked_up_.terms.size()) {
      QR_RETURN_IF_ERROR(source_(std::span(ids_).subspan(next_id_), &looked_up_));
      next_term_ = 0;
    }
    if (++next_id_ == ids_.size()) {
      ids_.clear();
      next_id_ = 0;
    }
    return looked_up_.terms[next_term_++];
  }

 private:
  // Long terms are looked up a few at a time.
  static constexpr size_t kHeldBytesMax = 1u << 20;

  const TermSource source_;
  std::vector<TermId> ids_;
  size_t next_id_ = 0, next_term_ = 0;
  EncodedTerms looked_up_;
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_STATE_TERM_QUEUE_H_
