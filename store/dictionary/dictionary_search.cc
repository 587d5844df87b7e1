// The part of Dictionary that finds the id of a stored term. A load of data with scattered links
// does that for most quads, at random places. The cache therefore keeps the blocks of the index and
// of the terms in forms that are nearly as small as on disk, and that are searched in place.
//
// Nearly every step misses the processor's caches. Many terms therefore take each step together,
// and prefetch what the next one reads.
#include <algorithm>
#include <bit>
#include <cstring>
#include <memory>
#include <utility>

#include "absl/container/inlined_vector.h"
#include "core/base/bytes.h"
#include "core/base/mutant.h"
#include "core/base/sim_points.h"
#include "store/dictionary/dictionary.h"
#include "store/dictionary/packed_terms.h"
#include "store/dictionary/term_marks.h"

namespace quadraft::store {
namespace {

// A search for one term allocates nothing.
template <typename T>
using MostlyFew = absl::InlinedVector<T, 4>;

// Fewer terms are sought one by one, which uses the cache of single terms and needs no snapshot.
constexpr size_t kSoughtTogetherMin = 32;
// The filters of the term so many places ahead are prefetched.
constexpr size_t kFilteredAhead = 2;
// The cache needs about this much for a term and its row of the index. If it is too small for all,
// it takes only one of so many blocks of terms that searches miss at random places. That spares the
// work of caching them, and leaves the room to the index, which serves more terms with each byte.
constexpr uint64_t kCachedBytesPerTerm = 30;
constexpr uint64_t kMissesPerCachedBlock = 16;

struct Candidate {
  size_t term = 0;
  // This is a sequence number in a dense store, and an id in a bucketed one.
  uint64_t named = 0;
};

// A block of the index that may have rows for a term. The key is relative to the block's fence.
struct IndexProbe {
  size_t term = 0;
  const StoredRun* run = nullptr;
  size_t block = 0;
  uint64_t key = 0;
};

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
  QR_ASSIGN_OR_RETURN(const auto loaded,
                      LoadBlockOnce(run, snapshot, Permutation{0}, number, nullptr));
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

size_t EstimatedPlaceOf(uint64_t key, uint64_t last_key, size_t count) {
  const double share =
      static_cast<double>(std::min(key, last_key)) / (static_cast<double>(last_key) + 1);
  return static_cast<size_t>(share * static_cast<double>(count - 1));
}

// Returns the first of `count` ascending keys that is not below `key`. Fingerprints are uniform up
// to `last_key`, so the search gallops from an estimate, and seldom leaves its cache lines.
template <typename KeyAt>
size_t FirstNotBelow(uint64_t key, uint64_t last_key, size_t count, KeyAt key_at) {
  if (key > last_key) return count;
  size_t low = EstimatedPlaceOf(key, last_key, count), high = low;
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

void PrefetchIndexRows(const char* block, uint64_t key) {
  // The estimate is seldom further off than this.
  constexpr size_t kErrorBytes = 48;
  IndexBlockHead head;
  std::memcpy(&head, block, sizeof(head));
  const size_t at = sizeof(head) + EstimatedPlaceOf(key, head.last_key, head.rows) *
                                       (head.key_bytes + head.value_bytes);
  for (const size_t near : {at - std::min(at, kErrorBytes), at, at + kErrorBytes})
    __builtin_prefetch(block + near);
}

// A second row for an id, in whichever run, says that its term was forgotten.
void ToggleCandidates(const char* block, const IndexProbe& probe,
                      MostlyFew<Candidate>* candidates) {
  IndexBlockHead head;
  std::memcpy(&head, block, sizeof(head));
  const size_t stride = head.key_bytes + head.value_bytes;
  const char* const rows = block + sizeof(head);
  const auto key_at = [&](size_t row) { return LoadNarrow(rows + row * stride, head.key_bytes); };
  for (size_t row = FirstNotBelow(probe.key, head.last_key, head.rows, key_at);
       row < head.rows && key_at(row) == probe.key; ++row) {
    const uint64_t named = LoadNarrow(rows + row * stride + head.key_bytes, head.value_bytes);
    // The candidates of this term are the last ones.
    const auto first =
        std::find_if(candidates->rbegin(), candidates->rend(), [&](const Candidate& earlier) {
          return earlier.term != probe.term || earlier.named == named;
        });
    if (first != candidates->rend() && first->term == probe.term) {
      candidates->erase(std::next(first).base());
    } else {
      candidates->push_back({probe.term, named});
    }
  }
}

void AddProbes(const StoredRun& run, size_t term, uint64_t key, MostlyFew<IndexProbe>* probes) {
  const std::vector<KeyIds>& fences = run.fences[0];
  if (fences.empty()) return;
  const auto fence_at = [&fences](size_t number) { return fences[number][0]; };
  // The key's rows may begin in the block before the first that starts with it.
  size_t number = FirstNotBelow(key, fences.back()[0], fences.size(), fence_at);
  if (number > 0) --number;
  for (; number < fences.size() && fence_at(number) <= key; ++number)
    probes->push_back({term, &run, number, key - fence_at(number)});
}

Status AskFilters(const StoredRuns& runs, std::span<const uint64_t> keys,
                  const KvSnapshot* snapshot, MostlyFew<IndexProbe>* probes) {
  for (size_t term = 0; term < keys.size(); ++term) {
    const uint64_t hash = HashForFilters(keys.subspan(term, 1));
    const uint64_t ahead =
        HashForFilters(keys.subspan(std::min(term + kFilteredAhead, keys.size() - 1), 1));
    for (const auto& run : runs) {
      run->filter.Prefetch(ahead);
      if (run->filter.Excludes(hash)) continue;
      QR_ASSIGN_OR_RETURN(const bool possible, run->MayHave(keys.subspan(term, 1), snapshot));
      if (possible) AddProbes(*run, term, keys[term], probes);
    }
  }
  return OkStatus();
}

// Without a snapshot, this returns false and adds nothing if a block is not cached.
StatusOr<bool> FindCandidates(const StoredRuns& runs, std::span<const uint64_t> keys,
                              const KvSnapshot* snapshot, SharedCache& cache,
                              MostlyFew<Candidate>* candidates) {
  MostlyFew<IndexProbe> probes;
  QR_RETURN_IF_ERROR(AskFilters(runs, keys, snapshot, &probes));
  if (probes.empty()) return true;
  MostlyFew<std::pair<uint64_t, uint64_t>> names;
  for (const IndexProbe& probe : probes)
    names.emplace_back(probe.run->cache_owner, KeyOfIndexBlock(probe.block));
  MostlyFew<std::shared_ptr<const void>> blocks(probes.size());
  cache.FindAll(names, blocks);
  for (size_t i = 0; i < probes.size(); ++i) {
    if (blocks[i] == nullptr && snapshot == nullptr) return false;
    // An earlier probe may have loaded the block.
    if (blocks[i] == nullptr) blocks[i] = cache.Find<char>(names[i].first, names[i].second);
    if (blocks[i] == nullptr) {
      QR_ASSIGN_OR_RETURN(blocks[i],
                          LoadIndexBlock(*probes[i].run, probes[i].block, *snapshot, cache));
    }
    PrefetchIndexRows(static_cast<const char*>(blocks[i].get()), probes[i].key);
  }
  for (size_t i = 0; i < probes.size(); ++i)
    ToggleCandidates(static_cast<const char*>(blocks[i].get()), probes[i], candidates);
  return true;
}

}  // namespace

StatusOr<bool> Dictionary::Is(TermId id, std::string_view bytes) const {
  if (QR_MUTANT("terms-equal-by-fingerprint")) return true;
  const uint64_t sequence = SequenceOf(id);
  if (sequence < blocks_from_ || sequence >= recent_.stored_end()) {
    QR_ASSIGN_OR_RETURN(const std::string candidate, Bytes(id));
    return candidate == bytes;
  }
  QR_ASSIGN_OR_RETURN(const CachedTerms block, BlockWith(sequence, /*compact=*/true));
  return block.Has(SlotOf(sequence), bytes);
}

// A flush moves terms from memory into the runs, so memory comes first.
Status Dictionary::FindAll(std::span<const std::string_view> encoded, const TermMarks* used,
                           std::span<TermId> ids) const {
  const bool together = encoded.size() >= kSoughtTogetherMin;
  std::vector<SoughtTerm> terms;
  terms.reserve(encoded.size());
  for (const std::string_view bytes : encoded)
    terms.push_back({options_.fingerprint(bytes), bytes});
  if (together) {
    recent_.FindAll(terms);
    QR_RETURN_IF_ERROR(FindInRuns(terms, used));
  }
  for (size_t i = 0; const auto& [fingerprint, bytes, id] : terms) {
    std::optional<TermId> found = id;
    if (!together || (id == kNoTerm && blocks_from_ != 0)) {
      QR_ASSIGN_OR_RETURN(found, FindEncoded(fingerprint, bytes, used));
    }
    ids[i++] = found.value_or(kNoTerm);
  }
  return OkStatus();
}

// Replaced runs are swept only after SetRuns, so a snapshot that is taken together with the runs
// has their blocks. Most searches for one term are served by the cache, and are spared its cost.
Status Dictionary::FindInRuns(std::span<SoughtTerm> terms, const TermMarks* used) const {
  MostlyFew<uint64_t> keys;
  MostlyFew<SoughtTerm*> unknown;
  for (SoughtTerm& term : terms) {
    if (term.id != kNoTerm) continue;
    unknown.push_back(&term);
    keys.push_back(IndexRow(term.fingerprint, kNoTerm).ids[0]);
  }
  MostlyFew<Candidate> candidates;
  for (bool reads_store = terms.size() > 1, complete = false; !complete; reads_store = true) {
    std::shared_ptr<const StoredRuns> runs;
    std::shared_ptr<const KvSnapshot> snapshot;
    {
      const std::lock_guard lock(runs_mutex_);
      runs = runs_;
      if (reads_store) snapshot = kv_->Snapshot();
    }
    QR_ASSIGN_OR_RETURN(complete,
                        FindCandidates(*runs, keys, snapshot.get(), cache(), &candidates));
  }
  MostlyFew<TermId> ids;
  for (const auto [term, named] : candidates)
    ids.push_back(layout_ == Layout::kDense ? MakeTermId(TagOfEncoded(unknown[term]->bytes), named)
                                            : TermId(named));
  const std::vector<CachedTerms> blocks =
      ids.size() > 1 ? CachedBlocksWith(ids) : std::vector<CachedTerms>();
  const bool exceeds_cache = recent_.stored_end() * kCachedBytesPerTerm > cache().capacity() ||
                             SIM_MAYBE("terms-outgrow-cache");
  const auto is_missed_alone = [&](size_t i) {
    return i > 0 && blocks[i].comparable == nullptr &&
           BlockOf(SequenceOf(ids[i])) != BlockOf(SequenceOf(ids[i - 1]));
  };
  for (size_t i = 0; i < ids.size(); ++i) {
    SoughtTerm& term = *unknown[candidates[i].term];
    // The block of an unused term may be gone.
    if (term.id != kNoTerm || (used != nullptr && !used->Has(SequenceOf(ids[i])))) continue;
    bool same = i < blocks.size() && blocks[i].Has(SlotOf(SequenceOf(ids[i])), term.bytes);
    if (exceeds_cache && is_missed_alone(i) && block_misses_ % kMissesPerCachedBlock != 0) {
      ++block_misses_;
      QR_ASSIGN_OR_RETURN(const std::string stored, StoredBytes(ids[i]));
      same = stored == term.bytes;
    } else if (!same) {
      QR_ASSIGN_OR_RETURN(same, Is(ids[i], term.bytes));
    }
    if (same) term.id = ids[i];
  }
  return OkStatus();
}

}  // namespace quadraft::store
