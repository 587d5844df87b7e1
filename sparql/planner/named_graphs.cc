#include "sparql/planner/named_graphs.h"

#include <algorithm>

namespace quadraft::sparql {

StatusOr<std::optional<TermId>> NamedGraphs::At(size_t number) {
  while (from_named_ == nullptr && number >= found_.size() && !complete_) {
    QR_RETURN_IF_ERROR(ReadMore());
  }
  const std::vector<TermId>& graphs = from_named_ != nullptr ? *from_named_ : found_;
  return number < graphs.size() ? std::optional<TermId>(graphs[number]) : std::nullopt;
}

// Skips the rest of the last graph, and takes every graph that the next batch has.
Status NamedGraphs::ReadMore() {
  QR_RETURN_IF_ERROR(context_->CheckInterrupted());
  if (scan_ == nullptr) {
    scan_ = context_->view().Scan(
        {.permutation = store::Permutation::kGspo, .need = store::ScanNeed::kEachGraph});
  }
  // The default graph has the smallest graph id of all.
  const TermId last = found_.empty() ? store::kDefaultGraphId : found_.back();
  QR_RETURN_IF_ERROR(scan_->SeekTo({last.Next()}));
  store::ColumnBatch batch;
  QR_ASSIGN_OR_RETURN(const size_t rows, scan_->Next(&batch));
  complete_ = rows == 0;
  const size_t before = found_.size();
  for (size_t row = 0; row < rows; ++row) {
    const TermId graph = batch.columns[0][row];
    if (found_.empty() || graph != found_.back()) found_.push_back(graph);
  }
  // The memory is given back with the whole query.
  return context_->Charge((found_.size() - before) * sizeof(TermId));
}

StatusOr<bool> NamedGraphs::Has(TermId id) const {
  if (from_named_ != nullptr) {
    return std::binary_search(from_named_->begin(), from_named_->end(), id);
  }
  const store::IdTag tag = store::TagOf(id);
  if (tag != store::IdTag::kIri && tag != store::IdTag::kBlank) return false;
  const auto scan = context_->view().Scan({.permutation = store::Permutation::kGspo,
                                           .prefix = {id},
                                           .first_rows = 1,
                                           .need = store::ScanNeed::kAnyRows});
  store::ColumnBatch batch;
  QR_ASSIGN_OR_RETURN(const size_t rows, scan->Next(&batch));
  return rows > 0;
}

StatusOr<std::vector<TermId>> ListNamedGraphs(ExecContext* context) {
  NamedGraphs named(context, nullptr);
  std::vector<TermId> graphs;
  while (true) {
    QR_ASSIGN_OR_RETURN(const std::optional<TermId> graph, named.At(graphs.size()));
    if (!graph) return graphs;
    graphs.push_back(*graph);
  }
}

}  // namespace quadraft::sparql
