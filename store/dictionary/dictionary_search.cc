// The part of Dictionary that finds the id of a stored term. A load of data with scattered links
// does that for most quads, at random places. The cache therefore keeps the blocks of the index and
// of the terms in forms that are nearly as small as on disk, and that are searched in place.
#include <algorithm>
#include <bit>
#include <cstring>
#include <memory>
#include <utility>

#include "absl/container/inlined_vector.h"
#include "core/base/bytes.h"
#include "core/base/mutant.h"
#include "store/dictionary/dictionary.h"
#include "store/dictionary/packed_terms.h"
#include "store/dictionary/term_marks.h"

namespace quadraft::store {
namespace {

// These are sequence numbers in a dense store, and ids in a bucketed one.
using Candidates = absl::InlinedVector<uint64_t, 4>;

// A cached block of the index has this head, and then a key and a value for each row. A key is the
// distance from the block's first one. Eight bytes of padding let every number be read as a word.
struct IndexBlockHead {
  uint64_t last_key;
  uint32_t rows;
  uint16_t key_bytes, value_bytes;
};

uint16_t BytesFor(uint64_t number) {
  return static_cast<uint16_t>((std::bit_width(number | 1) + 7) / 8);
}

uint64_t LoadNarrow(const char* at, size_t bytes) {
  return LoadFixed<uint64_t>(at) & (UINT64_MAX >> (64 - 8 * bytes));
}

// BlockCache::Read uses the low numbers of a run.
uint64_t KeyOfIndexBlock(size_t number) { return ~uint64_t{number}; }

StatusOr<std::shared_ptr<const char>> LoadIndexBlock(const StoredRun& run, size_t number,
                                                     const KvSnapshot& snapshot,
                                                     SharedCache& cache) {
  static_assert(std::endian::native == std::endian::little);
  QR_ASSIGN_OR_RETURN(const auto loaded, LoadBlock(run, snapshot, Permutation{0}, number));
  const std::vector<Row>& rows = loaded->rows;
  const uint64_t first = run.fences[0][number][0];
  if (rows.empty() || rows.front().ids[0] != first)
    return DataLoss("dictionary: block ", number, " of run ", run.id, " differs from its fence");
  uint64_t value_bits = 0;
  for (const Row& row : rows) value_bits |= row.ids[1];
  const uint64_t last_key = rows.back().ids[0] - first;
  const IndexBlockHead head{last_key, static_cast<uint32_t>(rows.size()), BytesFor(last_key),
                            BytesFor(value_bits)};
  const size_t stride = head.key_bytes + head.value_bytes;
  const size_t size = sizeof(head) + rows.size() * stride + sizeof(uint64_t);
  const auto bytes = std::make_shared<char[]>(size);
  std::memcpy(bytes.get(), &head, sizeof(head));
  char* at = bytes.get() + sizeof(head);
  for (const Row& row : rows) {
    const uint64_t key = row.ids[0] - first;
    std::memcpy(at, &key, sizeof(key));
    std::memcpy(at + head.key_bytes, &row.ids[1], sizeof(uint64_t));
    at += stride;
  }
  std::shared_ptr<const char> block(bytes, bytes.get());
  cache.Put(run.cache_owner, KeyOfIndexBlock(number), block, size);
  return block;
}

// Returns the first of `count` ascending keys that is not below `key`. Fingerprints are uniform up
// to `last_key`, so the search gallops from an estimate, and seldom leaves its cache lines.
template <typename KeyAt>
size_t FirstNotBelow(uint64_t key, uint64_t last_key, size_t count, KeyAt key_at) {
  if (key > last_key) return count;
  const double share = static_cast<double>(key) / (static_cast<double>(last_key) + 1);
  size_t low = static_cast<size_t>(share * static_cast<double>(count - 1)), high = low;
  for (size_t step = 4; low > 0 && key_at(low) >= key; step *= 2)
    high = std::exchange(low, low - std::min(low, step));
  for (size_t step = 4; key_at(high) < key; step *= 2)
    low = std::exchange(high, std::min(count - 1, high + step));
  while (low < high) {
    const size_t middle = (low + high) / 2;
    if (key_at(middle) < key) {
      low = middle + 1;
    } else {
      high = middle;
    }
  }
  return low;
}

// A second row for an id, in whichever run, says that its term was forgotten.
void ToggleCandidates(const char* block, uint64_t key, Candidates* candidates) {
  IndexBlockHead head;
  std::memcpy(&head, block, sizeof(head));
  const size_t stride = head.key_bytes + head.value_bytes;
  const char* const rows = block + sizeof(head);
  const auto key_at = [&](size_t row) { return LoadNarrow(rows + row * stride, head.key_bytes); };
  for (size_t row = FirstNotBelow(key, head.last_key, head.rows, key_at);
       row < head.rows && key_at(row) == key; ++row) {
    const uint64_t named = LoadNarrow(rows + row * stride + head.key_bytes, head.value_bytes);
    if (const auto first = std::ranges::find(*candidates, named); first != candidates->end()) {
      candidates->erase(first);
    } else {
      candidates->push_back(named);
    }
  }
}

// Without a snapshot, this returns false as soon as a block is not cached.
StatusOr<bool> FindCandidates(const StoredRuns& runs, uint64_t key, const KvSnapshot* snapshot,
                              SharedCache& cache, Candidates* candidates) {
  candidates->clear();
  // A load has dozens of runs, and the word of each filter misses the processor's caches.
  const uint64_t hash = HashForFilters({&key, 1});
  for (const auto& run : runs) {
    const std::span<const uint64_t> words = run->filter.words();
    __builtin_prefetch(words.data() + FilterWordOf(hash, words.size()));
  }
  for (const auto& run : runs) {
    QR_ASSIGN_OR_RETURN(const bool possible, run->MayHave({&key, 1}, snapshot));
    const std::vector<KeyIds>& fences = run->fences[0];
    if (!possible || fences.empty()) continue;
    const auto fence_at = [&fences](size_t number) { return fences[number][0]; };
    // The key's rows may begin in the block before the first that starts with it.
    size_t number = FirstNotBelow(key, fences.back()[0], fences.size(), fence_at);
    if (number > 0) --number;
    for (; number < fences.size() && fence_at(number) <= key; ++number) {
      auto block = cache.Find<char>(run->cache_owner, KeyOfIndexBlock(number));
      if (block == nullptr) {
        if (snapshot == nullptr) return false;
        QR_ASSIGN_OR_RETURN(block, LoadIndexBlock(*run, number, *snapshot, cache));
      }
      ToggleCandidates(block.get(), key - fence_at(number), candidates);
    }
  }
  return true;
}

}  // namespace

StatusOr<bool> Dictionary::Is(TermId id, const Hash128& fingerprint, std::string_view bytes) const {
  const uint64_t sequence = SequenceOf(id);
  bool same = false;
  if (sequence >= blocks_from_ && sequence < recent_.stored_end()) {
    QR_ASSIGN_OR_RETURN(const CachedTerms block, BlockWith(sequence, /*compact=*/true));
    const size_t slot = SlotOf(sequence);
    same = block.decoded != nullptr
               ? block.decoded->terms[slot] == bytes
               : HasTermAt(block.comparable.get(), slot, bytes).value_or(false);
  } else {
    QR_ASSIGN_OR_RETURN(const std::string candidate, Bytes(id));
    same = candidate == bytes;
  }
  if (!same && !QR_MUTANT("terms-equal-by-fingerprint")) return false;
  cache_.InsertByTerm(fingerprint, bytes, id);
  return true;
}

// Replaced runs are swept only after SetRuns, so a snapshot that is taken together with the runs
// has their blocks. Most searches are served by the cache, and are spared its cost.
StatusOr<std::optional<TermId>> Dictionary::FindInRuns(const Hash128& fingerprint,
                                                       std::string_view bytes,
                                                       const TermMarks* used) const {
  const uint64_t key = IndexRow(fingerprint, kNoTerm).ids[0];
  Candidates candidates;
  for (const bool reads_store : {false, true}) {
    std::shared_ptr<const StoredRuns> runs;
    std::shared_ptr<const KvSnapshot> snapshot;
    {
      const std::lock_guard lock(runs_mutex_);
      runs = runs_;
      if (reads_store) snapshot = kv_->Snapshot();
    }
    QR_ASSIGN_OR_RETURN(const bool complete,
                        FindCandidates(*runs, key, snapshot.get(), cache(), &candidates));
    if (complete) break;
  }
  for (const uint64_t named : candidates) {
    const TermId id =
        layout_ == Layout::kDense ? MakeTermId(TagOfEncoded(bytes), named) : TermId(named);
    // The block of an unused term may be gone.
    if (used != nullptr && !used->Has(SequenceOf(id))) continue;
    QR_ASSIGN_OR_RETURN(const bool same, Is(id, fingerprint, bytes));
    if (same) return std::optional<TermId>(id);
  }
  return std::optional<TermId>();
}

}  // namespace quadraft::store
