#include "sparql/exec/search.h"

#include <map>
#include <utility>

#include "sparql/functions/value.h"
#include "sparql/search/searcher.h"

namespace quadraft::sparql {
namespace {

// A row names the default graph as Jena does.
constexpr std::string_view kFoundDefaultGraph = "urn:x-arq:DefaultGraph";

class SearchOperator final : public Operator {
 public:
  SearchOperator(ExecContext* context, const Plan& plan, OperatorPtr child)
      : Operator(context, plan.vars),
        planned_(plan.search),
        child_(std::move(child)),
        searcher_(context, *planned_),
        row_(vars().size()) {
    for (const Var variable : vars()) sources_.push_back(ColumnOf(child_->vars(), variable));
    for (size_t output = 0; output < kSearchOutputs; ++output) {
      const QuadSlot& slot = planned_->outputs[output];
      if (slot.var || slot.id != kNoTerm)
        bindings_.push_back({output, slot.var ? ColumnOf(vars(), *slot.var) : -1, slot.id});
    }
    if (planned_->graph_column)
      bindings_.push_back({kFoundGraph, ColumnOf(vars(), *planned_->graph_column)});
  }

 private:
  // An output is compared with `id`, unless it has a column.
  struct Binding {
    size_t output;
    int column;
    TermId id;
  };

  Status Produce(Batch* out) override {
    while (out->rows < kBatchRows) {
      if (next_match_ < matches_.size()) {
        QR_RETURN_IF_ERROR(AddNextRow(out));
      } else if (next_probe_ < probes_.size()) {
        QR_RETURN_IF_ERROR(RunProbes());
      } else if (out->rows > 0 || ended_) {
        break;
      } else {
        QR_RETURN_IF_ERROR(ReadProbes());
      }
    }
    return OkStatus();
  }

  // Rows with the same arguments share one probe.
  Status ReadProbes() {
    QR_ASSIGN_OR_RETURN(const size_t rows, child_->Next(&input_));
    ended_ = rows == 0;
    probes_.clear();
    rows_of_probe_.clear();
    next_probe_ = 0;
    std::map<Searcher::Probe, size_t> numbers;
    for (uint32_t row = 0; row < rows; ++row) {
      Searcher::Probe probe;
      for (const QuadSlot& argument : planned_->arguments) {
        const int column = argument.var ? ColumnOf(child_->vars(), *argument.var) : -1;
        probe.push_back(column < 0 ? argument.id
                                   : input_.columns[static_cast<size_t>(column)][row]);
      }
      if (const auto unbound = std::ranges::find(probe, kNoTerm); unbound != probe.end()) {
        if (planned_->pattern->kind == SearchKind::kSpatial) continue;
        return InvalidArgument("argument ", unbound - probe.begin() + 1, " of ",
                               NameOfSearch(*planned_->pattern),
                               " is unbound in a solution of the patterns before it; give it a "
                               "value in each solution, or \"\" for an option that does not apply");
      }
      const auto [known, added] = numbers.try_emplace(probe, probes_.size());
      if (added) probes_.push_back(std::move(probe));
      rows_of_probe_.resize(probes_.size());
      rows_of_probe_[known->second].push_back(row);
    }
    return OkStatus();
  }

  Status RunProbes() {
    QR_RETURN_IF_ERROR(context().CheckInterrupted());
    first_probe_ = next_probe_;
    next_match_ = next_row_ = 0;
    if (!IsCounting()) {
      QR_ASSIGN_OR_RETURN(const size_t done,
                          searcher_.Run(std::span(probes_).subspan(next_probe_), &matches_));
      next_probe_ += done;
      return OkStatus();
    }
    QR_ASSIGN_OR_RETURN(const std::string counts, searcher_.CountsOf(probes_[next_probe_++]));
    QR_ASSIGN_OR_RETURN(score_id_, context().IdOf(rdf::Term::Literal(counts)));
    matches_.assign(1, {});
    return OkStatus();
  }

  bool IsCounting() const { return planned_->pattern->part && planned_->pattern->part->counts; }

  StatusOr<TermId> IdOfScore(double score) {
    if (IsCounting() || (score_id_ != kNoTerm && score == score_)) return score_id_;
    const SearchPattern& pattern = *planned_->pattern;
    const bool is_float = pattern.kind == SearchKind::kText && !pattern.part;
    score_ = score;
    QR_ASSIGN_OR_RETURN(score_id_, context().IdOf(TermFromValue(is_float ? Value::Float(score)
                                                                         : Value::Double(score))));
    return score_id_;
  }

  StatusOr<TermId> IdOfOutput(const SearchMatch& match, size_t output) {
    if (output == kFoundScore) return IdOfScore(match.score);
    constexpr std::array<size_t, kSearchOutputs> kPositions = {kQuadSubject, 0, kQuadLiteral,
                                                               kQuadGraph, kQuadPredicate};
    const TermId id = match.quad[kPositions[output]];
    if (id != store::kDefaultGraphId || planned_->pattern->part) return id;
    return context().IdOf(rdf::Term::Iri(kFoundDefaultGraph));
  }

  // Joins the current match with the next row of its probe.
  Status AddNextRow(Batch* out) {
    const SearchMatch& match = matches_[next_match_];
    const std::vector<uint32_t>& rows = rows_of_probe_[first_probe_ + match.probe];
    const uint32_t row = rows[next_row_];
    if (++next_row_ == rows.size()) {
      next_row_ = 0;
      ++next_match_;
    }
    for (size_t i = 0; i < row_.size(); ++i)
      row_[i] = sources_[i] < 0 ? kNoTerm : input_.columns[static_cast<size_t>(sources_[i])][row];
    for (const Binding& binding : bindings_) {
      QR_ASSIGN_OR_RETURN(const TermId id, IdOfOutput(match, binding.output));
      const TermId known =
          binding.column < 0 ? binding.id : row_[static_cast<size_t>(binding.column)];
      if (known != kNoTerm && known != id) return context().CountWork(sizeof(match));
      if (binding.column >= 0) row_[static_cast<size_t>(binding.column)] = id;
    }
    for (size_t i = 0; i < row_.size(); ++i) out->columns[i].push_back(row_[i]);
    ++out->rows;
    return OkStatus();
  }

  const std::shared_ptr<const PlannedSearch> planned_;
  const OperatorPtr child_;
  Searcher searcher_;
  // This has the child's column for each column of the result, or -1.
  std::vector<int> sources_;
  std::vector<Binding> bindings_;

  Batch input_;
  bool ended_ = false;
  std::vector<Searcher::Probe> probes_;
  std::vector<std::vector<uint32_t>> rows_of_probe_;
  // The matches belong to the probes from `first_probe_` up to `next_probe_`.
  size_t first_probe_ = 0, next_probe_ = 0;
  std::vector<SearchMatch> matches_;
  size_t next_match_ = 0, next_row_ = 0;
  std::vector<TermId> row_;
  double score_ = 0;
  TermId score_id_;
};

}  // namespace

OperatorPtr NewSearchOperator(ExecContext* context, const Plan& plan, OperatorPtr child) {
  if (plan.search->pattern->kind == SearchKind::kRank)
    return NewRankOperator(context, plan, std::move(child));
  return std::make_unique<SearchOperator>(context, plan, std::move(child));
}

}  // namespace quadraft::sparql
