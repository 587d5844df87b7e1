// Removes the unmarked terms from a dense dictionary. store/state/term_collector.h decides when,
// and marks the terms of all rows. The caller's duties are, in this order:
//
// 1. Construct the sweep. From now on the dictionary marks every id that it hands to a writer.
// 2. Mark all other ids that are in use, and flush the terms below marks().end().
// 3. Call HideUnmarked. Views that are taken afterwards do not find unmarked terms, so only a
//    writer can bring one back into use, and that marks it.
// 4. Wait until the earlier views have ended (DictionaryWriter::WhenHoldersEnd).
// 5. Call PrepareSlice on a worker and WriteSlice on the loop, in turn, until done().
//
// A slice empties slots of blocks and toggles their index rows away in one write. The sweep may be
// destroyed at any step, and the terms that it has not reached then stay.
#ifndef QUADRAFT_STORE_DICTIONARY_TERM_SWEEP_H_
#define QUADRAFT_STORE_DICTIONARY_TERM_SWEEP_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "store/dictionary/dictionary_writer.h"
#include "store/dictionary/term_marks.h"

namespace quadraft::store {

class TermSweep {
 public:
  // `writer` outlives the sweep, and has only one at a time.
  explicit TermSweep(DictionaryWriter& writer);
  TermSweep(const TermSweep&) = delete;
  TermSweep& operator=(const TermSweep&) = delete;
  ~TermSweep();

  TermMarks& marks() { return *marks_; }
  void HideUnmarked();

  // Both return the store's errors.
  Status PrepareSlice();
  Status WriteSlice();
  bool done() const { return done_; }

  // The sweep has passed the sequence numbers below swept(), and ends at end().
  uint64_t swept() const { return swept_; }
  uint64_t end() const { return end_; }
  uint64_t forgotten() const { return forgotten_; }

 private:
  struct UnusedTerm {
    uint64_t sequence = 0;
    Hash128 fingerprint;
  };
  struct Rewrite {
    uint64_t number = 0;
    std::vector<UnusedTerm> unused;
    // The block without those terms, or nullopt if it is to be deleted.
    std::optional<std::string> bytes;
  };

  // Empties the unmarked slots of *block. An `open` block still grows, so it is never deleted.
  Rewrite RewriteOf(uint64_t number, TermBlock* block, bool open) const;
  bool IsAllMarked(uint64_t number) const;
  Status RepeatRevived();
  Status WriteLastBlock();
  Status Commit(KvBatch* batch);

  DictionaryWriter& writer_;
  Dictionary& dictionary_;
  const uint64_t end_;
  const std::shared_ptr<TermMarks> marks_;
  uint64_t swept_ = 0;
  uint64_t forgotten_ = 0;
  bool done_ = false;
  // The prepared slice, which ends before this block.
  std::vector<Rewrite> slice_;
  uint64_t slice_end_ = 0;
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_DICTIONARY_TERM_SWEEP_H_
