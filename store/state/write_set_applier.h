// Applies the write set of one entry, as much at a time as the caller likes: first graphs are emptied, then come all deletes, then
// all inserts, at one timestamp; what is inserted is there afterwards, whatever the others say.
//
//   WriteSetApplier applier(encoded);                    // Bytes of core/txn/write_set.h or clear.h, which outlive it.
//   if (applier.clear()) applier.See(view);              // All that is there before the entry.
//   while (!applier.done()) QR_RETURN_IF_ERROR(applier.Step(&writer, at, items_max));
//   QR_RETURN_IF_ERROR(applier.malformed());
//
// Quads stay the numbers that the encoding has for their terms: a term is decoded and looked up once, however many quads use it.
// A large write set gets its new ids in groups: IRIs and blank nodes first, and then literals by the predicate that first uses them.
// Neighbouring rows then have neighbouring ids, and a block of terms holds similar texts.
#ifndef QUADRAFT_STORE_STATE_WRITE_SET_APPLIER_H_
#define QUADRAFT_STORE_STATE_WRITE_SET_APPLIER_H_

#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "core/base/status.h"
#include "core/txn/clear.h"
#include "core/txn/write_set.h"
#include "store/dictionary/term_search.h"
#include "store/read/read_view.h"
#include "store/runs/run_cursor.h"
#include "store/state/quad_writer.h"

namespace quadraft::store {

class WriteSetApplier {
 public:
  explicit WriteSetApplier(std::string_view encoded);

  const std::optional<txn::GraphClear>& clear() const { return clear_; }
  void See(std::shared_ptr<const ReadView> view) { view_ = std::move(view); }
  // Instead of See, when the writer's index is empty and takes the place of that of `view`, which has `quads`: what is not emptied is
  // written there. `runs` are all runs of that index, and `snapshot` has their blocks. The rows of a quad up to the entry's timestamp
  // become one row at that timestamp, and later ones stay as they are.
  void MoveTheRestFrom(std::shared_ptr<const ReadView> view, uint64_t quads, std::shared_ptr<const RunSet> runs,
                       std::shared_ptr<const KvSnapshot> snapshot);
  // The same for a caller that has only the view. Its rows are first read into memory.
  void MoveTheRestFrom(std::shared_ptr<const ReadView> view, uint64_t quads) { MoveTheRestFrom(std::move(view), quads, nullptr, nullptr); }
  // So many terms and quads more, at most. Errors are the store's, and final.
  Status Step(QuadWriter* writer, Timestamp at, size_t items_max);
  // Returns jobs of about `items` each, which workers may run at the same time in place of the next steps. There are none if the
  // next step needs the event loop. Nothing else may use the applier until each job has ended or is dropped, and the writer is
  // detached for that time.
  std::vector<std::function<Status()>> NextJobs(QuadWriter* writer, Timestamp at, size_t items);
  // Returns jobs of about `items` terms each, which search the dictionary for the next steps. They need no writer, and the same
  // rules hold for them.
  std::vector<std::function<Status()>> SearchJobs(DictionaryWriter& dictionary, size_t items);
  // Takes all steps that give ids, after which a worker may take the others. SetVersions needs `of_deletes`.
  Status LookUpTerms(QuadWriter* writer, Timestamp at, bool of_deletes);
  // Takes the place of all steps for a chunk of a timestamped snapshot (QuadWriter::SetVersions). `next_toggles` is called for
  // each delete and then for each insert, and its errors are returned.
  using NextToggles = absl::FunctionRef<StatusOr<std::span<const uint64_t>>()>;
  Status SetVersions(QuadWriter* writer, Timestamp since, NextToggles next_toggles);
  const txn::WriteSetParts& writes() const { return writes_; }
  size_t terms_left() const { return part_ == Part::kTerms ? terms_.size() - next_ : 0; }
  bool done() const { return part_ == Part::kDone; }
  // Returns true if the first step must already have the final timestamp (core/txn/commit_placeholder.h).
  bool needs_timestamp() const { return !placeholders_.empty(); }
  // DataLoss: that was no write set. No quad was changed.
  const Status& malformed() const { return malformed_; }
  uint64_t inserted() const { return inserted_; }  // Users' quads that were not there before.
  uint64_t deleted() const { return deleted_; }    // Users' quads that were.
  uint64_t internal_inserted() const { return internal_inserted_; }
  // Returns the positions of the quads that the counts leave out, with the deletes before the inserts. The list is empty if a graph is
  // emptied, or if the write set has more than txn::kBatchQuadsMax quads.
  const std::vector<uint32_t>& unchanged() const { return unchanged_; }

 private:
  enum class Part { kTerms, kWhatStays, kClear, kDeletes, kInserts, kDone };
  using Numbers = txn::WriteSetParts::Numbers;
  struct Term {
    bool inserted = false;  // By some quad: it gets an id if it has none.
    TermId id = kNoTerm;    // kNoTerm: no quad has it.

  };
  // The terms of the items from `begin` to `end`, which are looked up together.
  struct TermWindow {
    size_t begin, end;
    TermSearch search;
    // This says for each item whether the search has it. It is empty until the search is filled.
    std::vector<bool> sought = {};
  };
  // What the rest is moved from.
  struct OldRows {
    std::shared_ptr<const RunSet> runs;
    std::shared_ptr<const KvSnapshot> snapshot;
    RunMerge merge = {};
    bool begun = false;
    absl::flat_hash_set<IdQuad> deleted = {};  // By the entry itself, so they do not move.
  };

  size_t ItemsOf(Part part) const;
  Status Do(QuadWriter* writer, Timestamp at, size_t item);
  Status Write(QuadWriter* writer, Timestamp at, size_t item);
  Status LookUp(QuadWriter* writer, size_t number);
  // Does the same for the first window, and removes that.
  Status LookUpWindow(QuadWriter* writer);
  void Fill(TermWindow* window) const;
  size_t TermInTurn(size_t item) const { return term_order_.empty() ? item : term_order_[item]; }
  void GroupTerms();
  void SetPlaceholdersApart();
  void FillPlaceholders(Timestamp at);
  Status FindSpared();
  const Numbers& QuadInTurn(std::span<const Numbers> quads, size_t item);
  void SortWindow(std::span<const Numbers> quads);
  Status ClearNext(QuadWriter* writer, Timestamp at);
  Status BeginMove();
  Status MoveNext(QuadWriter* writer, Timestamp at);
  // `written` is the quad of the write set whose graph this is. Without it the view must know the graph's name.
  StatusOr<bool> Empties(TermId graph, const Numbers* written = nullptr);
  StatusOr<bool> OpenScan();
  StatusOr<bool> NextRow();
  Status ReadQuad();
  Status LookUpQuad(const IdQuad& ids);
  Status Delete(QuadWriter* writer, Timestamp at, const Numbers& quad);
  Status Insert(QuadWriter* writer, Timestamp at, const Numbers& quad);
  IdQuad IdsOf(const Numbers& quad) const;
  Hash128 FingerprintOf(const Numbers& quad);

  txn::WriteSetParts writes_;
  std::vector<Term> terms_;  // By their numbers.
  std::vector<uint32_t> term_order_;    // In which they are looked up; empty: by their numbers.
  std::list<TermWindow> windows_;       // The first one begins at the next item.
  std::vector<uint32_t> quad_order_;    // It sorts the present window of deletes or inserts.
  // The last terms of `writes_` are the names of graphs that get the timestamp, and this holds their bytes.
  std::vector<std::string> placeholders_;
  Part part_ = Part::kTerms;
  size_t next_ = 0;  // Item of that part.
  absl::flat_hash_set<IdQuad> stays_;  // What is inserted, when something goes.
  // Of what is cleared, or moved: where it is read, the rows at hand, and the last quad with its terms.
  std::optional<txn::GraphClear> clear_;
  bool moves_ = false;
  std::unique_ptr<OldRows> old_rows_;
  std::shared_ptr<const ReadView> view_;
  std::unique_ptr<QuadScan> scan_;
  bool cleared_ = false;
  TermId graph_ = kNoTerm;  // Of GraphClear::Target::kGraph, when any quad is in it.
  std::vector<TermId> spared_;
  // The last graph that was judged by its name, and the verdict.
  TermId judged_ = kNoTerm;
  bool empties_judged_ = false;
  TermId only_ = kNoTerm;   // All rows are of this graph, and do not name it.
  ColumnBatch batch_;
  size_t row_ = 0, rows_ = 0;
  IdQuad ids_{};
  rdf::Quad quad_;
  uint64_t inserted_ = 0, deleted_ = 0, internal_inserted_ = 0;
  std::vector<uint32_t> unchanged_;
  Status malformed_;
  std::string quad_bytes_;
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_STATE_WRITE_SET_APPLIER_H_
