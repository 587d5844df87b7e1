#include "sparql/update/view_of_quads.h"

#include <optional>
#include <utility>
#include <vector>

#include "sparql/update/overlay_view.h"
#include "store/read/merged_scan.h"
#include "store/read/term_id.h"

namespace quadraft::sparql {
namespace {

class ViewOfNothing : public store::ReadView {
 public:
  explicit ViewOfNothing(Timestamp timestamp) : timestamp_(timestamp) {}

  Timestamp timestamp() const override { return timestamp_; }
  std::unique_ptr<store::QuadScan> Scan(const store::ScanSpec& spec) const override {
    return store::MergeScans({}, 4 - spec.prefix.size());
  }
  StatusOr<uint64_t> EstimateRows(const store::ScanSpec&) const override { return uint64_t{0}; }
  StatusOr<std::optional<uint64_t>> EstimateDistinct(const store::ScanSpec&) const override {
    return std::optional<uint64_t>();
  }
  StatusOr<std::optional<TermId>> Find(const rdf::Term& term) const override {
    return store::InlineId(term);
  }
  StatusOr<rdf::Term> Lookup(TermId id) const override {
    if (std::optional<rdf::Term> term = store::InlineTerm(id)) return *std::move(term);
    return DataLoss("no term has the id ", id);
  }

 private:
  const Timestamp timestamp_;
};

}  // namespace

StatusOr<std::shared_ptr<const store::ReadView>> ViewOfQuads(std::span<const rdf::Quad> quads,
                                                             Timestamp timestamp) {
  struct Owner {
    OverlayTerms terms;
    std::shared_ptr<const OverlayView> view;
  };
  const auto owner =
      std::make_shared<Owner>(Owner{OverlayTerms(std::make_shared<ViewOfNothing>(timestamp))});
  std::vector<OverlayView::Key> keys(quads.size());
  for (size_t i = 0; i < quads.size(); ++i) {
    QR_ASSIGN_OR_RETURN(keys[i][0], owner->terms.Intern(quads[i].subject));
    QR_ASSIGN_OR_RETURN(keys[i][1], owner->terms.Intern(quads[i].predicate));
    QR_ASSIGN_OR_RETURN(keys[i][2], owner->terms.Intern(quads[i].object));
    QR_ASSIGN_OR_RETURN(keys[i][3], owner->terms.Intern(quads[i].graph));
  }
  owner->view = OverlayView::WithAdded(&owner->terms, keys);
  return std::shared_ptr<const store::ReadView>(owner, owner->view.get());
}

}  // namespace quadraft::sparql
