// A view that counts how its quads are read. Unlike CountingView it keeps the column scans of its
// base, so queries get the plans that they get on a node.
#ifndef QUADRAFT_SIM_ORACLE_FAST_PATHS_METERED_VIEW_H_
#define QUADRAFT_SIM_ORACLE_FAST_PATHS_METERED_VIEW_H_

#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "store/read/forwarding_view.h"

namespace quadraft::sim::oracle {

struct ReadCounts {
  uint64_t subject_look_ups = 0, object_look_ups = 0;
  // These scans have neither a subject nor an object. The first kind begins with a seek.
  uint64_t seeking_scans = 0, whole_scans = 0;
  uint64_t rows = 0;
  // This counts the terms whose texts were read.
  uint64_t terms = 0;

  uint64_t look_ups() const { return subject_look_ups + object_look_ups; }
  // Returns the cost in rows. Opening a scan takes about as long as reading 64 of them.
  uint64_t cost() const { return 64 * (look_ups() + seeking_scans + whole_scans) + rows; }
};

class MeteredView : public store::ForwardingView {
 public:
  // With `gathered`, the view claims that its rows come from other nodes.
  MeteredView(std::shared_ptr<const store::ReadView> base, ReadCounts* counts,
              bool gathered = false)
      : ForwardingView(std::move(base)), counts_(counts), gathered_(gathered) {
    if (gathered) return;
    for (const ReadView* const part : this->base()->Parts()) {
      parts_.push_back(std::make_unique<MeteredView>(
          std::shared_ptr<const ReadView>(this->base(), part), counts));
    }
  }

  bool is_gathered() const override { return gathered_; }
  std::vector<const ReadView*> Parts() const override {
    std::vector<const ReadView*> parts;
    parts.reserve(parts_.size());
    for (const auto& part : parts_) parts.push_back(part.get());
    return parts;
  }
  StatusOr<rdf::Term> Lookup(TermId id) const override {
    ++counts_->terms;
    return base()->Lookup(id);
  }
  Status LookupAll(std::span<const TermId> ids, store::EncodedTerms* out) const override {
    counts_->terms += ids.size();
    return base()->LookupAll(ids, out);
  }
  std::unique_ptr<store::QuadScan> Scan(const store::ScanSpec& spec) const override {
    return std::make_unique<MeteredScan>(base()->Scan(spec), spec, counts_);
  }
  std::unique_ptr<store::QuadScan> ScanColumns(const store::ScanSpec& spec,
                                               const store::ColumnNeed& need) const override {
    auto scan = base()->ScanColumns(spec, need);
    if (scan == nullptr) return nullptr;
    return std::make_unique<MeteredScan>(std::move(scan), spec, counts_);
  }

 private:
  class MeteredScan : public store::QuadScan {
   public:
    MeteredScan(std::unique_ptr<store::QuadScan> base, const store::ScanSpec& spec,
                ReadCounts* counts)
        : base_(std::move(base)), counts_(counts), kind_(&counts->whole_scans) {
      for (size_t i = 0; i < spec.prefix.size(); ++i) {
        const store::Position position = store::PermutationColumns(spec.permutation)[i];
        if (position == store::Position::kSubject) kind_ = &counts->subject_look_ups;
        if (position == store::Position::kObject) kind_ = &counts->object_look_ups;
      }
    }
    StatusOr<size_t> Next(store::ColumnBatch* batch) override {
      if (kind_ != nullptr) ++*std::exchange(kind_, nullptr);
      QR_ASSIGN_OR_RETURN(const size_t rows, base_->Next(batch));
      counts_->rows += rows;
      return rows;
    }
    Status SeekTo(const std::vector<TermId>& key) override {
      if (kind_ == &counts_->whole_scans) kind_ = &counts_->seeking_scans;
      return base_->SeekTo(key);
    }

   private:
    const std::unique_ptr<store::QuadScan> base_;
    ReadCounts* const counts_;
    uint64_t* kind_;  // The first read increments this counter.
  };

  ReadCounts* const counts_;
  const bool gathered_;
  std::vector<std::unique_ptr<MeteredView>> parts_;
};

}  // namespace quadraft::sim::oracle

#endif  // QUADRAFT_SIM_ORACLE_FAST_PATHS_METERED_VIEW_H_
