// Bounds what the reading of one request's document may cost. Prefixes, lists and references let a
// few kilobytes stand for gigabytes, so the size of the text says little.
//
//   ReadBudget budget(text.size(), limits);
//   reader->OnQuad([&](Quad&& quad) {
//     QR_RETURN_IF_ERROR(budget.Keep(quad));
//     ...
//
// Its own errors are ResourceExhausted, and the same document would always get them.
#ifndef QUADRAFT_CORE_RDF_READ_BUDGET_H_
#define QUADRAFT_CORE_RDF_READ_BUDGET_H_

#include <algorithm>
#include <cstddef>
#include <functional>
#include <utility>

#include "core/base/status.h"
#include "core/rdf/term.h"

namespace quadraft::rdf {

struct ReadLimits {
  // The most memory that the caller may hold for the quads.
  size_t memory_bytes_max = size_t{1} << 30;
  // An error of this function ends the reading. It may be null.
  std::function<Status()> check_interrupted = nullptr;
};

class ReadBudget {
 public:
  // The terms of all quads may have this many bytes, and kExpansionMax more for each byte of text.
  // Ordinary Turtle expands three to ten times.
  static constexpr size_t kTermBytesMax = 64u << 20, kExpansionMax = 64;
  // Whatever the limit is, the quads may take this many times the memory of their text.
  static constexpr size_t kMemoryPerTextByteMin = 4;

  ReadBudget(size_t text_bytes, ReadLimits limits)
      : term_bytes_max_(kTermBytesMax + kExpansionMax * text_bytes), limits_(std::move(limits)) {
    limits_.memory_bytes_max =
        std::max(limits_.memory_bytes_max, kMemoryPerTextByteMin * text_bytes);
  }

  // Counts a quad that was read, after which the caller holds `held_bytes` in all.
  Status Count(const Quad& quad, size_t held_bytes) {
    for (const Term* term : {&quad.subject, &quad.predicate, &quad.object, &quad.graph})
      term_bytes_ += term->value.size() + term->datatype.size() + term->language.size();
    if (term_bytes_ > term_bytes_max_) {
      return ResourceExhausted("the terms of this document expand to more than ", term_bytes_max_,
                               " bytes; use `quadraft load`, or send it in smaller parts");
    }
    if (held_bytes > limits_.memory_bytes_max) {
      return ResourceExhausted("the quads of this document need more than ",
                               limits_.memory_bytes_max >> 20,
                               " MB of memory; use `quadraft load`, or raise query-memory-mb");
    }
    if (term_bytes_ < next_check_ || limits_.check_interrupted == nullptr) return OkStatus();
    next_check_ = term_bytes_ + kCheckedEveryBytes;
    return limits_.check_interrupted();
  }
  // Counts a quad for a caller that keeps all quads as they are.
  Status Keep(const Quad& quad) { return Count(quad, ++kept_ * sizeof(Quad) + term_bytes_); }

 private:
  static constexpr size_t kCheckedEveryBytes = 256u << 10;

  const size_t term_bytes_max_;
  ReadLimits limits_;
  size_t term_bytes_ = 0, kept_ = 0, next_check_ = kCheckedEveryBytes;
};

}  // namespace quadraft::rdf

#endif  // QUADRAFT_CORE_RDF_READ_BUDGET_H_
