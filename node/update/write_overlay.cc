#include "node/update/write_overlay.h"

#include <string>

#include "core/env/random.h"
#include "node/auth/readable_graphs.h"
#include "sparql/update/overlay_view.h"

namespace quadraft::node {

struct WriteOverlay::Layer {
  explicit Layer(std::shared_ptr<const store::ReadView> base)
      : terms(sparql::OverlayTerms::Beneath(std::move(base))) {}

  sparql::OverlayTerms terms;
  sparql::OverlayView view{&terms};
};

Status WriteOverlay::Add(txn::WriteSet writes) {
  for (rdf::Quad& quad : writes.deletes) QR_RETURN_IF_ERROR(writes_.Delete(std::move(quad)));
  for (rdf::Quad& quad : writes.inserts) QR_RETURN_IF_ERROR(writes_.Insert(std::move(quad)));
  return OkStatus();
}

Status WriteOverlay::Evaluate(std::span<const ChangePtr> changes, std::string_view blank_prefix,
                              const sparql::QueryLimits& limits,
                              std::vector<txn::ReadPattern>* reads) {
  for (size_t i = 0; i < changes.size(); ++i) {
    DatasetView dataset{.rights = dataset_.rights};
    if (ReadsDataset(*changes[i])) {
      QR_ASSIGN_OR_RETURN(dataset, View());
    }
    // Each update has its own blank nodes, and its own results of UUID() and RAND().
    sparql::QueryLimits own = limits;
    own.random_seed = Random(limits.random_seed, StrCat("step/", i)).Next();
    QR_ASSIGN_OR_RETURN(Evaluated done,
                        EvaluateChange(*changes[i], dataset, StrCat(blank_prefix, i, "x"), own));
    reads->insert(reads->end(), done.effect.reads.begin(), done.effect.reads.end());
    QR_RETURN_IF_ERROR(Add(std::move(done.effect.writes)));
  }
  return OkStatus();
}

StatusOr<DatasetView> WriteOverlay::View() {
  if (writes_.changes() == 0) return dataset_;
  if (layer_ == nullptr) layer_ = std::make_shared<Layer>(dataset_.view);
  for (const sparql::NetWrites::Entry* change : writes_.TakeChanged()) {
    if (MayReadGraph(dataset_.rights.get(), change->quad.graph))
      QR_RETURN_IF_ERROR(layer_->view.Apply(*change, &layer_->terms));
  }
  DatasetView written = dataset_;
  written.view = std::shared_ptr<const store::ReadView>(layer_, &layer_->view);
  written.exact = false;
  return written;
}

}  // namespace quadraft::node
