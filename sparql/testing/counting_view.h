// A view that counts what is read through it, for tests of how work grows with the data.
#ifndef QUADRAFT_SPARQL_TESTING_COUNTING_VIEW_H_
#define QUADRAFT_SPARQL_TESTING_COUNTING_VIEW_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "store/read/forwarding_view.h"

namespace quadraft::sparql {

class CountingView : public store::RowScanView {
 public:
  explicit CountingView(std::shared_ptr<const store::ReadView> base)
      : RowScanView(std::move(base)) {}
  // Rows that were read, scans that were opened, and ids that were looked up.
  uint64_t count() const { return count_; }
  // Terms whose ids were searched for.
  uint64_t finds() const { return finds_; }

  std::unique_ptr<store::QuadScan> Scan(const store::ScanSpec& spec) const override {
    ++count_;
    return std::make_unique<CountingScan>(base()->Scan(spec), &count_);
  }
  StatusOr<std::optional<TermId>> Find(const rdf::Term& term) const override {
    ++finds_;
    return base()->Find(term);
  }
  StatusOr<rdf::Term> Lookup(TermId id) const override {
    ++count_;
    return base()->Lookup(id);
  }
  Status LookupAll(std::span<const TermId> ids, store::EncodedTerms* out) const override {
    QR_RETURN_IF_ERROR(base()->LookupAll(ids, out));
    for (const std::string_view term : out->terms) count_ += term.empty() ? 0 : 1;
    return OkStatus();
  }
  // The base would read rows for its sets that are not counted.
  StatusOr<std::shared_ptr<const store::CharacteristicSets>> SetsOf(TermId) const override {
    return std::shared_ptr<const store::CharacteristicSets>();
  }

 private:
  class CountingScan : public store::QuadScan {
   public:
    CountingScan(std::unique_ptr<store::QuadScan> base, uint64_t* count)
        : base_(std::move(base)), count_(count) {}
    StatusOr<size_t> Next(store::ColumnBatch* batch) override {
      auto rows = base_->Next(batch);
      if (rows.ok()) *count_ += *rows;
      return rows;
    }
    Status SeekTo(const std::vector<TermId>& key) override { return base_->SeekTo(key); }

   private:
    const std::unique_ptr<store::QuadScan> base_;
    uint64_t* const count_;
  };

  mutable uint64_t count_ = 0, finds_ = 0;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_TESTING_COUNTING_VIEW_H_
