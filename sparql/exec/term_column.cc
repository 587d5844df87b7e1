#include "sparql/exec/term_column.h"

#include <algorithm>

#include "core/base/check.h"
#include "core/rdf/portable_labels.h"
#include "sparql/exec/memory_pool.h"

namespace quadraft::sparql {
namespace {

constexpr size_t kTermBatchBytesWhenScarce = 64u << 10;

bool IsLocalId(TermId id) { return store::TagOf(id) == store::IdTag::kLocal; }

size_t TermBatchBytes(ExecContext* context) {
  const auto& pool = context->limits().pool;
  const bool scarce = pool != nullptr && pool->scarce();
  return std::min(scarce ? kTermBatchBytesWhenScarce : kTermBatchBytesMax,
                  context->caches()->bytes_max());
}

}  // namespace

void TermColumn::Reset(std::span<const TermId> ids) {
  ids_ = ids;
  Drop();
}

void TermColumn::Drop() {
  batch_.Clear();
  first_ = 0;
}

StatusOr<size_t> TermColumn::Load(size_t row) {
  if (Holds(row)) return first_ + batch_.terms.size();
  QR_CHECK(row < ids_.size());
  std::span<const TermId> ids = ids_.subspan(row);
  std::vector<TermId> of_view;
  if (std::any_of(ids.begin(), ids.end(), &IsLocalId)) {
    of_view.assign(ids.begin(), ids.end());
    std::replace_if(of_view.begin(), of_view.end(), &IsLocalId, kNoTerm);
    ids = of_view;
  }
  first_ = row;
  batch_.bytes_max = TermBatchBytes(context_) / columns_;
  Status status = context_->view().LookupAll(ids, &batch_);
  if (!status.ok()) {
    Drop();
    return status;
  }
  QR_CHECK(Holds(row)) << "LookupAll reads at least one term";
  return first_ + batch_.terms.size();
}

Status TermColumn::Read(size_t row, rdf::TermView* term) {
  if (IsLocalId(ids_[row])) {
    *term = rdf::TermView::Of(*context_->FindTerm(ids_[row]));
    return OkStatus();
  }
  if (!Holds(row)) QR_RETURN_IF_ERROR(Load(row).status());
  return rdf::DecodeTermView(batch_.terms[row - first_], term);
}

Status TermColumn::ReadPortable(size_t row, rdf::TermView* term) {
  QR_RETURN_IF_ERROR(Read(row, term));
  if (!rdf::MayNeedPortableLabels(*term)) return OkStatus();
  if (renamed_id_ != ids_[row]) {
    renamed_id_ = ids_[row];
    renamed_ = term->ToTerm();
    rdf::MakeLabelsPortable(&renamed_);
  }
  *term = rdf::TermView::Of(renamed_);
  return OkStatus();
}

}  // namespace quadraft::sparql
