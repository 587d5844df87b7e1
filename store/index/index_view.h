// The read view of one group's quads at one timestamp (store/read/read_view.h), over the runs of its
// index and a snapshot of the key-value store that has their blocks.
#ifndef QUADRAFT_STORE_INDEX_INDEX_VIEW_H_
#define QUADRAFT_STORE_INDEX_INDEX_VIEW_H_

#include <memory>
#include <utility>

#include "store/dictionary/dictionary.h"
#include "store/index/set_cache.h"
#include "store/kv/kv_store.h"
#include "store/read/read_view.h"
#include "store/runs/block_cache.h"
#include "store/runs/run.h"

namespace quadraft::store {

struct CompanionCatalog;

class IndexView : public ReadView {
 public:
  struct Place {
    std::shared_ptr<const RunSet> runs;
    Timestamp timestamp;
    uint64_t quad_count = 0;  // Of the newest state; what estimates are measured by.
    // The companions that the snapshot has. It is null if the store knows no index.
    std::shared_ptr<const CompanionCatalog> companions = nullptr;
  };
  // `snapshot`: taken when `place.runs` was. `blocks`, `sets`: of the state, for all of its views.
  IndexView(std::shared_ptr<const KvSnapshot> snapshot, std::shared_ptr<const Dictionary> dictionary,
            std::shared_ptr<BlockCache> blocks, std::shared_ptr<SetCache> sets, Place place)
      : snapshot_(std::move(snapshot)),
        dictionary_(std::move(dictionary)),
        blocks_(std::move(blocks)),
        sets_(std::move(sets)),
        place_(std::move(place)) {}

  Timestamp timestamp() const override { return place_.timestamp; }
  std::unique_ptr<QuadScan> Scan(const ScanSpec& spec) const override;
  StatusOr<uint64_t> EstimateRows(const ScanSpec& spec) const override;
  StatusOr<std::optional<uint64_t>> EstimateDistinct(const ScanSpec& spec) const override;
  StatusOr<std::shared_ptr<const CharacteristicSets>> SetsOf(TermId graph) const override;
  StatusOr<std::optional<TermId>> Find(const rdf::Term& term) const override {
    return dictionary_->Find(term, used_terms_.get());
  }
  Status FindAll(std::span<const std::string_view> encoded, std::span<TermId> ids) const override {
    return dictionary_->FindAll(encoded, used_terms_.get(), ids);
  }
  StatusOr<rdf::Term> Lookup(TermId id) const override { return dictionary_->Lookup(id); }
  Status LookupAll(std::span<const TermId> ids, EncodedTerms* out) const override;
  Status SummarizeAll(std::span<const TermId> ids, LiteralSummarizer summarize,
                      std::vector<uint64_t>* out) const override {
    return dictionary_->SummarizeAll(ids, summarize, out);
  }
  StatusOr<uint32_t> BucketOfSubject(TermId id) const override { return dictionary_->BucketOf(id); }
  Status BucketsOfSubjects(std::span<const TermId> ids, std::vector<uint32_t>* out) const override {
    return dictionary_->BucketsOf(ids, out);
  }
  bool HasOrder(Permutation order) const override { return dictionary_->layout() == Layout::kDense || ReadView::HasOrder(order); }
  bool has_column_scans() const override { return true; }
  std::unique_ptr<QuadScan> ScanColumns(const ScanSpec& spec, const ColumnNeed& need) const override;
  std::vector<TermId> SampleKeys(const ScanSpec& spec, size_t count) const override;
  bool is_thread_safe() const override { return true; }
  StatusOr<bool> ListGraphs(std::string_view dataset, DatasetGraphs* out) const override;
  Status CompanionsOf(const CompanionRequest& request,
                      std::vector<std::shared_ptr<const search::Companion>>* out) const override;

 private:
  const std::shared_ptr<const KvSnapshot> snapshot_;
  const std::shared_ptr<const Dictionary> dictionary_;
  const std::shared_ptr<const TermMarks> used_terms_ = dictionary_->used_terms();
  const std::shared_ptr<BlockCache> blocks_;
  const std::shared_ptr<SetCache> sets_;
  const Place place_;
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_INDEX_INDEX_VIEW_H_
