#include "sparql/fragment/outward_links.h"

#include <algorithm>

#include "store/read/term_id.h"

namespace quadraft::sparql {

OutwardLinks::OutwardLinks(const store::ReadView& view, const std::vector<Var>& columns,
                           const std::vector<Var>& links)
    : view_(view) {
  for (size_t column = 0; column < columns.size(); ++column) {
    if (std::ranges::count(links, columns[column]) > 0) columns_.push_back(column);
  }
}

Status OutwardLinks::Filter(Batch* batch) {
  if (columns_.empty()) return OkStatus();
  std::vector<uint32_t> kept;
  for (uint32_t row = 0; row < batch->rows; ++row) {
    bool here = true;
    for (size_t i = 0; here && i < columns_.size(); ++i) {
      QR_ASSIGN_OR_RETURN(here, IsSubjectHere(batch->columns[columns_[i]][row]));
    }
    if (!here) kept.push_back(row);
  }
  batch->Keep(kept);
  return OkStatus();
}

StatusOr<bool> OutwardLinks::IsSubjectHere(TermId id) {
  const store::IdTag tag = store::TagOf(id);
  if (tag != store::IdTag::kIri && tag != store::IdTag::kBlank) return false;
  if (const auto known = remembered_.find(id); known != remembered_.end()) return known->second;
  const auto scan =
      view_.Scan({.permutation = store::Permutation::kSpog, .prefix = {id}, .first_rows = 1});
  store::ColumnBatch quads;
  QR_ASSIGN_OR_RETURN(const size_t rows, scan->Next(&quads));
  if (remembered_.size() == kRememberedMax) remembered_.clear();
  return remembered_[id] = rows > 0;
}

}  // namespace quadraft::sparql
