#include "node/interactive/transaction_view.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "sparql/gather/layered_shards.h"
#include "sparql/update/overlay_view.h"
#include "store/read/companion_request.h"
#include "store/read/gathered_ids.h"
#include "store/read/mixed_lookup.h"

namespace quadraft::node {
namespace {

using ViewPtr = std::shared_ptr<const store::ReadView>;

// A scan without rows, which fails if it is given an error.
class RowlessScan : public store::QuadScan {
 public:
  explicit RowlessScan(Status status) : status_(std::move(status)) {}
  StatusOr<size_t> Next(store::ColumnBatch*) override {
    QR_RETURN_IF_ERROR(status_);
    return size_t{0};
  }
  Status SeekTo(const std::vector<TermId>&) override { return status_; }

 private:
  const Status status_;
};

// A local view that has an id for every term.
class AssumingView : public store::ReadView {
 public:
  explicit AssumingView(ViewPtr base) : base_(std::move(base)) {}

  Timestamp timestamp() const override { return base_->timestamp(); }
  bool is_gathered() const override { return true; }

  std::unique_ptr<store::QuadScan> Scan(const store::ScanSpec& spec) const override {
    if (NamesAssumedTerm(spec)) return std::make_unique<RowlessScan>(OkStatus());
    return base_->Scan(spec);
  }
  StatusOr<uint64_t> EstimateRows(const store::ScanSpec& spec) const override {
    if (NamesAssumedTerm(spec)) return uint64_t{1};
    QR_ASSIGN_OR_RETURN(const uint64_t rows, base_->EstimateRows(spec));
    return std::max<uint64_t>(rows, 1);
  }
  StatusOr<std::optional<uint64_t>> EstimateDistinct(const store::ScanSpec& spec) const override {
    if (NamesAssumedTerm(spec)) return std::optional<uint64_t>();
    return base_->EstimateDistinct(spec);
  }
  StatusOr<std::shared_ptr<const store::CharacteristicSets>> SetsOf(TermId graph) const override {
    return store::IsGatheredId(graph) ? ReadView::SetsOf(graph) : base_->SetsOf(graph);
  }

  // The own ids come first, because the dictionary may learn a term at any time.
  StatusOr<std::optional<TermId>> Find(const rdf::Term& term) const override {
    std::string encoded = rdf::EncodeTerm(term);
    if (const auto own = ids_.find(encoded); own != ids_.end()) return std::optional(own->second);
    QR_ASSIGN_OR_RETURN(const std::optional<TermId> stored, base_->Find(term));
    if (stored) return stored;
    const store::IdTag tag = term.is_iri()      ? store::IdTag::kIri
                             : term.is_blank()  ? store::IdTag::kBlank
                             : term.is_triple() ? store::IdTag::kTriple
                                                : store::IdTag::kLiteral;
    const TermId id = store::MakeGatheredId(tag, /*assumed=*/true, terms_.size());
    terms_.push_back(term);
    ids_.emplace(std::move(encoded), id);
    return std::optional(id);
  }
  StatusOr<rdf::Term> Lookup(TermId id) const override {
    if (!store::IsGatheredId(id)) return base_->Lookup(id);
    const uint64_t number = store::NumberOfGatheredId(id);
    if (number >= terms_.size()) return DataLoss("no term has the id ", id);
    return terms_[number];
  }
  Status LookupAll(std::span<const TermId> ids, store::EncodedTerms* out) const override {
    const auto encode = [this](TermId id) -> StatusOr<std::string> {
      QR_ASSIGN_OR_RETURN(const rdf::Term term, Lookup(id));
      return rdf::EncodeTerm(term);
    };
    const auto is_own = [](TermId id) { return store::IsGatheredId(id); };
    return store::LookupAllMixed(*base_, ids, is_own, encode, out);
  }
  StatusOr<uint32_t> BucketOfSubject(TermId id) const override {
    if (!store::IsGatheredId(id)) return base_->BucketOfSubject(id);
    QR_ASSIGN_OR_RETURN(const rdf::Term term, Lookup(id));
    return store::BucketOf(rdf::TermFingerprint(term));
  }
  // No run has a row with an assumed predicate, so such ids find nothing.
  Status CompanionsOf(const store::CompanionRequest& request,
                      search::Companions* out) const override {
    return base_->CompanionsOf(request, out);
  }

 private:
  static bool NamesAssumedTerm(const store::ScanSpec& spec) {
    return std::ranges::any_of(spec.prefix, [](TermId id) { return store::IsGatheredId(id); });
  }

  const ViewPtr base_;
  // The terms that the base lacks, by the number in their ids.
  mutable std::vector<rdf::Term> terms_;
  // Their ids, by their encodings. The map is never iterated.
  mutable absl::flat_hash_map<std::string, TermId> ids_;
};

// The base has an id for every term, so the writes do not matter until rows are asked for.
class OwnWritesView : public store::RowScanView {
 public:
  OwnWritesView(const ViewPtr& base, OwnWrites writes)
      : RowScanView(base), writes_(std::move(writes)), terms_(base) {}

  std::unique_ptr<store::QuadScan> Scan(const store::ScanSpec& spec) const override {
    if (const Status indexed = Index(); !indexed.ok())
      return std::make_unique<RowlessScan>(indexed);
    return overlay_.Scan(spec);
  }
  StatusOr<uint64_t> EstimateRows(const store::ScanSpec& spec) const override {
    QR_RETURN_IF_ERROR(Index());
    QR_ASSIGN_OR_RETURN(const uint64_t rows, overlay_.EstimateRows(spec));
    return std::max<uint64_t>(rows, 1);
  }
  Status CompanionsOf(const store::CompanionRequest& request,
                      search::Companions* out) const override {
    QR_RETURN_IF_ERROR(Index());
    return overlay_.CompanionsOf(request, out);
  }
  Status SearchShards(store::ShardSearch* search) const override {
    QR_RETURN_IF_ERROR(Index());
    return overlay_.SearchShards(search);
  }

 private:
  Status Index() const {
    for (; indexed_ < writes_->size(); ++indexed_)
      QR_RETURN_IF_ERROR(overlay_.Apply((*writes_)[indexed_], &terms_));
    return OkStatus();
  }

  const OwnWrites writes_;
  mutable size_t indexed_ = 0;
  mutable sparql::OverlayTerms terms_;
  mutable sparql::OverlayView overlay_{&terms_};
};

}  // namespace

DatasetView InTransaction(DatasetView snapshot, OwnWrites writes,
                          std::shared_ptr<sparql::RecordedScans> scans) {
  // Fragments would not see the transaction's own writes.
  sparql::LayeredShards::Recorder recorder;
  if (writes->empty() && scans != nullptr)
    recorder = [scans](txn::ReadPattern read) { scans->Add(std::move(read)); };
  snapshot.allows_fragments = snapshot.allows_fragments && recorder != nullptr;
  sparql::LayeredShards::Layer layer = [writes = std::move(writes),
                                        scans = std::move(scans)](ViewPtr view) {
    if (!writes->empty()) view = std::make_shared<OwnWritesView>(view, writes);
    if (scans != nullptr) view = std::make_shared<sparql::ScanRecorder>(std::move(view), scans);
    return view;
  };
  if (snapshot.shards == nullptr) {
    snapshot.view = layer(std::make_shared<AssumingView>(std::move(snapshot.view)));
  } else {
    snapshot.shards = std::make_shared<sparql::LayeredShards>(
        std::move(snapshot.shards), std::move(layer), std::move(recorder));
  }
  snapshot.exact = false;
  return snapshot;
}

}  // namespace quadraft::node
