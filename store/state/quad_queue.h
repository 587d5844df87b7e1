// Holds the quads that a reader has scanned until there are enough to look their terms up together.
// For scattered ids that is several times faster than one lookup after the other.
//
//   if (!queue.due()) return scanned ? queue.Push(quad) : queue.Flush();
//   QR_ASSIGN_OR_RETURN(const QueuedQuad* const next, queue.Pop());
//   Write(*next, queue.term(0), queue.term(2));
#ifndef QUADRAFT_STORE_STATE_QUAD_QUEUE_H_
#define QUADRAFT_STORE_STATE_QUAD_QUEUE_H_

#include <array>
#include <string>
#include <string_view>
#include <vector>

#include "store/runs/row.h"
#include "store/state/snapshot_chunk_builder.h"

namespace quadraft::store {

struct QueuedQuad {
  IdQuad ids;
  // The queue only passes these on.
  uint64_t key = 0;
  bool there = true;
  std::string toggles = {};
};

class QuadQueue {
 public:
  explicit QuadQueue(TermSource source);

  bool empty() const { return quads_.empty(); }
  // Once the queue is full or flushed, this is true until all of its quads have been popped.
  bool due() const { return due_; }
  // The queue must not be due.
  void Push(QueuedQuad quad, bool with_terms = true);
  void Flush() { due_ = !empty(); }

  // The queue must be due. The result is valid until the next call.
  StatusOr<const QueuedQuad*> Pop();
  // Returns an encoded term of that quad. It is empty if the quad came without terms, and for
  // predicates and inline values, which are cheap to look up in any order.
  std::string_view term(size_t position) const { return terms_[position]; }

 private:
  struct Entry {
    QueuedQuad quad;
    // These are the ids whose terms the quad gets, and kNoTerm for the others.
    IdQuad wanted;
  };
  StatusOr<std::string_view> NextTerm();

  const TermSource source_;
  std::vector<Entry> quads_;
  size_t next_quad_ = 0;
  bool due_ = false;
  Entry popped_{};
  std::array<std::string, 4> terms_;
  // An id is listed unless the quad before has it in the same position.
  std::vector<TermId> ids_;
  size_t next_id_ = 0, next_term_ = 0;
  EncodedTerms looked_up_;
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_STATE_QUAD_QUEUE_H_
