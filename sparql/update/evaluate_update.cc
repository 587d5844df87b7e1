// EvaluateUpdate of sparql/engine.h (SPARQL 1.1 Update, section 3): the operations in order, each
// over the view as the ones before it left it, into one net write set.
//
// A graph exists when it holds a quad: CREATE of an empty graph and DROP of a missing one change
// nothing and succeed. A graph that the request created may be the source of ADD, COPY and MOVE
// while it is still empty.
#include <set>
#include <utility>

#include "core/base/check.h"
#include "core/base/mutant.h"
#include "core/rdf/internal_graph.h"
#include "core/rdf/interrupt_check.h"
#include "sparql/engine.h"
#include "sparql/entailment/inferred_view.h"
#include "sparql/exec/fetching_view.h"
#include "sparql/exec/solutions.h"
#include "sparql/update/every_graph.h"
#include "sparql/update/net_writes.h"
#include "sparql/update/overlay_view.h"
#include "sparql/update/read_patterns.h"
#include "sparql/update/scan_recorder.h"
#include "sparql/update/size_forecast.h"
#include "sparql/update/templates.h"
#include "store/read/gathered_ids.h"
#include "store/read/term_id.h"

namespace quadraft::sparql {
namespace {

// One row of a batch of solutions.
class BatchSolution : public Solution {
 public:
  BatchSolution(const std::vector<Var>& columns, size_t variables, const Batch* batch,
                Solutions* solutions)
      : column_of_(variables, columns.size()), batch_(batch), solutions_(solutions) {
    for (size_t i = 0; i < columns.size(); ++i) column_of_[columns[i].index] = i;
  }
  void MoveTo(size_t row) { row_ = row; }
  TermId IdOf(Var variable) const override {
    return batch_->columns[column_of_[variable.index]][row_];
  }
  StatusOr<rdf::Term> Lookup(TermId id) const override { return solutions_->Lookup(id); }
  StatusOr<bool> IsNewBlank(const rdf::Term& blank) const override {
    if (!solutions_->context().IsOwnBlankLabel(blank.value)) return false;
    QR_ASSIGN_OR_RETURN(const auto id, solutions_->context().FindId(blank));
    return !id.has_value() || store::IsUnconfirmedId(*id);
  }

 private:
  std::vector<size_t> column_of_;  // By variable.
  const Batch* const batch_;
  Solutions* const solutions_;
  size_t row_ = 0;
};

class Evaluation {
 public:
  Evaluation(std::shared_ptr<const store::ReadView> view, std::string_view blank_prefix,
             const QueryLimits& limits)
      : base_(view),
        terms_(std::move(view)),
        blank_prefix_(blank_prefix),
        limits_(limits),
        writes_(limits.memory_bytes_max, limits.memory_source) {}

  Status Run(const UpdateOperation& operation) {
    ++operations_;
    QR_RETURN_IF_ERROR(CheckInterrupted());
    switch (operation.kind) {
      case UpdateKind::kInsertData:
        return InsertData(operation);
      case UpdateKind::kDeleteData:
        return DeleteData(operation);
      case UpdateKind::kModify:
        return Modify(operation);
      case UpdateKind::kLoad:
        return Load(operation);
      case UpdateKind::kClear:
      case UpdateKind::kDrop:
        return Clear(operation);
      case UpdateKind::kCreate:
        return Create(operation);
      case UpdateKind::kAdd:
      case UpdateKind::kMove:
      case UpdateKind::kCopy:
        return Transfer(operation);
    }
    return Internal("unknown update operation ", static_cast<int>(operation.kind));
  }

  UpdateEffect Take() { return {writes_.Take(), reads_.Take()}; }

 private:
  Status CheckInterrupted() const {
    if (limits_.cancelled != nullptr && limits_.cancelled->load(std::memory_order_relaxed)) {
      return Cancelled("the update was cancelled; nothing was changed");
    }
    if (limits_.clock != nullptr && limits_.clock->Now() >= limits_.deadline) {
      return DeadlineExceeded("the update took longer than its deadline; nothing was changed");
    }
    return OkStatus();
  }

  // The view as the operations so far have left it. The next call changes it, so no scan of it may
  // be open then.
  StatusOr<std::shared_ptr<const store::ReadView>> View() {
    if (writes_.changes() == 0 || QR_MUTANT("operations-see-only-the-base")) return base_;
    if (overlay_ == nullptr) overlay_ = std::make_shared<OverlayView>(&terms_);
    for (const NetWrites::Entry* change : writes_.TakeChanged()) {
      QR_RETURN_IF_ERROR(overlay_->Apply(*change, &terms_));
    }
    return std::shared_ptr<const store::ReadView>(overlay_);
  }

  // Each operation has its own seed, so that UUID(), STRUUID() and RAND() do not repeat.
  QueryLimits OperationLimits() const {
    QueryLimits limits = limits_;
    limits.random_seed = Random(limits_.random_seed, StrCat("operation/", operations_)).Next();
    return limits;
  }

  // A data block's label is the request's, so it is the same node in all its operations (the parser
  // saw to the rest).
  rdf::Term Renamed(rdf::Term term) const {
    rdf::RenameBlanks(&term, [this](std::string_view label) { return StrCat(blank_prefix_, "d", label); });
    return term;
  }

  Status InsertData(const UpdateOperation& operation) {
    for (const rdf::Quad& quad : operation.quads) {
      if (!interrupt_.Step(0)) return interrupt_.status();
      QR_RETURN_IF_ERROR(writes_.Insert(
          {Renamed(quad.subject), quad.predicate, Renamed(quad.object), Renamed(quad.graph)}));
    }
    return OkStatus();
  }

  Status DeleteData(const UpdateOperation& operation) {
    for (const rdf::Quad& quad : operation.quads) {
      if (!interrupt_.Step(0)) return interrupt_.status();
      QR_RETURN_IF_ERROR(writes_.Delete(quad));
    }
    return OkStatus();
  }

  Status Modify(const UpdateOperation& operation) {
    reads_.AddWhere(*operation.where, operation.dataset);
    const std::vector<Var> columns = VariablesOf(operation.deletes, operation.inserts);
    QR_ASSIGN_OR_RETURN(const auto view, View());
    std::optional<Dataset> dataset;
    std::shared_ptr<const InferredView> inferred;
    if (IsOnDemand(operation.entailment)) {
      const InferenceRequest request{operation.entailment, operation.where.get(), /*locks=*/true};
      QR_ASSIGN_OR_RETURN(inferred, InferredView::Open(view, request, &dataset.emplace(operation.dataset), limits_));
    }
    const auto open = [&](const QueryLimits& limits) {
      return Solutions::Open(*operation.where, operation.variables, dataset ? *dataset : operation.dataset,
                             inferred != nullptr ? inferred : view, limits, columns);
    };
    QR_ASSIGN_OR_RETURN(auto solutions, open(OperationLimits()));
    SizeForecast forecast(*view, writes_);
    Templates deletes(&operation.deletes, "");
    Templates inserts(&operation.inserts, StrCat(blank_prefix_, "t", operations_));
    NetWrites inserted(limits_.memory_bytes_max, limits_.memory_source);  // All deletes come before all inserts.
    Batch batch;
    BatchSolution solution(columns, operation.variables.size(), &batch, solutions.get());
    while (true) {
      QR_ASSIGN_OR_RETURN(const size_t rows, solutions->Next(&batch));
      if (rows == 0) break;
      if (forecast.IsDueAfter(rows)) QR_RETURN_IF_ERROR(forecast.CheckSolutions(operation, open, OperationLimits()));
      for (size_t row = 0; row < rows; ++row) {
        if (!interrupt_.Step(sizeof(rdf::Quad) * (operation.deletes.size() + operation.inserts.size()))) return interrupt_.status();
        solution.MoveTo(row);
        QR_RETURN_IF_ERROR(deletes.Instantiate(solution, [&](rdf::Quad quad) {
          return DeleteInstance(std::move(quad), *view, &reads_, &writes_);
        }));
        QR_RETURN_IF_ERROR(inserts.Instantiate(solution, [&](rdf::Quad quad) {
          if (QR_MUTANT("insert-before-later-delete")) return writes_.Insert(std::move(quad));
          return inserted.Insert(std::move(quad));
        }));
      }
    }
    for (rdf::Quad& quad : inserted.Take().inserts)
      QR_RETURN_IF_ERROR(writes_.Insert(std::move(quad)));
    if (inferred == nullptr || QR_MUTANT("premise-not-locked")) return OkStatus();
    QR_ASSIGN_OR_RETURN(std::vector<txn::ReadPattern> premises, inferred->Reads());
    for (txn::ReadPattern& premise : premises) reads_.Add(std::move(premise));
    return OkStatus();
  }

  Status Load(const UpdateOperation& operation) const {
    if (operation.silent) return OkStatus();  // A failure that SILENT hides (section 3.1.4).
    return Unimplemented("LOAD <", operation.source.value,
                         ">: this version does not fetch documents; send the file to the "
                         "Graph Store endpoint, or use `quadraft load`");
  }

  // Every quad of the graph, or of all graphs when nullptr. The view must not change meanwhile:
  // `use` may write.
  Status ForEachQuad(const rdf::Term* graph, const std::function<Status(rdf::Quad)>& use) {
    QR_ASSIGN_OR_RETURN(const auto view, View());
    store::ScanSpec spec;
    spec.permutation = store::Permutation::kGspo;
    if (graph != nullptr) {
      QR_ASSIGN_OR_RETURN(const auto id, view->Find(*graph));
      if (!id.has_value()) return OkStatus();
      spec.prefix = {*id};
    }
    const size_t first = 1 - spec.prefix.size();  // The column of the subject.
    const auto scan = view->Scan(spec);
    store::ColumnBatch batch;
    for (SizeForecast forecast(*view, writes_);;) {
      QR_RETURN_IF_ERROR(CheckInterrupted());
      QR_ASSIGN_OR_RETURN(const size_t rows, scan->Next(&batch));
      if (rows == 0) return OkStatus();
      if (graph != nullptr && forecast.IsDueAfter(rows)) QR_RETURN_IF_ERROR(forecast.CheckScan(spec));
      for (size_t row = 0; row < rows; ++row) {
        rdf::Quad quad;
        QR_ASSIGN_OR_RETURN(quad.subject, view->Lookup(batch.columns[first][row]));
        QR_ASSIGN_OR_RETURN(quad.predicate, view->Lookup(batch.columns[first + 1][row]));
        QR_ASSIGN_OR_RETURN(quad.object, view->Lookup(batch.columns[first + 2][row]));
        if (graph != nullptr) {
          quad.graph = *graph;
        } else {
          QR_ASSIGN_OR_RETURN(quad.graph, view->Lookup(batch.columns[0][row]));
        }
        QR_RETURN_IF_ERROR(use(std::move(quad)));
      }
    }
  }

  Status ClearGraph(const rdf::Term& graph) {
    reads_.AddGraph(graph);
    return ForEachQuad(&graph, [this](rdf::Quad quad) { return writes_.Delete(std::move(quad)); });
  }

  Status Clear(const UpdateOperation& operation) {
    if (operation.kind == UpdateKind::kDrop) {
      if (operation.target == GraphTarget::kOne) {
        created_.erase(operation.destination);
      } else if (operation.target != GraphTarget::kDefault) {
        created_.clear();
      }
    }
    switch (operation.target) {
      case GraphTarget::kOne:
        return ClearGraph(operation.destination);
      case GraphTarget::kDefault:
        return ClearGraph(rdf::Term::DefaultGraph());
      case GraphTarget::kNamed:
      case GraphTarget::kAll:
        break;
    }
    reads_.AddAll();
    const bool keep_default = operation.target == GraphTarget::kNamed;
    return ForEachQuad(nullptr, [this, keep_default](rdf::Quad quad) {
      if (keep_default && quad.graph.is_default_graph()) return OkStatus();
      if (rdf::IsMergeableGraph(quad.graph)) return OkStatus();
      return writes_.Delete(std::move(quad));
    });
  }

  StatusOr<bool> Exists(const rdf::Term& graph) {
    reads_.AddGraph(graph);
    QR_ASSIGN_OR_RETURN(const auto view, View());
    QR_ASSIGN_OR_RETURN(const auto id, view->Find(graph));
    if (!id.has_value()) return false;
    store::ScanSpec spec;
    spec.permutation = store::Permutation::kGspo;
    spec.prefix = {*id};
    spec.first_rows = 1;
    spec.need = store::ScanNeed::kAnyRows;
    store::ColumnBatch batch;
    QR_ASSIGN_OR_RETURN(const size_t rows, view->Scan(spec)->Next(&batch));
    return rows > 0;
  }

  Status Create(const UpdateOperation& operation) {
    created_.insert(operation.destination);
    if (operation.silent) return OkStatus();
    QR_ASSIGN_OR_RETURN(const bool exists, Exists(operation.destination));
    if (!exists) return OkStatus();
    return AlreadyExists("CREATE: the graph <", operation.destination.value,
                         "> is already there; CREATE SILENT lets it be");
  }

  // ADD, MOVE, COPY (sections 3.2.3 to 3.2.5).
  Status Transfer(const UpdateOperation& operation) {
    const rdf::Term& source = operation.source;
    const rdf::Term& destination = operation.destination;
    if (!source.is_default_graph() && !created_.contains(source)) {
      QR_ASSIGN_OR_RETURN(const bool exists, Exists(source));
      if (!exists && operation.silent) return OkStatus();
      if (!exists)
        return NotFound("there is no graph <", source.value,
                        "> to take quads from; SILENT would let that pass");
    }
    if (source == destination) return OkStatus();
    if (operation.kind == UpdateKind::kMove) created_.erase(source);
    reads_.AddGraph(source);
    std::vector<rdf::Quad> moved;
    NetWrites bound(limits_.memory_bytes_max, limits_.memory_source);
    QR_RETURN_IF_ERROR(
        ForEachQuad(&source, [&bound](rdf::Quad quad) { return bound.Insert(std::move(quad)); }));
    moved = bound.Take().inserts;
    if (moved.empty()) created_.insert(destination);
    if (operation.kind != UpdateKind::kAdd) QR_RETURN_IF_ERROR(ClearGraph(destination));
    for (rdf::Quad& quad : moved) {
      if (operation.kind == UpdateKind::kMove) QR_RETURN_IF_ERROR(writes_.Delete(quad));
      quad.graph = destination;
      QR_RETURN_IF_ERROR(writes_.Insert(std::move(quad)));
    }
    return OkStatus();
  }

  const std::shared_ptr<const store::ReadView> base_;
  OverlayTerms terms_;
  const std::string blank_prefix_;
  const QueryLimits limits_;
  rdf::InterruptCheck interrupt_{[this] { return CheckInterrupted(); }};
  NetWrites writes_;
  ReadPatterns reads_;
  std::shared_ptr<OverlayView> overlay_;
  std::set<rdf::Term> created_;  // Graphs that this request created and has not dropped since.
  uint64_t operations_ = 0;
};

}  // namespace

StatusOr<UpdateEffect> EvaluateUpdate(const Update& update,
                                      std::shared_ptr<const store::ReadView> view,
                                      std::string_view blank_prefix, const QueryLimits& limits) {
  QR_CHECK(!blank_prefix.empty()) << "new blank nodes need a prefix that no other update has";
  if (const FetchingView* const fetching = view == nullptr ? nullptr : FetchingView::Of(*view)) {
    for (const UpdateOperation& operation : update.operations) {
      if (operation.where != nullptr && !IsOnDemand(operation.entailment)) fetching->Announce(*operation.where);
    }
  }
  std::shared_ptr<ScanRecorder> recorder;
  if (view != nullptr && view->is_gathered()) view = recorder = std::make_shared<ScanRecorder>(view);
  Evaluation evaluation(std::move(view), blank_prefix, limits);
  for (const UpdateOperation& operation : update.operations) {
    QR_RETURN_IF_ERROR(evaluation.Run(operation));
  }
  UpdateEffect effect = evaluation.Take();
  if (recorder != nullptr) effect.reads = recorder->Narrow(std::move(effect.reads));
  return effect;
}

}  // namespace quadraft::sparql
