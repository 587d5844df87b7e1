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
#include "store/read/read_view.h"

namespace quadraft::sparql {

class ScanRecorder : public store::ReadView {
 public:
  explicit ScanRecorder(std::shared_ptr<const store::ReadView> view) : view_(std::move(view)) {}

  // Returns patterns for the quads that match both one of `reads` and one of the scans so far. If
  // that takes more than kReadPatternsMax patterns, it returns `reads`.
  std::vector<txn::ReadPattern> Narrow(std::vector<txn::ReadPattern> reads) const;

  std::unique_ptr<store::QuadScan> Scan(const store::ScanSpec& spec) const override;

  Timestamp timestamp() const override { return view_->timestamp(); }
  bool is_gathered() const override { return true; }
  StatusOr<uint64_t> EstimateRows(const store::ScanSpec& spec) const override {
    return view_->EstimateRows(spec);
  }
  StatusOr<std::optional<uint64_t>> EstimateDistinct(const store::ScanSpec& spec) const override {
    return view_->EstimateDistinct(spec);
  }
  StatusOr<std::shared_ptr<const store::CharacteristicSets>> SetsOf(TermId graph) const override {
    return view_->SetsOf(graph);
  }
  StatusOr<std::optional<TermId>> Find(const rdf::Term& term) const override {
    return view_->Find(term);
  }
  StatusOr<rdf::Term> Lookup(TermId id) const override { return view_->Lookup(id); }
  Status LookupAll(std::span<const TermId> ids, store::EncodedTerms* out) const override {
    return view_->LookupAll(ids, out);
  }
  StatusOr<uint32_t> BucketOfSubject(TermId id) const override {
    return view_->BucketOfSubject(id);
  }

 private:
  const std::shared_ptr<const store::ReadView> view_;
  // The ids of subject, predicate, object and graph, with kNoTerm for any. It stops growing just
  // above kReadPatternsMax.
  mutable std::set<std::array<TermId, 4>> scans_;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_UPDATE_SCAN_RECORDER_H_
