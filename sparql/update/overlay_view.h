// A ReadView with changes on top of it that are not committed: what a later operation of an update
// reads, or what follows from the data (sparql/entailment).
//
//   OverlayTerms terms(base);                                   // One per update: ids stay the
//   same from view to view. QR_ASSIGN_OR_RETURN(auto view, OverlayView::Make(&terms,
//   writes.entries()));
//
// Terms that the store does not know get ids of their own kind (kIri, kBlank, kLiteral) with a
// sequence that no dictionary reaches, so that nothing above has to tell them apart. Invariants: 1.
// an id of the base means the same term here; 2. no two ids mean one term.
#ifndef QUADRAFT_SPARQL_UPDATE_OVERLAY_VIEW_H_
#define QUADRAFT_SPARQL_UPDATE_OVERLAY_VIEW_H_

#include <array>
#include <map>
#include <memory>
#include <string>
#include <tuple>
#include <vector>

#include "absl/container/btree_set.h"
#include "absl/container/flat_hash_map.h"
#include "sparql/update/net_writes.h"
#include "store/read/forwarding_view.h"

namespace quadraft::sparql {

class OverlayTerms {
 public:
  explicit OverlayTerms(std::shared_ptr<const store::ReadView> base) : base_(std::move(base)) {}
  // Returns terms for a view that ordinary overlays may lie on, because their ids stay apart.
  static OverlayTerms Beneath(std::shared_ptr<const store::ReadView> base);
  // Returns terms for a view that may lie on overlays of both other kinds.
  static OverlayTerms Above(std::shared_ptr<const store::ReadView> base);
  StatusOr<std::optional<TermId>> Find(const rdf::Term& term) const;
  StatusOr<TermId> Intern(const rdf::Term& term);  // Find, or a new id.
  StatusOr<rdf::Term> Lookup(TermId id) const;
  Status LookupAll(std::span<const TermId> ids, store::EncodedTerms* out) const;
  StatusOr<uint32_t> BucketOfSubject(TermId id) const;
  const std::shared_ptr<const store::ReadView>& base() const { return base_; }

 private:
  const std::shared_ptr<const store::ReadView> base_;
  uint64_t first_number_ = 0;
  std::vector<rdf::Term> terms_;                  // By number; an id holds the number.
  absl::flat_hash_map<std::string, TermId> ids_;  // By EncodeTerm; never iterated.
};

class OverlayView : public store::RowScanView {
 public:
  using Key = std::array<TermId, 4>;
  using Rows = absl::btree_set<Key>;
  // Released code may name this type. The view itself does not use it.
  struct Range {
    const Key* next;
    const Key* end;
  };

  // A view without changes. `terms` must outlive it.
  explicit OverlayView(const OverlayTerms* terms) : RowScanView(terms->base()), terms_(terms) {}
  // `terms` must outlive the view. `changes` are read now and not kept.
  static StatusOr<std::shared_ptr<const OverlayView>> Make(
      OverlayTerms* terms, const std::vector<NetWrites::Entry>& changes);
  // The same of quads to add, as ids of subject, predicate, object and graph.
  static std::shared_ptr<const OverlayView> WithAdded(const OverlayTerms* terms,
                                                      const std::vector<Key>& quads);

  // Adds one change, which overrides an earlier one of the same quad, in logarithmic time. `terms`
  // are those that the view was made with. No scan of the view may be open.
  Status Apply(const NetWrites::Entry& change, OverlayTerms* terms);

  std::unique_ptr<store::QuadScan> Scan(const store::ScanSpec& spec) const override;
  StatusOr<uint64_t> EstimateRows(const store::ScanSpec& spec) const override;
  StatusOr<std::optional<TermId>> Find(const rdf::Term& term) const override {
    return terms_->Find(term);
  }
  StatusOr<rdf::Term> Lookup(TermId id) const override { return terms_->Lookup(id); }
  Status LookupAll(std::span<const TermId> ids, store::EncodedTerms* out) const override {
    return terms_->LookupAll(ids, out);
  }
  StatusOr<uint32_t> BucketOfSubject(TermId id) const override { return terms_->BucketOfSubject(id); }
  Status CompanionsOf(const store::CompanionRequest& request,
                      std::vector<std::shared_ptr<const search::Companion>>* out) const override;
  Status SearchShards(store::ShardSearch* search) const override;
  // The changes are kept only in the orders that every view has.
  bool HasOrder(store::Permutation order) const override { return static_cast<int>(order) < store::kPermutationCount; }

 private:
  // The size of a range of more than kExactCountRows rows, and changes_ when it was counted.
  struct LargeCount {
    uint64_t rows = 0, changes = 0;
  };

  // How many of the added or removed rows match: exact up to kExactCountRows, an estimate beyond.
  uint64_t Count(bool added, const store::ScanSpec& spec) const;

  const OverlayTerms* const terms_;
  // In each permutation's order of columns.
  std::array<Rows, store::kPermutationCount> added_, removed_;
  uint64_t changes_ = 0;
  // By `added`, permutation and prefix. Large ranges are few: a row lies in five of a permutation.
  mutable std::map<std::tuple<bool, store::Permutation, std::vector<TermId>>, LargeCount> large_;
};

}  // namespace quadraft::sparql

#endif  // QUADRAFT_SPARQL_UPDATE_OVERLAY_VIEW_H_
