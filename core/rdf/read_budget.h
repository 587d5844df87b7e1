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
#include <utility>

#include "core/base/status.h"
#include "core/rdf/interrupt_check.h"
#include "core/rdf/term.h"

namespace quadraft::rdf {

struct ReadLimits {
  static constexpr size_t kDefaultBytes = size_t{1} << 30;
  // The most memory that the caller may hold for the quads.
  size_t memory_bytes_max = kDefaultBytes;
  InterruptCheck::Function check_interrupted = nullptr;
};

class ReadBudget {
 public:
  // The terms of all quads may have this many bytes, and kExpansionMax more for each byte of text.
  // Ordinary Turtle expands three to ten times.
  static constexpr size_t kTermBytesMax = 64u << 20, kExpansionMax = 64;
  // Whatever the limit is, the quads may take this many times the memory of their text.
  static constexpr size_t kMemoryPerTextByteMin = 4;

  ReadBudget(size_t text_bytes, ReadLimits limits)
      : term_bytes_max_(kTermBytesMax + kExpansionMax * text_bytes),
        memory_bytes_max_(std::max(limits.memory_bytes_max, kMemoryPerTextByteMin * text_bytes)),
        interrupt_(std::move(limits.check_interrupted)) {}

  // Counts a quad that was read, after which the caller holds `held_bytes` in all.
  Status Count(const Quad& quad, size_t held_bytes) {
    size_t bytes = 0;
    for (const Term* term : {&quad.subject, &quad.predicate, &quad.object, &quad.graph})
      bytes += term->value.size() + term->datatype.size() + term->language.size();
    term_bytes_ += bytes;
    if (term_bytes_ > term_bytes_max_) {
      return ResourceExhausted("the terms of this document expand to more than ", term_bytes_max_,
                               " bytes; use `quadraft load`, or send it in smaller parts");
    }
    if (held_bytes > memory_bytes_max_) return OverMemory(memory_bytes_max_);
    return interrupt_.Step(bytes) ? OkStatus() : interrupt_.status();
  }
  // Counts a quad for a caller that keeps all quads as they are.
  Status Keep(const Quad& quad) { return Count(quad, ++kept_ * sizeof(Quad) + term_bytes_); }
  // Counts a quad for a caller that builds a write set, whose commit needs more than its reading.
  Status CountWritten(const Quad& quad, size_t quads, size_t terms, size_t held_bytes) {
    // A low limit for queries does not restrict commits.
    const size_t bytes_max = std::max(memory_bytes_max_, ReadLimits::kDefaultBytes);
    const size_t commit_bytes = quads * kCommitBytesPerQuad + terms * kCommitBytesPerTerm;
    if (commit_bytes * 100 / kCommitPercentMax > bytes_max) return OverMemory(bytes_max);
    return Count(quad, held_bytes);
  }

 private:
  // These are measured on a node with one shard. By default a commit thus stays below 2 GB.
  static constexpr size_t kCommitBytesPerQuad = 250, kCommitBytesPerTerm = 450;
  static constexpr size_t kCommitPercentMax = 170;

  static Status OverMemory(size_t bytes_max) {
    return ResourceExhausted("the quads of this document need more than ", bytes_max >> 20,
                             " MB of memory; use `quadraft load`, or raise query-memory-mb");
  }

  const size_t term_bytes_max_, memory_bytes_max_;
  InterruptCheck interrupt_;
  size_t term_bytes_ = 0, kept_ = 0;
};

}  // namespace quadraft::rdf

#endif  // QUADRAFT_CORE_RDF_READ_BUDGET_H_
