// The store as a query sees it: an immutable picture of all quads at one timestamp. SPARQL depends
// on this and on nothing else of the store.
//
//   auto view = store.ViewAt(timestamp);
//   ScanSpec spec{.permutation = Permutation::kSpog, .prefix = {subject_id}};
//   auto scan = view->Scan(spec);
//   while (true) { QR_ASSIGN_OR_RETURN(size_t rows, scan->Next(&batch)); if (rows == 0) break; ...
//   }
//
// A view and its scans may be used from one Offload worker at a time; several views may be used at
// once.
#ifndef QUADRAFT_STORE_READ_READ_VIEW_H_
#define QUADRAFT_STORE_READ_READ_VIEW_H_

#include <array>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/ids.h"
#include "core/base/status.h"
#include "core/rdf/term.h"

namespace quadraft::search {
class Companion;  // core/search/companion.h
}  // namespace quadraft::search

namespace quadraft::store {

// The orders in which quads are kept; a letter is a position (subject, predicate, object, graph).
enum class Permutation : uint8_t {
  kSpog = 0,
  kPosg = 1,
  kOspg = 2,
  kGspo = 3,
  kGpos = 4,
  kGosp = 5,
  // Only some views have these two (ReadView::HasOrder).
  kPsog = 6,
  kGpso = 7
};
inline constexpr int kPermutationCount = 6;  // Every view has the first six orders.
inline constexpr int kOrderCount = 8;

enum class Position : uint8_t { kSubject = 0, kPredicate = 1, kObject = 2, kGraph = 3 };

// Which position each key column of a permutation holds.
constexpr std::array<Position, 4> PermutationColumns(Permutation permutation) {
  constexpr auto s = Position::kSubject, p = Position::kPredicate, o = Position::kObject,
                 g = Position::kGraph;
  constexpr std::array<std::array<Position, 4>, kOrderCount> kTable = {
      {{s, p, o, g}, {p, o, s, g}, {o, s, p, g}, {g, s, p, o}, {g, p, o, s}, {g, o, s, p}, {p, s, o, g}, {g, p, s, o}}};
  return kTable[static_cast<size_t>(permutation)];
}

// Column batches: ids by column; all columns have the same number of rows.
struct ColumnBatch {
  std::vector<std::vector<TermId>> columns;
  size_t rows() const { return columns.empty() ? 0 : columns[0].size(); }
};
inline constexpr size_t kBatchRows = 1024;

// How much of a scan its caller needs. A view that fetches rows from other nodes uses this to fetch
// fewer (sparql/gather), and any other view ignores it.
enum class ScanNeed : uint8_t {
  kAllRows,
  // The caller expects to stop before the end, and any rows will do. The scan may pass over some,
  // and only a caller that reaches the end is sure to have seen all. Stored rows still ascend, but
  // a view may return derived ones after them, and then ignore seeks.
  kAnyRows,
  // The caller scans kGspo without a prefix to list the graphs, so one row of each is enough.
  kEachGraph,
};

struct ScanSpec {
  Permutation permutation = Permutation::kSpog;
  std::vector<TermId> prefix;  // Values of the first key columns; at most 4.
  // How many rows the first batch has at most, as far as the view heeds it: few for a caller that may need no more.
  size_t first_rows = kBatchRows;
  ScanNeed need = ScanNeed::kAllRows;
};

struct TermRange;  // term_range.h

// What the caller of ReadView::ScanColumns needs of a scan.
struct ColumnNeed {
  // Bit i stands for column i after the prefix. The scan may leave the other columns empty.
  uint8_t columns = 0xf;
  // Unless this is kNoTerm, the scan ends before the first row whose first column is not below it.
  TermId end;
  // With kNone the caller may seek only before it reads the first row. Rows that differ only in
  // their graph stay together unless the order is kFirstColumn.
  enum class Order : uint8_t { kAllColumns, kFirstColumn, kNone } order = Order::kAllColumns;
  // If this is set, the scan may leave out the quads whose objects are not in the range. The scan
  // keeps a copy of the range.
  const TermRange* objects = nullptr;
};

// Rows in ascending order of the permutation's key columns, compared as unsigned ids.
class QuadScan {
 public:
  virtual ~QuadScan() = default;
  // Replaces *batch by up to kBatchRows rows of the columns after the prefix, in key order. 0 rows:
  // the end. (With a prefix of four the batch has no columns; the return value alone says whether
  // the quad is there.)
  virtual StatusOr<size_t> Next(ColumnBatch* batch) = 0;
  // Skips forward so that the next row is the first whose columns after the prefix are >= `key`
  // (lexicographic; `key` may be shorter). Never goes back.
  virtual Status SeekTo(const std::vector<TermId>& key) = 0;
};

// The result of ReadView::LookupAll: encoded terms (rdf::AppendTerm), and the memory that they lie in.
class EncodedTerms {
 public:
  // The views are valid until Clear. That of kNoTerm is empty.
  std::vector<std::string_view> terms;
  // LookupAll stops early once it holds this many bytes, but reads at least one term.
  size_t bytes_max = SIZE_MAX;

  void Clear();
  bool full() const { return bytes_held_ >= bytes_max && !terms.empty(); }
  // Appends a term whose bytes this object keeps.
  void Add(std::string encoded);
  // Keeps `owner` alive, so that views into its `bytes` may be appended to `terms`.
  void Hold(std::shared_ptr<const void> owner, size_t bytes);

 private:
  std::vector<std::shared_ptr<const void>> owners_;
  std::deque<std::string> own_;
  size_t bytes_held_ = 0;
};

// Condenses an encoded literal into one word (ReadView::SummarizeAll). A store caches the results,
// so all of its users must pass the same function.
using LiteralSummarizer = uint64_t (*)(std::string_view encoded);

// The result of ReadView::ListGraphs.
struct DatasetGraphs {
  // A scan merges the rows of no more graphs than this (visible_scan.cc).
  static constexpr size_t kOwnMax = 256;
  // The dataset's stored graphs, in ascending order. Some may have no quad in the view.
  std::vector<TermId> own;
  // An estimate of the number of graphs in other datasets.
  size_t others = 0;
};

inline constexpr uint32_t kUnknownBucket = UINT32_MAX;

class CharacteristicSets;  // characteristic_sets.h
struct CompanionRequest;   // companion_request.h
struct ShardSearch;        // shard_search.h

class ReadView {
 public:
  virtual ~ReadView() = default;
  virtual Timestamp timestamp() const = 0;
  virtual std::unique_ptr<QuadScan> Scan(const ScanSpec& spec) const = 0;

  // About how many rows Scan(spec) yields: exact up to kExactCountRows, an estimate of at least
  // that beyond.
  virtual StatusOr<uint64_t> EstimateRows(const ScanSpec& spec) const = 0;

  // About how many different values the column after the prefix has in the rows of Scan(spec); at least 1. The prefix has
  // at most three ids. nullopt: not known.
  virtual StatusOr<std::optional<uint64_t>> EstimateDistinct(const ScanSpec& spec) const = 0;

  // Which predicates the subjects of `graph` have together, as of this view or not long before it. Null: not known. May read a sample of the graph,
  // some milliseconds' worth.
  virtual StatusOr<std::shared_ptr<const CharacteristicSets>> SetsOf(TermId graph) const {
    return std::shared_ptr<const CharacteristicSets>();
  }

  // Returns true if scans may fetch their rows from other nodes (sparql/gather). Such a scan costs
  // as much as all of its rows, no estimate is exact, and Find has an id for every term.
  virtual bool is_gathered() const { return false; }

  // The id of a term, when any quad of the node ever used it (or it is inline); nullopt otherwise.
  virtual StatusOr<std::optional<TermId>> Find(const rdf::Term& term) const = 0;
  // Sets each of `ids` to what Find returns for its term, or to kNoTerm. The terms are encoded
  // (rdf::AppendTerm), and have no inline ids. A store finds hundreds together several times faster.
  virtual Status FindAll(std::span<const std::string_view> encoded, std::span<TermId> ids) const;
  // DataLoss when `id` is not one of the dictionary's or an inline one.
  virtual StatusOr<rdf::Term> Lookup(TermId id) const = 0;
  // Replaces *out by the encoded terms of `ids`, or of their first ones if out->bytes_max is reached.
  // This is much faster than Lookup for each, because every block of terms is read once.
  virtual Status LookupAll(std::span<const TermId> ids, EncodedTerms* out) const;
  // Replaces *out by a word for each id, which is the result of `summarize` for its literal, or zero.
  // A view may return zero for any id, and the caller must then read the term. A cached summary
  // costs far less than a look-up. Fails as Lookup does.
  virtual Status SummarizeAll(std::span<const TermId> ids, LiteralSummarizer summarize,
                              std::vector<uint64_t>* out) const {
    out->assign(ids.size(), 0);
    return OkStatus();
  }
  // Returns the bucket of an IRI or a blank node, which is equal on all nodes. Fails as Lookup does.
  virtual StatusOr<uint32_t> BucketOfSubject(TermId id) const;
  // Replaces *out by the bucket of each id, which takes far less time than single calls. A view may
  // return kUnknownBucket for any id, and does so for all that are no IRI and no blank node.
  virtual Status BucketsOfSubjects(std::span<const TermId> ids, std::vector<uint32_t>* out) const {
    out->assign(ids.size(), kUnknownBucket);
    return OkStatus();
  }

  // Returns true if scans and estimates may use this order.
  virtual bool HasOrder(Permutation order) const { return static_cast<int>(order) < kPermutationCount; }

  // Returns true if ScanColumns serves most scans, so that a row costs far less than a look-up.
  virtual bool has_column_scans() const { return false; }
  // Returns a scan that is much faster than Scan for many rows, or null if the view has none for
  // `spec`. The prefix has at most three ids. SeekTo takes one id, and Next returns the number of
  // rows, which ColumnBatch::rows does not know if the first column is left empty.
  virtual std::unique_ptr<QuadScan> ScanColumns(const ScanSpec& spec,
                                                const ColumnNeed& need) const {
    return nullptr;
  }
  // Returns at most `count` values of the column after the prefix, in ascending order, from rows
  // that lie about evenly apart in the scan. It reads no rows, and may return none.
  virtual std::vector<TermId> SampleKeys(const ScanSpec& spec, size_t count) const { return {}; }
  // Returns true if several threads may use the view at once. Each scan belongs to one thread.
  virtual bool is_thread_safe() const { return false; }
  // If the view consists of several that share no subject, this returns them. They live as long as
  // this view, and have its ids.
  virtual std::vector<const ReadView*> Parts() const { return {}; }
  // Adds the graphs of the dataset with this id (core/rdf/dataset_graph.h) to *out. Returns false,
  // and leaves *out incomplete, if they are too many or only a scan can find them.
  virtual StatusOr<bool> ListGraphs(std::string_view dataset, DatasetGraphs* out) const { return false; }

  // Appends companions that together propose at least the literals of this view's quads with the
  // requested predicates. They are valid as long as the view is. This default scans those quads.
  virtual Status CompanionsOf(const CompanionRequest& request,
                              std::vector<std::shared_ptr<const search::Companion>>* out) const;
  // A gathered view has its shards answer a search, and fetches no quads for it. Any other view
  // returns Unimplemented.
  virtual Status SearchShards(ShardSearch* search) const {
    return Unimplemented("this view has no shards to search");
  }
};
inline constexpr uint64_t kExactCountRows = 1000;

// Sorts `keys`, and keeps at most `count` of them that lie evenly apart (ReadView::SampleKeys).
void ThinOutKeys(size_t count, std::vector<TermId>* keys);

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_READ_READ_VIEW_H_
