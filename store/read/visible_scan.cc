#include "store/read/visible_scan.h"

#include <algorithm>
#include <utility>

#include "store/read/full_batches.h"
#include "store/read/merged_scan.h"

namespace quadraft::store {
namespace {

// Rows that a scan may drop before it looks for the graphs that have rows to show.
constexpr uint64_t kDroppedFreely = 1024;
// Rows that it may drop besides for each one that it keeps.
constexpr uint64_t kDroppedPerRow = 4;
// How many rows are read in the time of one such look.
constexpr uint64_t kRowsPerLook = 16;
// Graphs whose rows are merged: each takes a batch of memory.
constexpr size_t kMergedMax = 256;
constexpr size_t kMergedFirstRows = 64;
// So few graphs among many hidden ones are merged from the start. With more, a look into each would
// slow the scans that meet no hidden row.
constexpr size_t kMergedAtOnceMax = 4;
static_assert(DatasetGraphs::kOwnMax <= kMergedMax);
// Rows read at first for a caller that wants fewer: enough that one is likely to be visible.
constexpr size_t kFilteredFirstRowsMin = 16;

void Clear(ColumnBatch* batch, size_t columns) {
  batch->columns.resize(columns);
  for (auto& column : batch->columns) column.clear();
}

bool GraphComesFirst(Permutation permutation) {
  return PermutationColumns(permutation)[0] == Position::kGraph;
}

// The rows of `spec` that lie in one graph: each order with the graph last has its like with the
// graph first.
ScanSpec InGraph(const ScanSpec& spec, TermId graph, size_t first_rows) {
  constexpr std::array<Permutation, kOrderCount> kGraphFirst = {
      Permutation::kGspo, Permutation::kGpos, Permutation::kGosp, Permutation::kGspo,
      Permutation::kGpos, Permutation::kGosp, Permutation::kGpso, Permutation::kGpso};
  ScanSpec own{.permutation = kGraphFirst[static_cast<size_t>(spec.permutation)],
               .prefix = {graph},
               .first_rows = first_rows};
  own.prefix.insert(own.prefix.end(), spec.prefix.begin(), spec.prefix.end());
  return own;
}

// A scan whose prefix names the graph. The graph is judged when its first row comes: an id without
// rows may be one that the view has no name for.
class OneGraphScan : public QuadScan {
 public:
  OneGraphScan(std::shared_ptr<VisibleGraphs> graphs, TermId graph, const ScanSpec& spec)
      : graphs_(std::move(graphs)),
        graph_(graph),
        columns_(4 - spec.prefix.size()),
        scan_(graphs_->view().Scan(spec)) {}

  StatusOr<size_t> Next(ColumnBatch* batch) override {
    if (seen_.value_or(true)) {
      QR_ASSIGN_OR_RETURN(const size_t rows, scan_->Next(batch));
      if (rows == 0 || seen_) return rows;
      QR_ASSIGN_OR_RETURN(seen_, graphs_->MayRead(graph_));
      if (*seen_) return rows;
    }
    Clear(batch, columns_);
    return size_t{0};
  }
  Status SeekTo(const std::vector<TermId>& key) override { return scan_->SeekTo(key); }

 private:
  const std::shared_ptr<VisibleGraphs> graphs_;
  const TermId graph_;
  const size_t columns_;
  const std::unique_ptr<QuadScan> scan_;
  std::optional<bool> seen_;
};

// The rows of a scan of one graph, with a column for the graph before or behind the others.
class WithGraphScan : public QuadScan {
 public:
  // `columns`: with that of the graph.
  WithGraphScan(std::unique_ptr<QuadScan> scan, TermId graph, bool first, size_t columns)
      : scan_(std::move(scan)), graph_(graph), first_(first), columns_(columns) {}

  StatusOr<size_t> Next(ColumnBatch* batch) override {
    if (ended_) {
      Clear(batch, columns_);
      return size_t{0};
    }
    QR_ASSIGN_OR_RETURN(const size_t rows, scan_->Next(batch));
    batch->columns.emplace(first_ ? batch->columns.begin() : batch->columns.end(), rows, graph_);
    return rows;
  }

  Status SeekTo(const std::vector<TermId>& key) override {
    std::vector<TermId> rest = key;
    if (first_ && !key.empty()) {
      ended_ = ended_ || graph_ < key.front();
      if (graph_ != key.front()) return OkStatus();
      rest.erase(rest.begin());
    } else if (key.size() == columns_) {
      rest.pop_back();
      if (graph_ < key.back()) {  // The one row with the other ids comes before `key`.
        ended_ = ended_ || rest.empty();
        if (!rest.empty()) rest.back() = rest.back().Next();
      }
    }
    return scan_->SeekTo(rest);
  }

 private:
  const std::unique_ptr<QuadScan> scan_;
  const TermId graph_;
  const bool first_;
  const size_t columns_;
  bool ended_ = false;
};

std::unique_ptr<QuadScan> MergeGraphs(const ReadView& view, const std::vector<TermId>& graphs,
                                      const ScanSpec& spec, size_t first_rows) {
  const size_t columns = 4 - spec.prefix.size();
  std::vector<std::unique_ptr<QuadScan>> scans;
  scans.reserve(graphs.size());
  for (const TermId graph : graphs) {
    scans.push_back(std::make_unique<WithGraphScan>(view.Scan(InGraph(spec, graph, first_rows)),
                                                    graph, GraphComesFirst(spec.permutation),
                                                    columns));
  }
  return MergeScans(std::move(scans), columns);
}

// A scan over all graphs, without the rows of those that are hidden. See visible_scan.h for how it
// avoids to read them.
class FilteredScan : public QuadScan {
 public:
  FilteredScan(std::shared_ptr<VisibleGraphs> graphs, const ScanSpec& spec)
      : graphs_(std::move(graphs)),
        spec_(spec),
        graph_first_(GraphComesFirst(spec.permutation)),
        columns_(4 - spec.prefix.size()),
        graph_column_(graph_first_ ? 0 : columns_ - 1),
        scan_(graphs_->view().Scan(spec)) {}

  StatusOr<size_t> Next(ColumnBatch* batch) override {
    while (true) {
      QR_ASSIGN_OR_RETURN(const size_t rows, scan_->Next(batch));
      if (rows == 0 || merges_) return rows;
      for (size_t i = 0; i < columns_; ++i) last_[i] = batch->columns[i].back();
      QR_ASSIGN_OR_RETURN(const size_t kept, Keep(batch));
      kept_ += kept;
      dropped_ += rows - kept;
      if (kept < rows) QR_RETURN_IF_ERROR(SkipMore());
      if (kept > 0) return kept;
      QR_RETURN_IF_ERROR(graphs_->CheckInterrupted());
    }
  }

  Status SeekTo(const std::vector<TermId>& key) override { return scan_->SeekTo(key); }

 private:
  // Drops the rows of hidden graphs. Returns how many are left.
  StatusOr<size_t> Keep(ColumnBatch* batch) {
    const TermId* const graphs = batch->columns[graph_column_].data();
    const size_t rows = batch->rows();
    rows_.resize(std::max(rows, rows_.size()));
    uint32_t* const stay = rows_.data();
    size_t kept = 0;
    for (size_t row = 0; row < rows; ++row) {
      std::optional<bool> seen = graphs_->Recent(graphs[row]);
      if (!seen) {
        QR_ASSIGN_OR_RETURN(seen, graphs_->MayRead(graphs[row]));
      }
      stay[kept] = static_cast<uint32_t>(row);
      kept += static_cast<size_t>(*seen);
    }
    if (kept == rows) return kept;
    for (std::vector<TermId>& column : batch->columns) {
      TermId* const ids = column.data();
      for (size_t i = 0; i < kept; ++i) ids[i] = ids[stay[i]];
      column.resize(kept);
    }
    return kept;
  }

  // After a batch from which rows were dropped: skips the hidden graph at its end, and searches for
  // the graphs with visible rows when dropping has cost enough.
  Status SkipMore() {
    if (graph_first_) {
      QR_ASSIGN_OR_RETURN(const bool seen, graphs_->MayRead(last_[0]));
      if (!seen) QR_RETURN_IF_ERROR(scan_->SeekTo({last_[0].Next()}));
    }
    if (graphs_->hidden()) {
      if (dropped_ < kDroppedPerRow * kept_ + kRowsPerLook * graphs_->found().size())
        return OkStatus();
      with_rows_ = graphs_->found();
      return Merge();
    }
    while (searches_ &&
           dropped_ > kDroppedFreely + kDroppedPerRow * kept_ + kRowsPerLook * looks_) {
      ++looks_;
      if (next_graph_ < graphs_->found().size()) {
        QR_RETURN_IF_ERROR(LookInto(graphs_->found()[next_graph_++]));
      } else if (!graphs_->complete()) {
        QR_RETURN_IF_ERROR(graphs_->FindMore());
      } else {
        return Merge();
      }
    }
    return OkStatus();
  }

  // Adds the graph to with_rows_ when it has a row of this scan.
  Status LookInto(TermId graph) {
    ColumnBatch batch;
    QR_ASSIGN_OR_RETURN(const size_t rows,
                        graphs_->view().Scan(InGraph(spec_, graph, 1))->Next(&batch));
    if (rows > 0) with_rows_.push_back(graph);
    searches_ = with_rows_.size() <= kMergedMax;
    return OkStatus();
  }

  // From the row behind last_ on, merges the rows of the graphs in with_rows_.
  Status Merge() {
    scan_ = MergeGraphs(graphs_->view(), with_rows_, spec_, kMergedFirstRows);
    merges_ = true;
    std::vector<TermId> behind(last_.begin(), last_.begin() + static_cast<ptrdiff_t>(columns_));
    behind.back() = behind.back().Next();
    return scan_->SeekTo(behind);
  }

  const std::shared_ptr<VisibleGraphs> graphs_;
  const ScanSpec spec_;
  const bool graph_first_;
  const size_t columns_, graph_column_;
  std::unique_ptr<QuadScan> scan_;
  bool merges_ = false;         // scan_ reads visible graphs only.
  std::array<TermId, 4> last_;  // The last row that scan_ gave, before any was dropped.
  std::vector<uint32_t> rows_;  // Scratch of Keep: which rows stay.
  uint64_t kept_ = 0, dropped_ = 0;
  // The search for graphs with visible rows.
  bool searches_ = true;
  uint64_t looks_ = 0;
  size_t next_graph_ = 0;  // Index into graphs_->found().
  std::vector<TermId> with_rows_;
};

}  // namespace

std::optional<TermId> GraphOf(const ScanSpec& spec) {
  const size_t column = GraphComesFirst(spec.permutation) ? 0 : 3;
  return column < spec.prefix.size() ? std::optional<TermId>(spec.prefix[column]) : std::nullopt;
}

std::unique_ptr<QuadScan> ScanVisible(std::shared_ptr<VisibleGraphs> graphs, const ScanSpec& spec) {
  const std::optional<TermId> graph = GraphOf(spec);
  if (graph) return std::make_unique<OneGraphScan>(std::move(graphs), *graph, spec);
  ScanSpec filtered = spec;
  filtered.first_rows = std::max(spec.first_rows, kFilteredFirstRowsMin);
  const size_t visible = graphs->found().size();
  if (graphs->hidden().value_or(0) > kRowsPerLook * visible) {
    if (visible <= kMergedAtOnceMax)
      return InFullBatches(MergeGraphs(graphs->view(), graphs->found(), spec, spec.first_rows),
                           spec);
    // Twice the cost of the looks is enough to learn that merging is cheaper.
    filtered.first_rows = std::min(filtered.first_rows, 2 * kRowsPerLook * visible);
  }
  return InFullBatches(std::make_unique<FilteredScan>(std::move(graphs), filtered), spec);
}

}  // namespace quadraft::store
