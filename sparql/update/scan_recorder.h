// Notes the scans of an update over remote shards, so that it locks only what it has looked at.
//
// The text of `<a> :knows ?x . ?x :name ?n` reads every :name, and so concerns all shards. Its
// evaluation reads the names of a few subjects. Over a gathered view nothing but scans decides the
// result, because each term has an id and no estimate is trusted. Other views lack that property.
#ifndef QUADRAFT_SPARQL_UPDATE_SCAN_RECORDER_H_
#define QUADRAFT_SPARQL_UPDATE_SCAN_RECORDER_H_

#include <array>
#include <memory>
#include <set>
#include <vector>

#include "core/base/hash.h"
#include "core/txn/write_set.h"
#include "store/read/forwarding_view.h"

namespace quadraft::sparql {

// The scans of one or more recorders, as terms. It outlives their views.
class RecordedScans {
 public:
  void Add(txn::ReadPattern scan);
  // Says that there was a scan which no pattern describes.
  void AddUnknown() { unknown_ = true; }
  // Returns false once further scans make no difference.
  bool is_complete() const { return !unknown_; }
  // Does the work of ScanRecorder::Narrow.
  std::vector<txn::ReadPattern> Narrow(std::vector<txn::ReadPattern> reads) const;

 private:
  std::vector<txn::ReadPattern> scans_;
  std::set<Hash128> fingerprints_;
  // This is also set by more than kReadPatternsMax scans.
  bool unknown_ = false;
};

class ScanRecorder : public store::RowScanView {
 public:
  // `view` must be a gathered view.
  explicit ScanRecorder(std::shared_ptr<const store::ReadView> view,
                        std::shared_ptr<RecordedScans> scans = std::make_shared<RecordedScans>())
      : RowScanView(std::move(view)), scans_(std::move(scans)) {}

  // Returns patterns for the quads that match both one of `reads` and one of the scans so far. If
  // that takes more than kReadPatternsMax patterns, it returns `reads`.
  std::vector<txn::ReadPattern> Narrow(std::vector<txn::ReadPattern> reads) const {
    return scans_->Narrow(std::move(reads));
  }

  std::unique_ptr<store::QuadScan> Scan(const store::ScanSpec& spec) const override;
  // A search counts as a scan of its whole predicates, or a new match would be a phantom.
  Status CompanionsOf(const store::CompanionRequest& request,
                      std::vector<std::shared_ptr<const search::Companion>>* out) const override;
  Status SearchShards(store::ShardSearch* search) const override;

 private:
  void Record(const std::array<TermId, 4>& ids) const;
  void RecordSearch(std::span<const TermId> predicates) const;

  const std::shared_ptr<RecordedScans> scans_;
  // The ids of subject, predicate, object and graph of the recorded scans, with kNoTerm for any.
  mutable std::set<std::array<TermId, 4>> seen_;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_UPDATE_SCAN_RECORDER_H_
