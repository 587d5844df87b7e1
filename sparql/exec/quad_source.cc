#include "sparql/exec/quad_source.h"

#include <algorithm>
#include <numeric>

#include "sparql/planner/plan_nodes.h"
#include "store/read/id_vectors.h"

namespace quadraft::sparql {

store::Permutation BestPermutation(const QuadPattern& quad) { return UsablePermutations(quad)[0]; }

QuadSource::QuadSource(ExecContext* context, const QuadPattern& quad, store::Permutation permutation,
                       store::ScanNeed need)
    : context_(context), graphs_(quad.graphs), excluded_(quad.excluded_predicates), merge_(quad.merge_graphs) {
  store::ScanSpec spec = SpecFor(quad, permutation);
  spec.need = need;
  FindColumns(quad, spec, nullptr);
  scan_ = context->view().Scan(spec);
}

QuadSource::QuadSource(ExecContext* context, const QuadPattern& quad, store::Permutation permutation, const std::vector<Var>& outputs,
                       const ScanOptions& options)
    : context_(context), graphs_(quad.graphs), excluded_(quad.excluded_predicates), merge_(quad.merge_graphs), begin_(options.part.begin) {
  store::ScanSpec spec = SpecFor(quad, permutation);
  spec.need = options.need;
  FindColumns(quad, spec, &outputs);
  const store::ReadView& view = options.part.view != nullptr ? *options.part.view : context->view();
  if (options.by_column && !columns_.empty()) {
    using Order = store::ColumnNeed::Order;
    store::ColumnNeed need{.end = options.part.end, .order = options.ordered ? Order::kFirstColumn : Order::kNone};
    if (options.ordered && merge_ && columns_[0].position != store::Position::kSubject) need.order = Order::kAllColumns;
    if (options.fully_ordered) need.order = Order::kAllColumns;
    need.objects = options.objects;
    for (size_t i = 0; i < columns_.size() && !NeedsRowChecks(); ++i) {
      if (columns_[i].output < 0) need.columns &= static_cast<uint8_t>(~(1u << i));
    }
    scan_ = view.ScanColumns(spec, need);
  }
  if (scan_ != nullptr) return;
  scan_ = view.Scan(spec);
  end_ = options.part.end;
}

void QuadSource::FindColumns(const QuadPattern& quad, const store::ScanSpec& spec, const std::vector<Var>* outputs) {
  const auto positions = store::PermutationColumns(spec.permutation);
  const auto var_at = [&quad](store::Position position) { return quad.slots[static_cast<size_t>(position)].var; };
  columns_.reserve(positions.size() - spec.prefix.size());
  for (size_t i = spec.prefix.size(); i < positions.size(); ++i) {
    FreeColumn column{positions[i], -1, -1};
    if (const std::optional<Var> var = var_at(positions[i])) {
      const auto earlier = std::find_if(columns_.begin(), columns_.end(), [&](const FreeColumn& one) { return var_at(one.position) == var; });
      if (earlier != columns_.end()) {
        column.equals = static_cast<int>(earlier - columns_.begin());
      } else if (outputs == nullptr || std::find(outputs->begin(), outputs->end(), *var) != outputs->end()) {
        column.output = static_cast<int>(output_columns_++);
      }
    }
    has_repeated_ = has_repeated_ || column.equals >= 0;
    check_graph_ = check_graph_ || positions[i] == store::Position::kGraph;
    columns_.push_back(column);
  }
}

void QuadSource::DropFailingRows() {
  const auto drop_if = [this](auto fails) { std::erase_if(kept_, fails); };
  for (size_t i = 0; i < columns_.size(); ++i) {
    const std::vector<TermId>& ids = raw_.columns[i];
    const FreeColumn& column = columns_[i];
    if (column.position == store::Position::kGraph && graphs_ != nullptr) {
      drop_if([&](uint32_t row) { return !std::binary_search(graphs_->begin(), graphs_->end(), ids[row]); });
    } else if (column.position == store::Position::kGraph && !merge_) {
      drop_if([&](uint32_t row) { return ids[row] == store::kDefaultGraphId; });
    } else if (column.position == store::Position::kPredicate && excluded_ != nullptr) {
      drop_if([&](uint32_t row) { return std::binary_search(excluded_->begin(), excluded_->end(), ids[row]); });
    }
    if (column.equals >= 0) drop_if([&](uint32_t row) { return ids[row] != raw_.columns[static_cast<size_t>(column.equals)][row]; });
  }
}

// When graphs are merged, the graph is the last column, so equal triples are neighbours.
void QuadSource::DropMergedDuplicates() {
  if (kept_.empty()) return;
  const size_t width = columns_.size() - (columns_.back().position == store::Position::kGraph ? 1 : 0);
  bool repeats = last_.size() == columns_.size();
  for (size_t i = 0; i < width && repeats; ++i) repeats = last_[i] == raw_.columns[i][kept_.front()];
  last_.resize(columns_.size());
  for (size_t i = 0; i < width; ++i) last_[i] = raw_.columns[i][kept_.back()];
  const store::IdBounds graphs = store::FastestIdKernels().bounds(raw_.columns.back());
  if (graphs.lowest != graphs.highest) {
    const auto same = [&](uint32_t a, uint32_t b) {
      return std::all_of(raw_.columns.data(), raw_.columns.data() + width, [&](const auto& ids) { return ids[a] == ids[b]; });
    };
    kept_.erase(std::unique(kept_.begin(), kept_.end(), same), kept_.end());
  }
  if (repeats) kept_.erase(kept_.begin());
}

void QuadSource::TakeRows(size_t rows, Batch* out) {
  // GRAPH ?g only has to leave out the default graph, whose id is the lowest. The graph is the last column or the first.
  const auto all_in_named_graphs = [this] {
    if (has_repeated_ || merge_ || excluded_ != nullptr || graphs_ != nullptr) return false;
    const auto& graphs = columns_[0].position == store::Position::kGraph ? raw_.columns.front() : raw_.columns.back();
    return store::FastestIdKernels().bounds(graphs).lowest > store::kDefaultGraphId;
  };
  if (!NeedsRowChecks() || all_in_named_graphs()) {
    for (size_t i = 0; i < columns_.size(); ++i) {
      if (columns_[i].output >= 0) out->columns[static_cast<size_t>(columns_[i].output)].swap(raw_.columns[i]);
    }
    out->rows = rows;
    return;
  }
  kept_.resize(rows);
  std::iota(kept_.begin(), kept_.end(), 0u);
  DropFailingRows();
  if (merge_) DropMergedDuplicates();
  for (size_t i = 0; i < columns_.size(); ++i) {
    if (columns_[i].output < 0) continue;
    auto& target = out->columns[static_cast<size_t>(columns_[i].output)];
    target.resize(kept_.size());
    const auto& source = raw_.columns[i];
    for (size_t k = 0; k < kept_.size(); ++k) target[k] = source[kept_[k]];
  }
  out->rows = kept_.size();
}

StatusOr<size_t> QuadSource::Next(Batch* out) {
  if (begin_ != kNoTerm) QR_RETURN_IF_ERROR(scan_->SeekTo({std::exchange(begin_, kNoTerm)}));
  while (!done_) {
    out->Reset(output_columns_);
    QR_ASSIGN_OR_RETURN(size_t rows, scan_->Next(&raw_));
    if (rows > 0 && end_ != kNoTerm && raw_.columns[0].back() >= end_) {
      rows = store::GallopTo(raw_.columns[0].data(), 0, rows, end_);
      for (auto& column : raw_.columns) column.resize(rows);
      done_ = true;
    }
    if (rows == 0) break;
    if (columns_.empty()) {  // No free position at all: the quad is there, once.
      out->rows = 1;
      done_ = true;
      return size_t{1};
    }
    TakeRows(rows, out);
    if (out->rows > 0) return out->rows;
    QR_RETURN_IF_ERROR(context_->CheckInterrupted());
  }
  done_ = true;
  out->Reset(output_columns_);
  return size_t{0};
}

Status QuadSource::SkipTo(TermId value) {
  if (done_ || columns_.empty() || columns_[0].output != 0) return OkStatus();
  return scan_->SeekTo({std::max(value, std::exchange(begin_, kNoTerm))});
}

}  // namespace quadraft::sparql
