#include "store/state/quad_queue.h"

#include <span>
#include <utility>

#include "store/dictionary/dictionary.h"

namespace quadraft::store {
namespace {

constexpr size_t kQueuedQuadsMax = 512;
// Long terms are looked up a few at a time.
constexpr size_t kQueuedTermBytesMax = 1u << 20;

}  // namespace

QuadQueue::QuadQueue(TermSource source) : source_(std::move(source)) {
  looked_up_.bytes_max = kQueuedTermBytesMax;
}

void QuadQueue::Push(QueuedQuad quad, bool with_terms) {
  const IdQuad& before = quads_.empty() ? popped_.wanted : quads_.back().wanted;
  IdQuad wanted{};
  for (const Position position : {Position::kSubject, Position::kObject, Position::kGraph}) {
    const auto i = static_cast<size_t>(position);
    if (!with_terms || !HasSequence(quad.ids[i])) continue;
    wanted[i] = quad.ids[i];
    if (wanted[i] != before[i]) ids_.push_back(wanted[i]);
  }
  quads_.push_back({std::move(quad), wanted});
  due_ = quads_.size() == kQueuedQuadsMax;
}

StatusOr<std::string_view> QuadQueue::NextTerm() {
  if (next_term_ == looked_up_.terms.size()) {
    QR_RETURN_IF_ERROR(source_(std::span(ids_).subspan(next_id_), &looked_up_));
    next_term_ = 0;
  }
  ++next_id_;
  return looked_up_.terms[next_term_++];
}

StatusOr<const QueuedQuad*> QuadQueue::Pop() {
  Entry& next = quads_[next_quad_++];
  for (size_t i = 0; i < terms_.size(); ++i) {
    if (next.wanted[i] == kNoTerm) {
      terms_[i].clear();
    } else if (next.wanted[i] != popped_.wanted[i]) {
      QR_ASSIGN_OR_RETURN(terms_[i], NextTerm());
    }
  }
  popped_ = std::move(next);
  if (next_quad_ == quads_.size()) {
    quads_.clear();
    ids_.clear();
    looked_up_.Clear();
    next_quad_ = next_id_ = next_term_ = 0;
    due_ = false;
  }
  return &popped_.quad;
}

}  // namespace quadraft::store
