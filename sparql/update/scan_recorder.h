// Notes the scans of an update over remote shards, so that it locks only what it has looked at.
//
// The text of `<a> :knows ?x . ?x :name ?n` reads every :name, and so concerns all shards. Its
// evaluation reads the names of a few subjects. Over a gathered view nothing but scans decides the
// result, because each term has an id and no estimate is trusted. Other views lack that property.
#ifndef QUADRAFT_SPARQL_UPDATE_SCAN_RECORDER_H_
#define QUADRAFT_SPARQL_UPDATE_SCAN_RECORDER_H_

#include <memory>
#include <set>
#include <vector>

#include "core/txn/write_set.h"
#include "store/read/forwarding_view.h"

namespace quadraft::sparql {

class ScanRecorder : public store::RowScanView {
 public:
  // `view` must be a gathered view.
  explicit ScanRecorder(std::shared_ptr<const store::ReadView> view)
      : RowScanView(std::move(view)) {}

  // Returns patterns for the quads that match both one of `reads` and one of the scans so far. If
  // that takes more than kReadPatternsMax patterns, it returns `reads`.
  std::vector<txn::ReadPattern> Narrow(std::vector<txn::ReadPattern> reads) const;

  std::unique_ptr<store::QuadScan> Scan(const store::ScanSpec& spec) const override;

 private:
  // The ids of subject, predicate, object and graph, with kNoTerm for any. It stops growing just
  // above kReadPatternsMax.
  mutable std::set<std::array<TermId, 4>> scans_;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_UPDATE_SCAN_RECORDER_H_
