// Several shards of one node as one dataset: a read view over the views of their states.
//
//   std::vector<UnionView::Part> parts = {{.view = a, .first_bucket = 0},
//                                         {.view = b, .first_bucket = 8192}};
//   auto all = std::make_shared<UnionView>(std::move(parts), timestamp);
//
// The states of a node share a dictionary, so an id means the same term in all parts. A quad stands
// in the part that its bucket belongs to, and in no other: a scan that determines the bucket
// reads one part, any other merges them, in the order of the ids as ever.
#ifndef QUADRAFT_STORE_INDEX_UNION_VIEW_H_
#define QUADRAFT_STORE_INDEX_UNION_VIEW_H_

#include <cstdint>
#include <memory>
#include <vector>

#include "core/shard/partitioner.h"
#include "store/read/read_view.h"
#include "store/runs/bucket_memo.h"

namespace quadraft::store {

// Fails as ReadView::Lookup does. The predicate matters only if the partitioner has families.
StatusOr<QuadBucket> BucketInView(const ReadView& view, const Partitioner& partitioner,
                                  TermId subject, TermId predicate);

class UnionView : public ReadView {
 public:
  struct Part {
    std::shared_ptr<const ReadView> view;
    uint32_t first_bucket = 0;  // The part goes from here to where the next one begins.
  };
  // `parts`: by bucket, the first one begins at 0; at least one. `timestamp`: what the views show
  // together.
  UnionView(std::vector<Part> parts, Timestamp timestamp, Partitioner partitioner = {});

  Timestamp timestamp() const override { return timestamp_; }
  std::unique_ptr<QuadScan> Scan(const ScanSpec& spec) const override;
  StatusOr<uint64_t> EstimateRows(const ScanSpec& spec) const override;
  StatusOr<std::optional<uint64_t>> EstimateDistinct(const ScanSpec& spec) const override;
  // Only ratios are read off the sets, so those of one part serve for all if buckets are hashes.
  StatusOr<std::shared_ptr<const CharacteristicSets>> SetsOf(TermId graph) const override;
  StatusOr<std::optional<TermId>> Find(const rdf::Term& term) const override {
    return parts_[0].view->Find(term);
  }
  Status FindAll(std::span<const std::string_view> encoded, std::span<TermId> ids) const override {
    return parts_[0].view->FindAll(encoded, ids);
  }
  StatusOr<rdf::Term> Lookup(TermId id) const override { return parts_[0].view->Lookup(id); }
  Status LookupAll(std::span<const TermId> ids, EncodedTerms* out) const override {
    return parts_[0].view->LookupAll(ids, out);
  }
  Status SummarizeAll(std::span<const TermId> ids, LiteralSummarizer summarize,
                      std::vector<uint64_t>* out) const override {
    return parts_[0].view->SummarizeAll(ids, summarize, out);
  }
  StatusOr<uint32_t> BucketOfSubject(TermId id) const override {
    return parts_[0].view->BucketOfSubject(id);
  }
  Status BucketsOfSubjects(std::span<const TermId> ids, std::vector<uint32_t>* out) const override {
    return parts_[0].view->BucketsOfSubjects(ids, out);
  }
  bool HasOrder(Permutation order) const override;
  bool has_column_scans() const override;
  std::unique_ptr<QuadScan> ScanColumns(const ScanSpec& spec,
                                        const ColumnNeed& need) const override;
  std::vector<TermId> SampleKeys(const ScanSpec& spec, size_t count) const override;
  bool is_thread_safe() const override;
  std::vector<const ReadView*> Parts() const override;
  StatusOr<bool> ListGraphs(std::string_view dataset, DatasetGraphs* out) const override;
  Status CompanionsOf(const CompanionRequest& request,
                      std::vector<std::shared_ptr<const search::Companion>>* out) const override;

 private:
  // The part that has the quads of the subject that the prefix names. Null if it names none, or
  // if the bucket cannot be found; all parts are read then, which is always correct.
  const ReadView* OwnerOf(const ScanSpec& spec) const;

  const std::vector<Part> parts_;
  const Timestamp timestamp_;
  const Partitioner partitioner_;
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_INDEX_UNION_VIEW_H_
