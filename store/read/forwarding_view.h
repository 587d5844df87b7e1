// The base classes of views that wrap another view. A wrapper overrides what it changes or hides.
//
// A new method of ReadView must be added to ForwardingView, and also to RowScanView if it yields
// rows. RestrictedView derives from neither, so that a new method cannot leak hidden graphs.
#ifndef QUADRAFT_STORE_READ_FORWARDING_VIEW_H_
#define QUADRAFT_STORE_READ_FORWARDING_VIEW_H_

#include <memory>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "store/read/read_view.h"

namespace quadraft::store {

// Passes every call to its base. LookupAll and BucketOfSubject therefore do not go through Lookup,
// and a wrapper that changes terms must override all three. It must also override SummarizeAll,
// BucketsOfSubjects and ScanColumns if it gives another term to an id of its base. Only FindAll is
// not passed on but calls Find, because released wrappers override Find alone.
class ForwardingView : public ReadView {
 public:
  explicit ForwardingView(std::shared_ptr<const ReadView> base) : base_(std::move(base)) {}

  Timestamp timestamp() const override { return base_->timestamp(); }
  std::unique_ptr<QuadScan> Scan(const ScanSpec& spec) const override { return base_->Scan(spec); }
  StatusOr<uint64_t> EstimateRows(const ScanSpec& spec) const override {
    return base_->EstimateRows(spec);
  }
  StatusOr<std::optional<uint64_t>> EstimateDistinct(const ScanSpec& spec) const override {
    return base_->EstimateDistinct(spec);
  }
  StatusOr<std::shared_ptr<const CharacteristicSets>> SetsOf(TermId graph) const override {
    return base_->SetsOf(graph);
  }
  bool is_gathered() const override { return base_->is_gathered(); }
  StatusOr<std::optional<TermId>> Find(const rdf::Term& term) const override {
    return base_->Find(term);
  }
  StatusOr<rdf::Term> Lookup(TermId id) const override { return base_->Lookup(id); }
  Status LookupAll(std::span<const TermId> ids, EncodedTerms* out) const override {
    return base_->LookupAll(ids, out);
  }
  Status SummarizeAll(std::span<const TermId> ids, LiteralSummarizer summarize,
                      std::vector<uint64_t>* out) const override {
    return base_->SummarizeAll(ids, summarize, out);
  }
  StatusOr<uint32_t> BucketOfSubject(TermId id) const override {
    return base_->BucketOfSubject(id);
  }
  Status BucketsOfSubjects(std::span<const TermId> ids, std::vector<uint32_t>* out) const override {
    return base_->BucketsOfSubjects(ids, out);
  }
  bool HasOrder(Permutation order) const override { return base_->HasOrder(order); }
  bool has_column_scans() const override { return base_->has_column_scans(); }
  std::unique_ptr<QuadScan> ScanColumns(const ScanSpec& spec,
                                        const ColumnNeed& need) const override {
    return base_->ScanColumns(spec, need);
  }
  std::vector<TermId> SampleKeys(const ScanSpec& spec, size_t count) const override {
    return base_->SampleKeys(spec, count);
  }
  bool is_thread_safe() const override { return base_->is_thread_safe(); }
  std::vector<const ReadView*> Parts() const override { return base_->Parts(); }
  StatusOr<bool> ListGraphs(std::string_view dataset, DatasetGraphs* out) const override {
    return base_->ListGraphs(dataset, out);
  }
  Status CompanionsOf(const CompanionRequest& request,
                      std::vector<std::shared_ptr<const search::Companion>>* out) const override {
    return base_->CompanionsOf(request, out);
  }
  Status SearchShards(ShardSearch* search) const override { return base_->SearchShards(search); }

 protected:
  const std::shared_ptr<const ReadView>& base() const { return base_; }

 private:
  const std::shared_ptr<const ReadView> base_;
};

// A wrapper whose rows can be reached only through Scan, on one thread. A view that adds, drops or
// records rows derives from this class, because the column scans, the sampled keys and the parts
// of the base would bypass its Scan.
class RowScanView : public ForwardingView {
 public:
  using ForwardingView::ForwardingView;

  bool has_column_scans() const override { return false; }
  std::unique_ptr<QuadScan> ScanColumns(const ScanSpec&, const ColumnNeed&) const override {
    return nullptr;
  }
  std::vector<TermId> SampleKeys(const ScanSpec&, size_t) const override { return {}; }
  bool is_thread_safe() const override { return false; }
  std::vector<const ReadView*> Parts() const override { return {}; }
  StatusOr<bool> ListGraphs(std::string_view, DatasetGraphs*) const override { return false; }
  // Searches take the defaults, which use Scan, because the base's indexes would bypass it too.
  // NOLINTBEGIN(bugprone-parent-virtual-call)
  Status CompanionsOf(const CompanionRequest& request,
                      std::vector<std::shared_ptr<const search::Companion>>* out) const override {
    return ReadView::CompanionsOf(request, out);
  }
  Status SearchShards(ShardSearch* search) const override { return ReadView::SearchShards(search); }
  // NOLINTEND(bugprone-parent-virtual-call)
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_READ_FORWARDING_VIEW_H_
