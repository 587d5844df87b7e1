// One bit for each sequence number of a dictionary, which says that its term is in use. All threads
// may set and read the bits.
#ifndef QUADRAFT_STORE_DICTIONARY_TERM_MARKS_H_
#define QUADRAFT_STORE_DICTIONARY_TERM_MARKS_H_

#include <atomic>  // lint: allow determinism: Offload workers mark and find terms, too
#include <cstdint>
#include <cstdlib>
#include <memory>

#include "core/base/check.h"

namespace quadraft::store {

class TermMarks {
 public:
  // All numbers from `end` on count as marked.
  explicit TermMarks(uint64_t end)
      : end_(end), words_(static_cast<uint64_t*>(std::calloc(end / 64 + 1, sizeof(uint64_t)))) {
    QR_CHECK(words_ != nullptr) << "no memory for the marks of " << end << " terms";
  }

  uint64_t end() const { return end_.load(); }
  bool Has(uint64_t sequence) const {
    return sequence >= end() || (WordOf(sequence).load() & BitOf(sequence)) != 0;
  }
  void Mark(uint64_t sequence) {
    if (!Has(sequence)) WordOf(sequence).fetch_or(BitOf(sequence));
  }
  // Marks all numbers from `sequence` on. Only one thread may call this.
  void MarkFrom(uint64_t sequence) {
    if (sequence < end()) end_.store(sequence);
  }

 private:
  struct Free {
    void operator()(uint64_t* words) const { std::free(words); }
  };
  std::atomic_ref<uint64_t> WordOf(uint64_t sequence) const {
    return std::atomic_ref<uint64_t>(words_[sequence / 64]);
  }
  static uint64_t BitOf(uint64_t sequence) { return uint64_t{1} << (sequence % 64); }

  std::atomic<uint64_t> end_;
  // With calloc, long ranges of numbers that were forgotten earlier take no memory.
  const std::unique_ptr<uint64_t[], Free> words_;
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_DICTIONARY_TERM_MARKS_H_
