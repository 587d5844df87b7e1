// A view of which one read fails, for tests of what the engine does then.
//
//   const auto reads = std::make_shared<FailingView::Reads>(FailingView::Reads{.fail_at = 3});
//   Run(query, std::make_shared<FailingView>(base, reads));
//   EXPECT_EQ(reads->count, 3);  // The query has read nothing after the failure.
#ifndef QUADRAFT_SPARQL_TESTING_FAILING_VIEW_H_
#define QUADRAFT_SPARQL_TESTING_FAILING_VIEW_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "store/read/forwarding_view.h"

namespace quadraft::sparql {

// Only one thread may use the view, whatever is_thread_safe says.
class FailingView : public store::ForwardingView {
 public:
  // Every call of the view or of a scan that returns a status is a read. The first has number 1.
  struct Reads {
    uint64_t fail_at = 0;  // With zero, no read fails.
    Status failure = DataLoss("this read fails on purpose");
    uint64_t count = 0;

    Status Next() { return ++count == fail_at ? failure : OkStatus(); }
  };

  FailingView(std::shared_ptr<const store::ReadView> view, std::shared_ptr<Reads> reads)
      : ForwardingView(std::move(view)), reads_(std::move(reads)) {
    for (const ReadView* part : base()->Parts()) {
      parts_.push_back(
          std::make_unique<FailingView>(std::shared_ptr<const ReadView>(base(), part), reads_));
    }
  }

  std::unique_ptr<store::QuadScan> Scan(const store::ScanSpec& spec) const override {
    return std::make_unique<FailingScan>(base()->Scan(spec), reads_.get());
  }
  std::unique_ptr<store::QuadScan> ScanColumns(const store::ScanSpec& spec,
                                               const store::ColumnNeed& need) const override {
    std::unique_ptr<store::QuadScan> scan = base()->ScanColumns(spec, need);
    if (scan == nullptr) return nullptr;
    return std::make_unique<FailingScan>(std::move(scan), reads_.get());
  }
  StatusOr<uint64_t> EstimateRows(const store::ScanSpec& spec) const override {
    QR_RETURN_IF_ERROR(reads_->Next());
    return base()->EstimateRows(spec);
  }
  StatusOr<std::optional<uint64_t>> EstimateDistinct(const store::ScanSpec& spec) const override {
    QR_RETURN_IF_ERROR(reads_->Next());
    return base()->EstimateDistinct(spec);
  }
  StatusOr<std::shared_ptr<const store::CharacteristicSets>> SetsOf(TermId graph) const override {
    QR_RETURN_IF_ERROR(reads_->Next());
    return base()->SetsOf(graph);
  }
  StatusOr<std::optional<TermId>> Find(const rdf::Term& term) const override {
    QR_RETURN_IF_ERROR(reads_->Next());
    return base()->Find(term);
  }
  StatusOr<rdf::Term> Lookup(TermId id) const override {
    QR_RETURN_IF_ERROR(reads_->Next());
    return base()->Lookup(id);
  }
  Status LookupAll(std::span<const TermId> ids, store::EncodedTerms* out) const override {
    QR_RETURN_IF_ERROR(reads_->Next());
    return base()->LookupAll(ids, out);
  }
  Status SummarizeAll(std::span<const TermId> ids, store::LiteralSummarizer summarize,
                      std::vector<uint64_t>* out) const override {
    QR_RETURN_IF_ERROR(reads_->Next());
    return base()->SummarizeAll(ids, summarize, out);
  }
  StatusOr<uint32_t> BucketOfSubject(TermId id) const override {
    QR_RETURN_IF_ERROR(reads_->Next());
    return base()->BucketOfSubject(id);
  }
  std::vector<const ReadView*> Parts() const override {
    std::vector<const ReadView*> parts;
    parts.reserve(parts_.size());
    for (const auto& part : parts_) parts.push_back(part.get());
    return parts;
  }

 private:
  class FailingScan : public store::QuadScan {
   public:
    FailingScan(std::unique_ptr<store::QuadScan> base, Reads* reads)
        : base_(std::move(base)), reads_(reads) {}
    StatusOr<size_t> Next(store::ColumnBatch* batch) override {
      QR_RETURN_IF_ERROR(reads_->Next());
      return base_->Next(batch);
    }
    Status SeekTo(const std::vector<TermId>& key) override {
      QR_RETURN_IF_ERROR(reads_->Next());
      return base_->SeekTo(key);
    }

   private:
    const std::unique_ptr<store::QuadScan> base_;
    Reads* const reads_;
  };

  const std::shared_ptr<Reads> reads_;
  std::vector<std::unique_ptr<FailingView>> parts_;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_TESTING_FAILING_VIEW_H_
