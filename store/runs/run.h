// Runs: immutable sorted rows, each in all permutations. Recent ones are small and in memory (the
// write-ahead log has what they hold); stored ones lie in blocks in the key-value store.
//
// A RunSet is what a view reads: every row of a space is in exactly one of its runs.
#ifndef QUADRAFT_STORE_RUNS_RUN_H_
#define QUADRAFT_STORE_RUNS_RUN_H_

#include <array>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/status.h"
#include "core/shard/bucket.h"
#include "store/kv/keys.h"
#include "store/kv/kv_store.h"
#include "store/read/term_id.h"
#include "store/runs/block_times.h"
#include "store/runs/bucket_memo.h"
#include "store/runs/lazy_filter.h"
#include "store/runs/orders.h"
#include "store/runs/row.h"

namespace quadraft::store {

// What runs of one kind look like.
struct RunShape {
  int permutations = 1;
  bool filter_whole = false;  // Whether the filter is asked for all four ids of a row,
  bool filter_first = false;  // and for the first one alone.
  bool packed = false;        // Runs of a dense store have packed blocks (packed_block.h).
};
inline constexpr RunShape kQuadShape{
    .permutations = kPermutationCount, .filter_whole = true, .filter_first = true};

inline constexpr RunShape kDenseQuadShape{
    .permutations = kOrderCount, .filter_whole = true, .filter_first = true, .packed = true};
// A packed run with more rows than this filters only its subjects, which takes a tenth of the memory.
// The exception is a load whose quads are not grouped by subject (RunStore::NewRun).
inline constexpr uint64_t kWholeFilterRowsMax = 16u << 10;
inline constexpr size_t kFencesPerPiece = 8u << 10;  // In one value of the store, for packed runs.

struct RecentCompanion;  // store/companions/view_companions.cc
struct RunGraphs;        // store/index/run_graphs.cc

struct RecentRun {
  std::array<std::vector<Row>, kOrderCount> rows;  // The same rows in each order that it holds.
  uint64_t graph = 0;  // If it is not zero, all rows have this graph (orders.h).
  uint64_t newest = UINT64_MAX;  // No row has a higher timestamp.
  // Searches cache the run's companions here, under a lock of their own.
  mutable std::shared_ptr<const RecentCompanion> companions;
  // Views cache the run's graphs here in the same way.
  mutable std::shared_ptr<const RunGraphs> graphs = nullptr;
  bool Holds(Permutation order) const { return graph == 0 || IsGraphFirst(order); }
  size_t size() const { return rows[static_cast<size_t>(graph == 0 ? Permutation::kSpog : Permutation::kGspo)].size(); }
};

// Whether a run may have rows that begin with a key, some of the first ids of its permutation 0: a Bloom filter
// whose bits for one key lie in one word.
class RowFilter {
 public:
  RowFilter() = default;
  static RowFilter ForKeys(uint64_t keys);   // Sized for these many, with none yet.
  static RowFilter OfWords(uint64_t words);  // To be filled with what words() gave.
  void Add(std::span<const uint64_t> key);
  bool MayHave(std::span<const uint64_t> key) const;
  // These take HashForFilters of a key, for a caller that asks many filters. An empty filter excludes nothing.
  void Prefetch(uint64_t hash) const { __builtin_prefetch(words_.get() + FilterWordOf(hash, size_)); }
  bool Excludes(uint64_t hash) const { return size_ != 0 && (FilterBitsOf(hash) & ~words_[FilterWordOf(hash, size_)]) != 0; }
  std::span<const uint64_t> words() const { return {words_.get(), size_}; }
  std::span<uint64_t> mutable_words() { return {words_.get(), size_}; }

 private:
  struct Free {
    void operator()(uint64_t* words) const;
  };
  // By calloc: of a large one the system makes the pages when they are first used, not all at one moment.
  std::unique_ptr<uint64_t[], Free> words_;
  size_t size_ = 0;
};

// Returns what Dictionary::BucketOfQuad does. Workers may call it.
using BucketFunction = std::function<StatusOr<QuadBucket>(TermId subject, TermId predicate)>;
inline constexpr BucketRange kAllBuckets{0, kShardBucketCount};

class SharedRuns;
struct StoredRun;

// The part of another space's run that a space reads (shared_runs.h).
struct RunShare {
  std::shared_ptr<const StoredRun> whole;  // It is never a share itself.
  BucketRange buckets;
  BucketFunction bucket_of;
  // If this is set, the keys of `whole` are read from it, and not from the reader's snapshot.
  std::shared_ptr<const KvSnapshot> snapshot;
};

// Made by make_shared alone.
struct StoredRun : std::enable_shared_from_this<StoredRun> {
  SpaceId space = 0;
  RunId id = 0;
  uint32_t level = 0;
  uint32_t block_rows = 0;  // Of all blocks but a permutation's last.
  uint64_t rows = 0;
  Timestamp horizon;  // What only reads before it need was left out.
  Timestamp newest;   // Of its rows.
  bool filter_first = false;  // The filter knows first ids: not in runs of format 1.
  std::array<std::vector<KeyIds>, kOrderCount> fences;  // The first ids of each block.
  RowFilter filter;  // It is empty if lazy_filter is set.
  uint32_t filter_pieces = 0;  // In so many keys; 0: in one without a number.

  bool packed = false;
  uint64_t graph = 0;        // If it is not zero, all rows have this graph (orders.h).
  bool filter_whole = true;  // The filter knows whole quads.
  uint64_t subjects = 0;     // The number of distinct first ids of permutation 0, in a packed run.
  uint64_t filter_words = 0;
  uint32_t filter_piece_words = 0;
  std::unique_ptr<LazyFilter> lazy_filter;  // It is set for a packed run that LoadRuns returned.
  uint64_t cache_owner = 0;                 // It names the run's blocks in the store's cache.

  mutable BlockTimes block_times;
  // Views cache the run's graphs here, under a lock of their own.
  mutable std::shared_ptr<const RunGraphs> graphs;

  // It is set if this is a share. Then `rows` and `subjects` are estimates, and only whole() has
  // blocks, fences and a filter.
  std::unique_ptr<const RunShare> share;
  const StoredRun& whole() const { return share == nullptr ? *this : *share->whole; }
  // Returns the snapshot that has the keys of whole(), given that of the reader.
  const KvSnapshot* SnapshotFor(const KvSnapshot* reader) const {
    return share == nullptr || share->snapshot == nullptr ? reader : share->snapshot.get();
  }

  // Returns the number by which the keys of the store name the blocks that serve `order`.
  int SlotOf(Permutation order) const { return graph == 0 ? static_cast<int>(order) : static_cast<int>(TripleOrderOf(order)); }
  // Asks the filter. Without a snapshot it may return true where a piece of the filter would say no.
  StatusOr<bool> MayHave(std::span<const uint64_t> key, const KvSnapshot* snapshot) const {
    if (lazy_filter != nullptr) return lazy_filter->MayHave(key, snapshot);
    if (share != nullptr) return share->whole->MayHave(key, SnapshotFor(snapshot));
    return filter.MayHave(key);
  }
  // Fills the fences of the orders that a run with one graph does not store.
  void DeriveFences();
};

struct RunSet {
  std::vector<std::shared_ptr<const RecentRun>> recent;
  std::vector<std::shared_ptr<const StoredRun>> stored;  // By id.
};

// Only an internal graph has a literal as its name (core/rdf/internal_graph.h).
constexpr bool IsInternalGraphId(TermId graph) { return TagOf(graph) == IdTag::kLiteral; }
// Either all rows of a run are of internal graphs, or none is.
inline bool IsInternal(const RecentRun& run) {
  const std::vector<Row>& rows = run.rows[static_cast<size_t>(Permutation::kGspo)];
  return !rows.empty() && IsInternalGraphId(TermId(rows.front().ids[0]));
}
inline bool IsInternal(const StoredRun& run) {
  const std::vector<KeyIds>& fences = run.whole().fences[static_cast<size_t>(Permutation::kGspo)];
  return !fences.empty() && IsInternalGraphId(TermId(fences.front()[0]));
}

// What a stored run says about itself (key 'u'); fences and filter have keys of their own.
std::string EncodeRunMeta(const StoredRun& run);
// What keys a run has, for who sweeps it: the marker (key 'y') of a run that was whole says this.
struct RunExtent {
  uint32_t permutations = 0, blocks = 0, filter_pieces = 0;  // Blocks: of each permutation.
};
std::string EncodeRunExtent(const StoredRun& run);
std::optional<RunExtent> DecodeRunExtent(std::string_view bytes);  // None: it never was whole.
// Reads what EncodeRunMeta wrote, without fences and filter. Returns DataLoss if it is malformed.
Status DecodeRunMeta(std::string_view bytes, const RunShape& shape, StoredRun* run);
// Loads one ordinary run, whose key 'u' has the value `meta`. It fails as LoadRuns does.
StatusOr<std::shared_ptr<const StoredRun>> LoadRun(const KvStore& kv, SpaceId space, RunId id,
                                                   std::string_view meta, const RunShape& shape, GroupId group = {});
// All stored runs of a space, whole but for lazy filters; `kind`: kRunKind or kStagedRunKind. DataLoss when one of their keys is
// missing or malformed. Without `shared`, a share counts as malformed. The blocks of ordinary runs are cached as those of `group`.
StatusOr<std::vector<std::shared_ptr<const StoredRun>>> LoadRuns(const KvStore& kv, SpaceId space,
                                                                 const RunShape& shape, char kind = kRunKind,
                                                                 SharedRuns* shared = nullptr, GroupId group = {});

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_RUNS_RUN_H_
