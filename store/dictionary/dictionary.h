// Terms <-> ids of one node: what does not fit into an id (store/read/term_id.h) is kept here,
// once, for all shards. This is what queries see of it; dictionary_writer.h gives ids and stores terms.
//
//   auto id = dictionary->Find(term);      // May be called by Offload workers, as may Lookup.
//
// Invariants: 1. a bijection between ids and terms: a fingerprint only finds candidates, their
// bytes decide; 2. ids that the store has are never reused; 3. a term is found at any moment from the one at which
// it got its id, in memory, in the store or in both, until nothing uses it and it is forgotten (term_sweep.h).
#ifndef QUADRAFT_STORE_DICTIONARY_DICTIONARY_H_
#define QUADRAFT_STORE_DICTIONARY_DICTIONARY_H_

#include <atomic>  // lint: allow determinism: Offload workers read the dictionary, too
#include <map>
#include <memory>
#include <mutex>  // lint: allow determinism: Offload workers read the dictionary, too
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "core/rdf/term.h"
#include "core/shard/partitioner.h"
#include "store/dictionary/recent_terms.h"
#include "store/dictionary/term_block.h"
#include "store/dictionary/term_cache.h"
#include "store/kv/kv_store.h"
#include "store/kv/layout.h"
#include "store/read/term_id.h"
#include "store/runs/block_cache.h"
#include "store/runs/block_table.h"
#include "store/runs/run_store.h"

namespace quadraft::store {

class DictionaryWriter;
class TermMarks;
struct CachedTerms;

class Dictionary {
 public:
  struct Options {
    size_t cache_terms = 1u << 18;
    Hash128 (*fingerprint)(std::string_view bytes) = &Fingerprint;  // Tests make terms collide.
    bool dense_if_empty = true;  // A store that has no terms yet gets the dense layout.
  };
  // nullopt: no quad ever used it (or one that could not be written, just before the node stopped).
  StatusOr<std::optional<TermId>> Find(const rdf::Term& term) const { return Find(term, used_terms().get()); }
  // While unused terms are being forgotten, used_terms() returns the marks of the others, and otherwise null. Find misses
  // the terms that `used` lacks. A view keeps the marks from its beginning, so that it never loses a term that it has found.
  std::shared_ptr<const TermMarks> used_terms() const;
  StatusOr<std::optional<TermId>> Find(const rdf::Term& term, const TermMarks* used) const;
  // Implements ReadView::FindAll.
  Status FindAll(std::span<const std::string_view> encoded, const TermMarks* used, std::span<TermId> ids) const;
  StatusOr<rdf::Term> Lookup(TermId id) const;  // DataLoss when it is not there.

  // These two are as in ReadView, where the second is called BucketOfSubject.
  Status LookupAll(std::span<const TermId> ids, EncodedTerms* out) const;
  StatusOr<uint32_t> BucketOf(TermId id) const;
  // Implements ReadView::BucketsOfSubjects. Only the terms of stored blocks have known buckets.
  Status BucketsOf(std::span<const TermId> ids, std::vector<uint32_t>* out) const;
  // Implements ReadView::SummarizeAll. Only the literals of stored blocks have summaries.
  Status SummarizeAll(std::span<const TermId> ids, LiteralSummarizer summarize, std::vector<uint64_t>* out) const;

  // BucketOf hashes a subject whatever the partitioner is. These two follow the partitioner.
  StatusOr<QuadBucket> BucketOfQuad(TermId subject, TermId predicate) const;
  StatusOr<uint32_t> BucketOfQuad(const IdQuad& quad, BucketMemo* memo) const {
    return memo->Of(quad[0], quad[1], [this](TermId subject, TermId predicate) { return BucketOfQuad(subject, predicate); });
  }
  const Partitioner& partitioner() const { return is_redacted_ ? redacted_ : is_partitioned_ ? partitioner_ : hashing_; }
  // Stores the partitioner, because shared runs are read before a restarted node knows its cluster. Call it on the event loop,
  // before the store gets any quad. Later it only replaces the plan by its redacted form, and returns DataLoss for another one.
  Status SetPartitioner(const Partitioner& partitioner);

  // The methods above concern the partitioner of generation zero. These do the same for any generation, and workers may call them.
  StatusOr<QuadBucket> BucketOfQuad(const Partitioner& partitioner, TermId subject, TermId predicate) const;
  StatusOr<uint32_t> BucketOfQuad(const Partitioner& partitioner, const IdQuad& quad, BucketMemo* memo) const {
    return memo->Of(quad[0], quad[1], [&](TermId subject, TermId predicate) { return BucketOfQuad(partitioner, subject, predicate); });
  }
  // Returns the partitioner of the newest generation that does not begin above `group`. Call it on the event loop.
  const Partitioner& PartitionerOf(GroupId group) const;
  // Stores the partitioner of a later generation, or its redacted form. Those of earlier generations are redacted, or forgotten if
  // none of the `stored` groups follows them. Call it on the event loop.
  Status AddGeneration(const Partitioner& partitioner, std::span<const GroupId> stored);

  Layout layout() const { return layout_; }
  CacheCounts cache_counts() const { return {.hits = block_hits_, .misses = block_misses_}; }

  // Whether `id` was given when the next one was `sequence`, or later.
  static bool GivenSince(TermId id, uint64_t sequence);

 private:
  friend class DictionaryWriter;
  friend class TermConversion;  // It reads both layouts of one store (store/conversion/conversion.h).
  friend class TermSearch;
  friend class TermSweep;
  // What the store says of it (key 'n').
  struct Extent {
    uint64_t next = 1;         // Sequences from here on are not in the store.
    uint64_t blocks_from = 0;  // Terms before are of an older format: a key each.
    Layout layout = Layout::kBucketed;
  };
  // The dictionary of `kv`, shared by all who ask; the first one's options count.
  static StatusOr<std::shared_ptr<Dictionary>> Of(KvStore& kv, const Options& options);
  static StatusOr<Extent> ReadExtent(const KvStore& kv);
  Dictionary(KvStore& kv, const Options& options, const Extent& extent);

  Status LoadPartitioner();
  // What a partitioner makes of a term as a subject and as a predicate.
  struct TermPlace {
    uint16_t position = 0, family = 0;
  };
  struct BlockPlaces;
  StatusOr<TermPlace> PlaceOfTerm(TermId id, const Partitioner& partitioner) const;
  // Returns the places of the stored block that has the term of this sequence number.
  StatusOr<std::shared_ptr<const BlockPlaces>> PlacesWith(uint64_t sequence, const Partitioner& partitioner) const;

  // These hide what the layouts differ in.
  uint64_t terms_per_block() const { return uint64_t{1} << block_bits_; }
  uint64_t BlockOf(uint64_t sequence) const { return sequence >> block_bits_; }
  size_t SlotOf(uint64_t sequence) const { return sequence & (terms_per_block() - 1); }
  std::string BlockKeyOf(uint64_t number) const;
  std::string EncodeTerms(const std::vector<std::string_view>& terms) const;
  Status DecodeTerms(uint64_t number, std::string_view bytes, TermBlock* block) const;
  Row IndexRow(const Hash128& fingerprint, TermId id) const;
  TermId MakeId(IdTag tag, const Hash128& fingerprint, uint64_t sequence) const;

  SharedCache& cache() const { return *kv_->cache(); }
  // Reads a block from the store itself. DataLoss: it is missing or malformed.
  Status ReadBlock(uint64_t number, TermBlock* block) const;
  StatusOr<std::optional<TermId>> FindEncoded(const Hash128& fingerprint,
                                              std::string_view bytes, const TermMarks* used = nullptr) const;
  // Sets the id of each term that has none yet, if the runs have it. A few hundred terms at once are fastest.
  Status FindInRuns(std::span<SoughtTerm> terms, const TermMarks* used = nullptr) const;
  StatusOr<std::optional<TermId>> FindInLists(const Hash128& fingerprint, std::string_view bytes) const;
  // Whether `id` is that of the term.
  StatusOr<bool> Is(TermId id, std::string_view bytes) const;
  StatusOr<std::string> Bytes(TermId id) const;        // From cache or store.
  StatusOr<std::string> StoredBytes(TermId id) const;  // From the store itself.
  // Returns the block that has the term of this sequence number, or DataLoss. It is a decoded one unless `compact` is true.
  StatusOr<CachedTerms> BlockWith(uint64_t sequence, bool compact) const;
  // Returns the comparable block of each id, or an empty one if the cache has none with its term.
  std::vector<CachedTerms> CachedBlocksWith(std::span<const TermId> ids) const;
  // These implement LookupAll for the two forms of cached blocks.
  Status LookupInDecoded(std::span<const TermId> ids, EncodedTerms* out) const;
  Status LookupInComparable(std::span<const TermId> ids, EncodedTerms* out) const;
  // Returns true if the cache is too small for the decoded blocks of all terms.
  bool OutgrowsCache() const { return outgrows_cache_.load(std::memory_order_relaxed); }
  StatusOr<rdf::Term> DecodeAs(TermId id, std::string_view bytes) const;

  // Drops the cached summaries of the terms of a block.
  void ForgetSummaries(uint64_t block);
  void SetRuns(const StoredRuns& runs);
  void SetUsedTerms(std::shared_ptr<const TermMarks> used);

  const std::unique_ptr<KvStore> kv_;
  const Options options_;
  const Partitioner hashing_ = Partitioner().WithFingerprint(options_.fingerprint);
  // Workers read these, so each is written once, before its flag is set.
  Partitioner partitioner_, redacted_;
  std::atomic<bool> is_partitioned_ = false, is_redacted_ = false;
  // The partitioners of later generations. Only the loop uses this map.
  std::map<uint64_t, Partitioner> generations_;
  const uint64_t blocks_from_;
  const Layout layout_;
  const int block_bits_;
  RecentTerms recent_;
  mutable TermCache cache_;
  // They name blocks of terms and their buckets in the store's cache. The last block grows, so what is cached may lack its
  // newest terms.
  const uint64_t blocks_owner_, buckets_owner_;
  const uint64_t summaries_owner_ = cache().NewOwner();
  mutable std::atomic<uint64_t> block_hits_ = 0, block_misses_ = 0;
  std::atomic<bool> outgrows_cache_ = false;
  mutable std::mutex runs_mutex_;
  std::shared_ptr<const StoredRuns> runs_ = std::make_shared<const StoredRuns>();
  std::shared_ptr<const TermMarks> used_terms_;  // runs_mutex_ guards this too.
  std::atomic<bool> has_used_terms_ = false;
  std::weak_ptr<DictionaryWriter> writer_;  // For the loop.
};

// A fingerprint's rows in the runs begin with this.
inline uint64_t RunKeyOf(const Hash128& fingerprint) { return fingerprint.high; }
// The runs that lead from terms to ids in a dense store have this shape, and this row for each term.
inline constexpr RunShape kDenseIndexShape{.permutations = 1, .filter_first = true, .packed = true};
inline constexpr int kIndexedFingerprintBits = 40;
inline Row DenseIndexRow(const Hash128& fingerprint, uint64_t sequence) {
  return {{fingerprint.high >> (64 - kIndexedFingerprintBits), sequence, 0, 0}, 1};
}
inline constexpr int kSequenceBits = kIdValueBits - kBucketBits;
uint64_t SequenceOf(TermId id);
bool HasSequence(TermId id);

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_DICTIONARY_DICTIONARY_H_
