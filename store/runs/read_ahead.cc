#include "store/runs/read_ahead.h"

#include <algorithm>

namespace quadraft::store {
namespace {

// An iterator seeks in every level, which costs about as much as reading the first of these numbers
// of blocks one by one. A stored block takes a few kilobytes.
constexpr size_t kAheadBlocksMin = 4, kAheadBlocksMax = 64;

}  // namespace

const std::string* ReadAhead::Find(const StoredRun& run, const KvSnapshot& snapshot,
                                   Permutation permutation, size_t number) {
  if (number < missed_begin_ || number > missed_end_) missed_begin_ = number;
  missed_end_ = number + 1;
  if (number >= first_ && number - first_ < blocks_.size()) return &blocks_[number - first_];
  const size_t left = run.fences[static_cast<size_t>(permutation)].size() - number;
  const size_t count = std::min({number - missed_begin_, left, kAheadBlocksMax});
  if (count < kAheadBlocksMin) return nullptr;

  first_ = number;
  blocks_.clear();
  const auto iterator = snapshot.NewBlockIterator(
      BlockKey(run.space, run.id, run.SlotOf(permutation), static_cast<uint32_t>(number)));
  for (size_t i = 0; i < count; ++i) {
    const std::string key =
        BlockKey(run.space, run.id, run.SlotOf(permutation), static_cast<uint32_t>(number + i));
    i == 0 ? iterator->Seek(key) : iterator->Next();
    if (!iterator->Valid() || iterator->key() != key) break;
    blocks_.emplace_back(iterator->value());
  }
  if (!iterator->status().ok()) blocks_.clear();
  return blocks_.empty() ? nullptr : blocks_.data();
}

}  // namespace quadraft::store
