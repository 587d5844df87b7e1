#include "sparql/shacl/commit/graph_views.h"

#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "store/read/forwarding_view.h"
#include "store/read/term_id.h"

namespace quadraft::sparql::shacl {
namespace {

StatusOr<rdf::Term> TermInView(const store::ReadView& view, TermId id) {
  return id == store::kDefaultGraphId ? rdf::Term::DefaultGraph() : view.Lookup(id);
}

class GraphHidingView : public store::RowScanView {
 public:
  GraphHidingView(std::shared_ptr<const store::ReadView> view, GraphTest hides)
      : RowScanView(std::move(view)), hides_(std::move(hides)) {}

  std::unique_ptr<store::QuadScan> Scan(const store::ScanSpec& spec) const override;

  StatusOr<bool> Hides(TermId graph) const {
    if (const auto known = verdicts_.find(graph); known != verdicts_.end()) return known->second;
    QR_ASSIGN_OR_RETURN(const rdf::Term name, TermInView(*base(), graph));
    if (verdicts_.size() >= kVerdictsMax) verdicts_.clear();
    return verdicts_[graph] = hides_(name);
  }

 private:
  static constexpr size_t kVerdictsMax = 1u << 16;

  const GraphTest hides_;
  mutable std::map<TermId, bool> verdicts_;
};

class GraphHidingScan : public store::QuadScan {
 public:
  GraphHidingScan(const GraphHidingView* view, std::unique_ptr<store::QuadScan> base,
                  const store::ScanSpec& spec)
      : view_(*view), base_(std::move(base)) {
    const auto columns = store::PermutationColumns(spec.permutation);
    while (columns[column_] != store::Position::kGraph) ++column_;
    if (column_ < spec.prefix.size()) {
      only_graph_ = spec.prefix[column_];
    } else {
      column_ -= spec.prefix.size();
    }
  }

  StatusOr<size_t> Next(store::ColumnBatch* batch) override {
    if (only_graph_ != store::kNoTerm) {
      // A graph without rows may have an id that only a view above this one knows.
      QR_ASSIGN_OR_RETURN(const size_t rows, base_->Next(batch));
      if (rows == 0) return rows;
      QR_ASSIGN_OR_RETURN(const bool hidden, view_.Hides(only_graph_));
      return hidden ? 0 : rows;
    }
    while (true) {
      QR_ASSIGN_OR_RETURN(const size_t rows, base_->Next(batch));
      size_t kept = 0;
      for (size_t row = 0; row < rows; ++row) {
        QR_ASSIGN_OR_RETURN(const bool hidden, view_.Hides(batch->columns[column_][row]));
        if (hidden) continue;
        for (auto& column : batch->columns) column[kept] = column[row];
        ++kept;
      }
      for (auto& column : batch->columns) column.resize(kept);
      if (kept > 0 || rows == 0) return kept;
    }
  }

  Status SeekTo(const std::vector<TermId>& key) override { return base_->SeekTo(key); }

 private:
  const GraphHidingView& view_;
  const std::unique_ptr<store::QuadScan> base_;
  // The graph is either in the prefix or in this column of a batch.
  TermId only_graph_;
  size_t column_ = 0;
};

// The rows that satisfy a smaller need might all be hidden.
std::unique_ptr<store::QuadScan> GraphHidingView::Scan(const store::ScanSpec& spec) const {
  store::ScanSpec all_rows = spec;
  all_rows.need = store::ScanNeed::kAllRows;
  return std::make_unique<GraphHidingScan>(this, base()->Scan(all_rows), spec);
}

}  // namespace

std::shared_ptr<const store::ReadView> WithoutGraphs(std::shared_ptr<const store::ReadView> view,
                                                     GraphTest hides) {
  return std::make_shared<GraphHidingView>(std::move(view), std::move(hides));
}

Status ForEachQuad(const store::ReadView& view, const txn::ReadPattern& pattern,
                   absl::FunctionRef<Status(rdf::Quad)> visit) {
  using store::Permutation;
  store::ScanSpec spec{.permutation = pattern.graph ? Permutation::kGpos : Permutation::kPosg};
  for (const std::optional<rdf::Term>* term :
       {&pattern.graph, &pattern.predicate, &pattern.object}) {
    if (!*term) continue;
    std::optional<TermId> id = store::kDefaultGraphId;
    if (!(*term)->is_default_graph()) {
      QR_ASSIGN_OR_RETURN(id, view.Find(**term));
    }
    if (!id) return OkStatus();
    spec.prefix.push_back(*id);
  }
  const auto positions = store::PermutationColumns(spec.permutation);
  const auto scan = view.Scan(spec);
  for (store::ColumnBatch batch;;) {
    QR_ASSIGN_OR_RETURN(const size_t rows, scan->Next(&batch));
    if (rows == 0) return OkStatus();
    for (size_t row = 0; row < rows; ++row) {
      rdf::Quad quad{rdf::Term(), pattern.predicate.value_or(rdf::Term()),
                     pattern.object.value_or(rdf::Term()), pattern.graph.value_or(rdf::Term())};
      rdf::Term* const terms[] = {&quad.subject, &quad.predicate, &quad.object, &quad.graph};
      for (size_t i = spec.prefix.size(); i < positions.size(); ++i) {
        QR_ASSIGN_OR_RETURN(*terms[static_cast<size_t>(positions[i])],
                            TermInView(view, batch.columns[i - spec.prefix.size()][row]));
      }
      QR_RETURN_IF_ERROR(visit(std::move(quad)));
    }
  }
}

}  // namespace quadraft::sparql::shacl
