#include "sparql/engine.h"

#include <algorithm>
#include <array>
#include <deque>
#include <map>
#include <optional>
#include <utility>

#include "core/rdf/portable_labels.h"
#include "sparql/entailment/entailment.h"
#include "sparql/entailment/inferred_view.h"
#include "sparql/exec/explain.h"
#include "sparql/exec/row_table.h"
#include "sparql/exec/solutions.h"
#include "sparql/exec/term_column.h"
#include "sparql/results/result_writer.h"

namespace quadraft::sparql {

namespace {

// Triples of a constructed graph that are remembered so as not to be written twice. Beyond it a triple may come again, which
// is the same graph; remembering without end would make an export of everything cost the memory of everything.
constexpr size_t kConstructDistinctMax = 1u << 20;

constexpr int kStepsPerPieceMax = 2;
constexpr size_t kBytesPerStep = 32u << 10;  // So many bytes wanted allow one step more.

// Returns the most bytes that a term takes in an answer. Only a long text is searched for escapes.
size_t WrittenBytesOf(const rdf::TermView& term) {
  constexpr size_t kUnsearchedBytesMax = 4096, kBytesPerEscape = 5;
  const size_t bytes = term.value.size() + term.datatype.size() + term.language.size();
  if (bytes <= kUnsearchedBytesMax) return bytes;
  const auto escapes = std::ranges::count_if(term.value, [](unsigned char c) {
    return c < ' ' || c == '"' || c == '\\' || c == '&' || c == '<' || c == '>';
  });
  return bytes + kBytesPerEscape * static_cast<size_t>(escapes);
}

// What all forms share: the query, its solutions, the writer and the bytes not handed out yet.
class RunningBase : public RunningQuery {
 public:
  RunningBase(Query query, ResultFormat format) : query_(std::move(query)), format_(format) {}

  std::string_view content_type() const override { return ContentType(format_); }
  bool done() const override { return done_; }

  StatusOr<std::string> NextPiece(size_t bytes_target) override {
    if (done_) return std::string();
    // Two batches of solutions at most for each call, so that a small answer is done with the first one, and more for
    // who wants a large piece; what they make beyond the target waits in out_.
    const size_t steps_max = std::max<size_t>(kStepsPerPieceMax, bytes_target / kBytesPerStep);
    for (size_t step = 0; step < steps_max && out_.size() < bytes_target && !finished_; ++step) {
      Status status = CheckInterrupted(limits_);  // A batch of long texts makes many pieces.
      if (status.ok()) status = Step(bytes_target);
      if (!status.ok()) {
        done_ = true;
        return status;
      }
    }
    std::string piece = std::move(out_);
    out_.clear();
    done_ = finished_;
    return piece;
  }

  Status Open(std::shared_ptr<const store::ReadView> view, const QueryLimits& limits) {
    QR_ASSIGN_OR_RETURN(writer_, ResultWriter::New(format_, query_.form, &out_));
    view_ = std::move(view);
    limits_ = limits;
    return Start();
  }

  void Rest() override {
    for (TermColumn& column : terms_) column.Drop();
    if (solutions_ != nullptr) solutions_->Rest();
  }
  double cost() const override { return solutions_ == nullptr ? 0 : solutions_->cost(); }
  std::string PlanText(const std::function<std::string(std::string_view)>& edit) override {
    return solutions_ == nullptr ? std::string() : solutions_->PlanText(edit);
  }

 protected:
  virtual Status Start() = 0;
  // Does some of the work; sets finished_ when all of the answer is in out_.
  virtual Status Step(size_t bytes_target) = 0;

  StatusOr<std::unique_ptr<Solutions>> OpenSolutions(std::vector<Var> columns) {
    return Solutions::Open(*query_.pattern, query_.variables, query_.dataset, view_, limits_, std::move(columns));
  }

  // Before a row or triple with so much text is written: it is held once as terms and once as a part of the answer.
  Status HoldText(size_t bytes) {
    if (bytes <= kTextBytesUncounted && text_charge_ == nullptr) return OkStatus();
    if (text_charge_ == nullptr) text_charge_ = std::make_unique<MemoryCharge>(&solutions_->context());
    return text_charge_->Set(2 * bytes);
  }

  Status WriteQuad(const rdf::QuadView& quad) {
    QR_RETURN_IF_ERROR(HoldText(WrittenBytesOf(quad.object)));
    return writer_->TripleOfViews(quad);
  }

  // Lets terms_ read these columns, which must not change until the next call.
  void ReadTermsOf(std::span<const std::vector<TermId>> columns) {
    while (terms_.size() < columns.size()) terms_.emplace_back(&solutions_->context(), columns.size());
    for (size_t c = 0; c < columns.size(); ++c) terms_[c].Reset(columns[c]);
  }

  // Fetches the next solutions once those of batch_ are written, and ends the answer after the last.
  Status FillBatch() {
    if (next_row_ < batch_.rows) return OkStatus();
    QR_ASSIGN_OR_RETURN(const size_t rows, solutions_->Next(&batch_));
    if (limits_.progress != nullptr) limits_.progress->rows.fetch_add(rows, std::memory_order_relaxed);
    next_row_ = 0;
    ReadTermsOf(batch_.columns);
    if (rows == 0) {
      writer_->End();
      finished_ = true;
    }
    return OkStatus();
  }

  const Query query_;
  const ResultFormat format_;
  std::shared_ptr<const store::ReadView> view_;
  QueryLimits limits_;
  std::string out_;
  std::unique_ptr<ResultWriter> writer_;
  bool finished_ = false;
  std::unique_ptr<Solutions> solutions_;
  Batch batch_;
  size_t next_row_ = 0;
  std::deque<TermColumn> terms_;

 private:
  static constexpr size_t kTextBytesUncounted = 64u << 10;  // No more than a piece.

  std::unique_ptr<MemoryCharge> text_charge_;  // Null as long as all texts are short. Goes before solutions_.
  bool done_ = false;
};

class RunningSelect : public RunningBase {
 public:
  using RunningBase::RunningBase;

 protected:
  Status Start() override {
    QR_ASSIGN_OR_RETURN(solutions_, OpenSolutions(query_.projection));
    std::vector<std::string> names;
    for (const Var var : query_.projection) names.push_back(query_.variables[var.index]);
    writer_->Begin(names);
    views_.resize(names.size());
    row_.resize(names.size());
    return OkStatus();
  }

  Status Step(size_t bytes_target) override {
    QR_RETURN_IF_ERROR(FillBatch());
    for (; next_row_ < batch_.rows && out_.size() < bytes_target; ++next_row_) {
      QR_RETURN_IF_ERROR(FindTerms());
      writer_->RowOfViews(row_);
      QR_RETURN_IF_ERROR(writer_->status());
    }
    return OkStatus();
  }

 private:
  Status FindTerms() {
    size_t text_bytes = 0;
    for (size_t c = 0; c < row_.size(); ++c) {
      const TermId id = batch_.columns[c][next_row_];
      row_[c] = id == kNoTerm ? nullptr : &views_[c];
      if (id == kNoTerm) continue;
      QR_RETURN_IF_ERROR(terms_[c].ReadPortable(next_row_, &views_[c]));
      text_bytes += WrittenBytesOf(views_[c]);
      // Each further column may hold the same long term again.
      if (text_bytes > kTermBatchBytesMax) QR_RETURN_IF_ERROR(HoldText(text_bytes));
    }
    return HoldText(text_bytes);
  }

  std::vector<rdf::TermView> views_;
  std::vector<const rdf::TermView*> row_;
};

class RunningAsk : public RunningBase {
 public:
  using RunningBase::RunningBase;

 protected:
  Status Start() override {
    QR_ASSIGN_OR_RETURN(solutions_, Solutions::OpenForAny(*query_.pattern, query_.variables, query_.dataset, view_, limits_));
    return OkStatus();
  }

  Status Step(size_t bytes_target) override {
    Batch batch;
    QR_ASSIGN_OR_RETURN(const size_t rows, solutions_->Next(&batch));
    writer_->Ask(rows > 0);
    finished_ = true;
    return OkStatus();
  }
};

// CONSTRUCT (section 16.2): the template once for each solution; triples with an unbound or misplaced part are left out.
class RunningConstruct : public RunningBase {
 public:
  using RunningBase::RunningBase;

 protected:
  Status Start() override {
    std::vector<Var> columns;
    for (const QuadTemplate& quad : query_.construct) {
      slots_.push_back({SlotOf(quad, quad.subject, &columns), SlotOf(quad, quad.predicate, &columns),
                        SlotOf(quad, quad.object, &columns), SlotOf(quad, quad.graph, &columns)});
    }
    QR_ASSIGN_OR_RETURN(solutions_, OpenSolutions(columns));
    seen_.emplace(&solutions_->context(), kParts);
    writer_->Begin({});
    return OkStatus();
  }

  Status Step(size_t bytes_target) override {
    QR_RETURN_IF_ERROR(FillBatch());
    for (; next_row_ < batch_.rows && out_.size() < bytes_target; ++next_row_) {
      for (; next_triple_ < slots_.size(); ++next_triple_) {
        if (out_.size() >= bytes_target) return OkStatus();
        QR_RETURN_IF_ERROR(solutions_->context().CountWork(kParts));
        QR_RETURN_IF_ERROR(WriteTriple(slots_[next_triple_]));
      }
      next_triple_ = 0;
      if (!fresh_.empty()) fresh_.clear();
    }
    return OkStatus();
  }

 private:
  static constexpr size_t kParts = 4;  // Subject, predicate, object, graph.
  struct Slot {
    const rdf::Term* term = nullptr;  // In the query.
    size_t column = 0;
    std::vector<Slot> parts;  // When there are three: a triple term of them.
    TermId id;                // That of `term` once it was needed, if it is the same in each solution.
  };
  struct FreshBlank {
    rdf::Term term;
    TermId id;
  };

  Slot SlotOf(const QuadTemplate& quad, const VarOrTerm& part, std::vector<Var>* columns) {
    Slot slot;
    slot.term = std::get_if<rdf::Term>(&part);
    if (slot.term != nullptr) return slot;
    const Var var = std::get<Var>(part);
    if (const TripleTermPattern* triple = quad.FindTerm(var)) {
      for (const VarOrTerm* inner : {&triple->subject, &triple->predicate, &triple->object}) {
        slot.parts.push_back(SlotOf(quad, *inner, columns));
      }
      return slot;
    }
    const auto [found, is_new] = column_of_.try_emplace(var, columns->size());
    slot.column = found->second;
    if (is_new) columns->push_back(var);
    return slot;
  }

  StatusOr<TermId> Fill(Slot& slot) {
    if (!slot.parts.empty()) return FillTriple(slot);
    if (slot.term == nullptr) return batch_.columns[slot.column][next_row_];
    if (slot.term->is_blank()) {
      QR_ASSIGN_OR_RETURN(const FreshBlank* fresh, Fresh(slot.term->value));
      return fresh->id;
    }
    if (!slot.term->is_triple()) {
      if (slot.id != kNoTerm) return slot.id;
      QR_ASSIGN_OR_RETURN(slot.id, solutions_->context().IdOf(*slot.term));
      return slot.id;
    }
    rdf::Term term = *slot.term;
    Status status;
    rdf::RenameBlanks(&term, [&](std::string_view label) {
      const auto fresh = Fresh(label);
      if (fresh.ok()) return (*fresh)->term.value;
      status = fresh.status();
      return std::string(label);
    });
    QR_RETURN_IF_ERROR(status);
    return solutions_->context().IdOf(term);
  }

  // A blank node of the template is a new one in each solution. Good until the next call.
  StatusOr<const FreshBlank*> Fresh(std::string_view label) {
    if (const auto known = fresh_.find(label); known != fresh_.end()) return &known->second;
    const rdf::Term term = rdf::Term::Blank(solutions_->context().NewBlankLabel());
    QR_ASSIGN_OR_RETURN(const TermId id, solutions_->context().IdOf(term));
    return &fresh_.emplace(label, FreshBlank{term, id}).first->second;
  }

  StatusOr<TermId> FillTriple(Slot& slot) {
    std::array<rdf::Term, 3> parts;
    for (size_t i = 0; i < parts.size(); ++i) {
      QR_ASSIGN_OR_RETURN(const TermId id, Fill(slot.parts[i]));
      if (id == kNoTerm) return id;
      QR_ASSIGN_OR_RETURN(parts[i], solutions_->Lookup(id));
    }
    if (!rdf::Term::MayBeTriple(parts[0], parts[1], parts[2])) return kNoTerm;
    return solutions_->context().IdOf(rdf::Term::Triple(parts[0], parts[1], parts[2]));
  }

  Status WriteTriple(std::array<Slot, kParts>& slots) {
    std::array<TermId, kParts> ids;
    for (size_t i = 0; i < kParts; ++i) {
      QR_ASSIGN_OR_RETURN(ids[i], Fill(slots[i]));
      if (ids[i] == kNoTerm) return OkStatus();
    }
    if (seen_->size() < kConstructDistinctMax) {
      QR_ASSIGN_OR_RETURN(const KeySet::Place place, seen_->Insert(ids.data()));
      if (!place.added) return OkStatus();
    } else if (seen_->Find(ids.data())) {
      return OkStatus();
    }
    rdf::QuadView quad;
    QR_RETURN_IF_ERROR(FindTerm(slots[0], ids[0], &made_[0], &quad.subject));
    QR_RETURN_IF_ERROR(FindTerm(slots[1], ids[1], &made_[1], &quad.predicate));
    if ((!quad.subject.is_iri() && !quad.subject.is_blank()) || !quad.predicate.is_iri()) return OkStatus();
    QR_RETURN_IF_ERROR(FindTerm(slots[2], ids[2], &made_[2], &quad.object));
    QR_RETURN_IF_ERROR(FindTerm(slots[3], ids[3], &made_[3], &quad.graph));
    if (quad.graph.is_literal() || quad.graph.is_triple()) return OkStatus();
    return WriteQuad(quad);
  }

  // Sets *term to the term of `id`, which Fill returned. A term made for this solution lies in *made.
  Status FindTerm(const Slot& slot, TermId id, rdf::Term* made, rdf::TermView* term) {
    if (slot.term == nullptr && slot.parts.empty()) return terms_[slot.column].ReadPortable(next_row_, term);
    if (slot.id == kNoTerm) {
      QR_ASSIGN_OR_RETURN(*made, solutions_->Lookup(id));
      rdf::MakeLabelsPortable(made);
    }
    *term = rdf::TermView::Of(slot.id == kNoTerm ? *made : *slot.term);
    return OkStatus();
  }

  std::vector<std::array<Slot, kParts>> slots_;
  std::optional<KeySet> seen_;
  std::map<Var, size_t> column_of_;
  size_t next_triple_ = 0;
  std::map<std::string, FreshBlank, std::less<>> fresh_;  // By their labels in the template.
  std::array<rdf::Term, kParts> made_;
};

// DESCRIBE (section 16.4 leaves the answer open): the concise bounded description of each resource in the query's default graph:
// its triples as a subject, and those of the blank nodes that they lead to.
class RunningDescribe : public RunningBase {
 public:
  using RunningBase::RunningBase;

 protected:
  Status Start() override {
    std::vector<Var> columns;
    for (const VarOrTerm& resource : query_.describe) {
      if (const Var* var = std::get_if<Var>(&resource)) columns.push_back(*var);
    }
    QR_RETURN_IF_ERROR(FindGraphs());
    if (query_.pattern == nullptr) {
      unit_.kind = PatternKind::kBasic;
      QR_ASSIGN_OR_RETURN(solutions_, Solutions::Open(unit_, query_.variables, query_.dataset, view_, limits_, {}));
    } else {
      QR_ASSIGN_OR_RETURN(solutions_, OpenSolutions(columns));
    }
    known_.emplace(&solutions_->context(), 1);
    written_.emplace(&solutions_->context(), 3);
    for (const VarOrTerm& resource : query_.describe) {
      if (const rdf::Term* term = std::get_if<rdf::Term>(&resource)) {
        QR_ASSIGN_OR_RETURN(const TermId id, solutions_->context().IdOf(*term));
        QR_RETURN_IF_ERROR(known_->Insert(&id).status());
      }
    }
    writer_->Begin({});
    return OkStatus();
  }

  Status Step(size_t bytes_target) override {
    if (scan_ != nullptr) return WriteBatch(bytes_target);
    if (next_known_ < known_->size() || next_graph_ > 0) return OpenNext();
    Batch batch;
    size_t rows = 0;
    if (!solutions_done_) {
      QR_ASSIGN_OR_RETURN(rows, solutions_->Next(&batch));
    }
    if (rows == 0) {
      solutions_done_ = true;
      writer_->End();
      finished_ = true;
      return OkStatus();
    }
    for (const auto& column : batch.columns) {
      for (size_t row = 0; row < rows; ++row) {
        if (column[row] != kNoTerm) QR_RETURN_IF_ERROR(known_->Insert(&column[row]).status());
      }
    }
    return OkStatus();
  }

 private:
  // Those of FROM that hold anything, or the store's default graph, or kNoTerm for all.
  Status FindGraphs() {
    if (!query_.dataset.set) graphs_ = {query_.dataset.MergesAll() ? kNoTerm : store::kDefaultGraphId};
    for (const rdf::Term& graph : query_.dataset.default_graphs) {
      QR_ASSIGN_OR_RETURN(const std::optional<TermId> id, view_->Find(graph));
      if (id) graphs_.push_back(*id);
    }
    return OkStatus();
  }

  // The subject's triples in the next graph, or the next subject.
  Status OpenNext() {
    QR_RETURN_IF_ERROR(solutions_->context().CheckInterrupted());
    if (next_graph_ == 0) subject_ = *known_->key(next_known_++);
    if (next_graph_ == graphs_.size() || store::TagOf(subject_) == store::IdTag::kLocal) {
      next_graph_ = 0;
      return OkStatus();
    }
    const TermId graph = graphs_[next_graph_++];
    scan_ = graph == kNoTerm ? view_->Scan({store::Permutation::kSpog, {subject_}}) : view_->Scan({store::Permutation::kGspo, {graph, subject_}});
    return OkStatus();
  }

  Status WriteBatch(size_t bytes_target) {
    if (next_row_ == row_count_) {
      next_row_ = 0;
      QR_ASSIGN_OR_RETURN(row_count_, scan_->Next(&rows_));
      if (row_count_ == 0) {
        scan_ = nullptr;
        return OkStatus();
      }
      ReadTermsOf(std::span(rows_.columns).first(2));
    }
    QR_ASSIGN_OR_RETURN(rdf::Term subject, solutions_->Lookup(subject_));
    rdf::MakeLabelsPortable(&subject);
    rdf::QuadView quad{.subject = rdf::TermView::Of(subject)};
    while (next_row_ < row_count_ && out_.size() < bytes_target) {
      const size_t row = next_row_++;
      const TermId object = rows_.columns[1][row];
      if (graphs_.size() > 1 || graphs_[0] == kNoTerm) {  // A triple that several graphs have is one triple.
        const TermId triple[] = {subject_, rows_.columns[0][row], object};
        QR_ASSIGN_OR_RETURN(const KeySet::Place place, written_->Insert(triple));
        if (!place.added) continue;
      }
      QR_RETURN_IF_ERROR(terms_[0].Read(row, &quad.predicate));
      QR_RETURN_IF_ERROR(terms_[1].ReadPortable(row, &quad.object));
      QR_RETURN_IF_ERROR(WriteQuad(quad));
      if (store::TagOf(object) == store::IdTag::kBlank) QR_RETURN_IF_ERROR(known_->Insert(&object).status());
    }
    return OkStatus();
  }

  Pattern unit_;
  bool solutions_done_ = false;
  std::optional<KeySet> known_;  // Everything to describe, in the order it was found; the first next_known_ are done.
  size_t next_known_ = 0;
  std::vector<TermId> graphs_;
  size_t next_graph_ = 0;  // Of subject_; 0: the next subject comes first.
  std::optional<KeySet> written_;
  TermId subject_;
  std::unique_ptr<store::QuadScan> scan_;
  store::ColumnBatch rows_;
  size_t row_count_ = 0;
};

// Pulls every solution and keeps none. For an estimate it pulls nothing.
class RunningExplain : public RunningQuery {
 public:
  // `inferred` may be null.
  RunningExplain(Query query, ExplainForm form, std::shared_ptr<const InferredView> inferred)
      : query_(std::move(query)), form_(form), inferred_(std::move(inferred)) {}

  std::string_view content_type() const override { return ContentTypeOfPlan(form_); }
  bool done() const override { return done_; }
  double cost() const override { return estimate_only_ ? 0 : solutions_->cost(); }
  std::string PlanText(const std::function<std::string(std::string_view)>& edit) override { return solutions_->PlanText(edit); }
  void Describe(ReportedOperator* parent) override { solutions_->Describe(parent); }

  Status Open(const std::shared_ptr<const store::ReadView>& view, const QueryLimits& limits) {
    if (query_.pattern == nullptr) return InvalidArgument("DESCRIBE without WHERE has no plan to explain");
    estimate_only_ = limits.estimate_only;
    QR_ASSIGN_OR_RETURN(solutions_, query_.form == QueryForm::kAsk
                                        ? Solutions::OpenForAny(*query_.pattern, query_.variables, query_.dataset, view, limits)
                                        : Solutions::Open(*query_.pattern, query_.variables, query_.dataset, view, limits, VariablesOfAnswer(query_)));
    if (inferred_ != nullptr) solutions_->add_to_report = [this](ReportedOperator* root) { inferred_->DescribeAxioms(root); };
    return OkStatus();
  }

  StatusOr<std::string> NextPiece(size_t) override {
    if (done_) return std::string();
    done_ = estimate_only_;
    if (done_) return solutions_->Report(form_);
    Batch batch;
    for (int step = 0; step < kStepsPerPieceMax; ++step) {
      const StatusOr<size_t> rows = solutions_->Next(&batch);
      done_ = !rows.ok() || *rows == 0 || query_.form == QueryForm::kAsk;
      if (!rows.ok()) return rows.status();
      if (done_) return solutions_->Report(form_);
    }
    return std::string();
  }

 private:
  const Query query_;
  const ExplainForm form_;
  const std::shared_ptr<const InferredView> inferred_;
  std::unique_ptr<Solutions> solutions_;
  bool estimate_only_ = false;
  bool done_ = false;
};

// Returns the view in which the query's patterns match, and brings the query into its terms. Under
// inference on demand it sets *inferred, even if the query has been rewritten for `view` itself.
StatusOr<std::shared_ptr<const store::ReadView>> UnderRegime(std::shared_ptr<const store::ReadView> view, Query* query, const QueryLimits& limits,
                                                             std::shared_ptr<const InferredView>* inferred) {
  if (!IsOnDemand(query->entailment)) return Entail(std::move(view), query, limits);
  Dataset dataset = query->dataset;
  QR_ASSIGN_OR_RETURN(*inferred, InferredView::Open(view, {query->entailment, query->pattern.get()}, &dataset, limits));
  QR_ASSIGN_OR_RETURN(const bool unfolded, (*inferred)->UnfoldInto(query));
  if (unfolded) return view;
  query->dataset = std::move(dataset);
  return std::shared_ptr<const store::ReadView>(*inferred);
}

template <typename Running>
StatusOr<std::unique_ptr<RunningQuery>> StartAs(Query query, std::shared_ptr<const store::ReadView> view,
                                                ResultFormat format, const QueryLimits& limits) {
  auto running = std::make_unique<Running>(std::move(query), format);
  QR_RETURN_IF_ERROR(running->Open(std::move(view), limits));
  return std::unique_ptr<RunningQuery>(std::move(running));
}

}  // namespace

StatusOr<std::unique_ptr<RunningQuery>> StartExplain(Query query, std::shared_ptr<const store::ReadView> view, ExplainForm form,
                                                     const QueryLimits& limits) {
  QueryLimits measured = limits;
  measured.measure = true;
  // A caller may have opened the inferred view itself.
  auto inferred = std::dynamic_pointer_cast<const InferredView>(view);
  // An estimate must stay cheap, so it does not compute the closure.
  if (query.entailment != Entailment::kSimple && !limits.estimate_only) {
    QR_ASSIGN_OR_RETURN(view, UnderRegime(std::move(view), &query, measured, &inferred));
  }
  auto running = std::make_unique<RunningExplain>(std::move(query), form, std::move(inferred));
  QR_RETURN_IF_ERROR(running->Open(view, measured));
  return std::unique_ptr<RunningQuery>(std::move(running));
}

StatusOr<std::unique_ptr<RunningQuery>> StartQuery(Query query, std::shared_ptr<const store::ReadView> view,
                                                   ResultFormat format, const QueryLimits& limits) {
  if (query.entailment != Entailment::kSimple) {
    std::shared_ptr<const InferredView> inferred;
    QR_ASSIGN_OR_RETURN(view, UnderRegime(std::move(view), &query, limits, &inferred));
  }
  switch (query.form) {
    case QueryForm::kSelect: return StartAs<RunningSelect>(std::move(query), std::move(view), format, limits);
    case QueryForm::kAsk: return StartAs<RunningAsk>(std::move(query), std::move(view), format, limits);
    case QueryForm::kConstruct: return StartAs<RunningConstruct>(std::move(query), std::move(view), format, limits);
    case QueryForm::kDescribe: return StartAs<RunningDescribe>(std::move(query), std::move(view), format, limits);
  }
  return Internal("unknown query form");
}

}  // namespace quadraft::sparql
