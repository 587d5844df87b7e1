#include "node/restore/restored_quads.h"

#include <array>
#include <memory>
#include <optional>
#include <utility>

#include "absl/functional/function_ref.h"
#include "store/read/term_id.h"

namespace quadraft::node {
namespace {

// Each of these begins with the position that has its index.
constexpr std::array kOrdersByPosition = {store::Permutation::kSpog, store::Permutation::kPosg,
                                          store::Permutation::kOspg, store::Permutation::kGspo};
constexpr size_t kObjectPosition = 2, kGraphPosition = 3;

using RestoredQuadVisitor = absl::FunctionRef<Status(rdf::Quad)>;

// Reads the quads that have one term in one position.
class QuadsWithId {
 public:
  QuadsWithId(const store::ReadView& view, size_t position, TermId id)
      : view_(view),
        id_(id),
        columns_(store::PermutationColumns(kOrdersByPosition[position])),
        scan_(view.Scan({.permutation = kOrdersByPosition[position], .prefix = {id}})) {}

  // Visits the next quads, and returns false if there are none.
  StatusOr<bool> Next(RestoredQuadVisitor visit) {
    QR_ASSIGN_OR_RETURN(const size_t rows, scan_->Next(&batch_));
    for (size_t row = 0; row < rows; ++row) {
      rdf::Quad quad;
      const std::array terms = {&quad.subject, &quad.predicate, &quad.object, &quad.graph};
      for (size_t i = 0; i < columns_.size(); ++i) {
        QR_ASSIGN_OR_RETURN(*terms[static_cast<size_t>(columns_[i])],
                            view_.Lookup(i == 0 ? id_ : batch_.columns[i - 1][row]));
      }
      QR_RETURN_IF_ERROR(visit(std::move(quad)));
    }
    return rows > 0;
  }

 private:
  const store::ReadView& view_;
  const TermId id_;
  const std::array<store::Position, 4> columns_;
  const std::unique_ptr<store::QuadScan> scan_;
  store::ColumnBatch batch_;
};

Status VisitQuadsWithId(const store::ReadView& view, size_t position, TermId id,
                        RestoredQuadVisitor visit) {
  QuadsWithId quads(view, position, id);
  while (true) {
    QR_ASSIGN_OR_RETURN(const bool more, quads.Next(visit));
    if (!more) return OkStatus();
  }
}

Status VisitQuadsWithTerm(const store::ReadView& view, size_t position, const rdf::Term& term,
                          RestoredQuadVisitor visit) {
  QR_ASSIGN_OR_RETURN(const std::optional<TermId> id, view.Find(term));
  return id ? VisitQuadsWithId(view, position, *id, visit) : OkStatus();
}

// Calls `visit` once for each term in that position.
Status VisitDistinctTerms(const store::ReadView& view, size_t position,
                          absl::FunctionRef<void(TermId, const rdf::Term&)> visit) {
  const auto scan = view.Scan({.permutation = kOrdersByPosition[position]});
  store::ColumnBatch batch;
  TermId last = store::kNoTerm;
  while (true) {
    QR_ASSIGN_OR_RETURN(const size_t rows, scan->Next(&batch));
    if (rows == 0) return OkStatus();
    for (size_t row = 0; row < rows; ++row) {
      if (std::exchange(last, batch.columns[0][row]) == batch.columns[0][row]) continue;
      QR_ASSIGN_OR_RETURN(const rdf::Term term, view.Lookup(last));
      visit(last, term);
    }
    // This skips the further rows of a frequent term.
    QR_RETURN_IF_ERROR(scan->SeekTo({last.Next()}));
  }
}

}  // namespace

std::shared_ptr<const store::ReadView> RestoredQuads::View() const {
  return copies_.ReadsDots() ? state_.WholeView() : state_.LatestView();
}

Status RestoredQuads::AddTo(privacy::Selection* selection, rdf::Quad stored) const {
  std::optional<rdf::Quad> quad = copies_.Translate(std::move(stored));
  return quad ? selection->Add(*std::move(quad)) : OkStatus();
}

StatusOr<privacy::TermSet> RestoredQuads::FindErased(const privacy::ErasedTerms& erased) {
  const std::shared_ptr<const store::ReadView> view = View();
  privacy::TermSet found;
  // Neighbouring literals mostly share their datatype, which is then hashed once.
  rdf::Term last_other;
  const auto examine = [&](TermId id, const rdf::Term& term) {
    bool nests = term.is_triple();
    privacy::AnyNodeIn(term, [&](const rdf::Term& node) {
      if (node != last_other && erased.Contains(node)) {
        found.insert(node);
        nests |= node != term;
      } else {
        last_other = node;
      }
      return false;
    });
    if (nests) nesting_.push_back(id);
  };
  for (size_t position = 0; position < kOrdersByPosition.size(); ++position)
    QR_RETURN_IF_ERROR(VisitDistinctTerms(*view, position, examine));
  return found;
}

Task<Status> RestoredQuads::AddMatches(std::vector<txn::ReadPattern> patterns,
                                       privacy::Selection* selection) {
  const std::shared_ptr<const store::ReadView> view = View();
  const auto add = [&](rdf::Quad quad) { return AddTo(selection, std::move(quad)); };
  for (const txn::ReadPattern& pattern : patterns) {
    const std::array terms = {&pattern.subject, &pattern.predicate, &pattern.object,
                              &pattern.graph};
    for (size_t position = 0; position < terms.size(); ++position) {
      const std::optional<rdf::Term>& term = *terms[position];
      if (term) QR_CO_RETURN_IF_ERROR(VisitQuadsWithTerm(*view, position, *term, add));
    }
  }
  co_return OkStatus();
}

Task<Status> RestoredQuads::AddNested(privacy::Selection* selection) {
  const std::shared_ptr<const store::ReadView> view = View();
  const auto add = [&](rdf::Quad quad) { return AddTo(selection, std::move(quad)); };
  for (const TermId id : nesting_) {
    // An IRI nests a term if it is the stored name of a graph in a further dataset.
    const bool is_graph = store::TagOf(id) == store::IdTag::kIri;
    const size_t position = is_graph ? kGraphPosition : kObjectPosition;
    // The dictionary may have forgotten a term whose quads an earlier selection has deleted.
    const auto scan = view->Scan({.permutation = kOrdersByPosition[position], .prefix = {id}});
    store::ColumnBatch batch;
    QR_CO_ASSIGN_OR_RETURN(const size_t rows, scan->Next(&batch));
    if (rows == 0) continue;
    rdf::Quad nesting;
    rdf::Term& nester = is_graph ? nesting.graph : nesting.object;
    QR_CO_ASSIGN_OR_RETURN(nester, view->Lookup(id));
    if (privacy::NestsAny(nesting, selection->reached()))
      QR_CO_RETURN_IF_ERROR(VisitQuadsWithId(*view, position, id, add));
  }
  co_return OkStatus();
}

StatusOr<std::vector<rdf::Quad>> RestoredQuads::InternalQuads(const rdf::Term& graph) const {
  std::vector<rdf::Quad> quads;
  const auto keep = [&quads](rdf::Quad quad) {
    quads.push_back(std::move(quad));
    return OkStatus();
  };
  QR_RETURN_IF_ERROR(VisitQuadsWithTerm(*state_.WholeView(), kGraphPosition, graph, keep));
  return quads;
}

Task<Status> RestoredQuads::VisitInternalQuads(rdf::Term graph,
                                               std::function<Status(rdf::Quad)> visit,
                                               std::function<Task<Status>()> after_batch) const {
  const std::shared_ptr<const store::ReadView> view = state_.WholeView();
  QR_CO_ASSIGN_OR_RETURN(const std::optional<TermId> id, view->Find(graph));
  if (!id) co_return OkStatus();
  QuadsWithId quads(*view, kGraphPosition, *id);
  while (true) {
    QR_CO_ASSIGN_OR_RETURN(const bool more, quads.Next(visit));
    if (!more) co_return OkStatus();
    QR_CO_RETURN_IF_ERROR(co_await after_batch());
  }
}

}  // namespace quadraft::node
