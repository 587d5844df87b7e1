#include "sparql/exec/top_ranks.h"

#include <algorithm>
#include <cstring>
#include <utility>
#include <vector>

#include "sparql/functions/column_program.h"
#include "sparql/functions/literal_summary.h"
#include "sparql/planner/variables.h"

namespace quadraft::sparql {
namespace {

// The operator holds a rank for each wanted row, and selects among them for most batches.
constexpr uint64_t kRankedLimitMax = kBatchRows;
// Ranks pay if the sort expects at least so many rows, and so many for each one that it wants.
constexpr double kRankedRowsMin = 1000;
constexpr size_t kRankedRowsPerWanted = 8;
// The operator judges at least so many strings before it may give up.
constexpr size_t kTrialRows = 4 * kBatchRows;

// Returns the same kind for the cells whose ranks can be compared, or kUnknown if there is no rank.
CellKind RankClassOf(const Cell& cell) {
  if (cell.is_time()) return CellKind::kZonedTime;
  if (cell.is_date()) return CellKind::kZonedDate;
  return cell.is_string() || cell.kind == CellKind::kInteger ? cell.kind : CellKind::kUnknown;
}

// Of two cells of one class, the one with the lower rank comes first. ORDER BY takes a time or a
// date without a zone as UTC.
int64_t AscendingRankOf(const Cell& cell) {
  if (cell.is_date()) return cell.number * 24 * 60 - cell.zone_minutes();
  if (!cell.is_string()) return cell.number;
  uint64_t bytes = 0;
  if (cell.text_size > 0)
    std::memcpy(&bytes, cell.text_data, std::min<size_t>(cell.text_size, sizeof(bytes)));
  return static_cast<int64_t>(__builtin_bswap64(bytes)) ^ INT64_MIN;
}

class TopRanksOperator : public Operator {
 public:
  TopRanksOperator(ExecContext* context, const Plan& sort, std::unique_ptr<BoundExpression> key,
                   OperatorPtr child)
      : Operator(context, child->vars()),
        child_(std::move(child)),
        key_(std::move(key)),
        limit_(sort.limit.value_or(1)),
        descending_(sort.pattern->order[0].descending),
        distinct_(sort.distinct_on != nullptr) {}

 protected:
  // Rows are held back, because later ones may push them out. Without that, a descending sort of
  // times that were stored as they came would read the texts of the last rows of every batch.
  Status Produce(Batch* out) override {
    while (!ended_ && held_.rows < limit_ + kBatchRows) {
      QR_ASSIGN_OR_RETURN(const size_t rows, child_->Next(out));
      ended_ = rows == 0;
      if (ended_) break;
      QR_ASSIGN_OR_RETURN(const bool ranked, Rank(*out));
      if (!ranked && held_.rows == 0) return OkStatus();
      if (ranked) DropLateRows(out);
      if (!ranked) held_ranks_.resize(held_.rows + rows, kNoRank);
      if (out->rows > 0) Hold(*out);
    }
    Release(out);
    return OkStatus();
  }

 private:
  // No row with this rank is dropped, and none counts toward the limit.
  static constexpr int64_t kNoRank = INT64_MIN;

  // Sets ranks_, or returns false.
  StatusOr<bool> Rank(const Batch& batch) {
    if (!Pays()) return false;
    QR_ASSIGN_OR_RETURN(const bool has_texts, HasStoredTexts(batch));
    ColumnProgram* const program = has_texts ? nullptr : key_->ProgramFor(batch.rows);
    if (program == nullptr) return false;
    ranks_.clear();
    QR_RETURN_IF_ERROR(program->Evaluate(batch, [this](size_t, std::span<const Cell> cells) {
      for (const Cell& cell : cells) ranks_.push_back(RankOf(cell));
      return OkStatus();
    }));
    return true;
  }

  // Adds rows whose ranks are in held_ranks_, and drops the held rows that have become late.
  void Hold(const Batch& batch) {
    held_.columns.resize(batch.columns.size());
    for (size_t c = 0; c < batch.columns.size(); ++c)
      held_.columns[c].insert(held_.columns[c].end(), batch.columns[c].begin(),
                              batch.columns[c].end());
    held_.rows += batch.rows;
    KeepWanted(&held_, &held_ranks_);
  }

  void Release(Batch* out) {
    out->Reset(vars().size());
    out->rows = std::min(held_.rows, kBatchRows);
    const auto rows = static_cast<ptrdiff_t>(out->rows);
    for (size_t c = 0; std::vector<TermId>& ids : held_.columns) {
      out->columns[c++].assign(ids.begin(), ids.begin() + rows);
      ids.erase(ids.begin(), ids.begin() + rows);
    }
    held_ranks_.erase(held_ranks_.begin(), held_ranks_.begin() + rows);
    held_.rows -= out->rows;
  }

  void KeepWanted(Batch* batch, std::vector<int64_t>* ranks) {
    kept_.clear();
    for (uint32_t row = 0; row < batch->rows; ++row) {
      if ((*ranks)[row] > last_wanted_) continue;
      (*ranks)[kept_.size()] = (*ranks)[row];
      kept_.push_back(row);
    }
    ranks->resize(kept_.size());
    if (kept_.size() < batch->rows) batch->Keep(kept_);
  }

  // The operator gives up if its first rows have no rank. Strings cost more to rank than other
  // values, so it also gives up if most of them pass, as they do when they all begin alike.
  bool Pays() const {
    if (class_ == CellKind::kUnknown) return judged_rows_ < kBatchRows;
    if (class_ != CellKind::kString && class_ != CellKind::kLangString) return true;
    return judged_rows_ < kTrialRows + kRankedRowsPerWanted * limit_ ||
           2 * kept_rows_ <= judged_rows_;
  }

  // The sort itself compares the stored texts of a variable (top_texts.h), so ranks would read them
  // twice. The middle row is a sample of the batch.
  StatusOr<bool> HasStoredTexts(const Batch& batch) {
    const std::optional<size_t> column = key_->column();
    if (!column) return false;
    const TermId id = batch.columns[*column][batch.rows / 2];
    if (store::TagOf(id) != store::IdTag::kLiteral) return CellOfInline(id).is_name();
    std::vector<uint64_t> summary;
    QR_RETURN_IF_ERROR(context().view().SummarizeAll({&id, 1}, &SummarizeLiteral, &summary));
    return !SummaryHasValue(summary[0]);
  }

  int64_t RankOf(const Cell& cell) {
    if (class_ == CellKind::kUnknown) class_ = RankClassOf(cell);
    if (class_ == CellKind::kUnknown || RankClassOf(cell) != class_) return kNoRank;
    return descending_ ? ~AscendingRankOf(cell) : AscendingRankOf(cell);
  }

  void DropLateRows(Batch* batch) {
    const size_t known = best_.size();
    for (const int64_t rank : ranks_) {
      if (rank < last_wanted_ && rank != kNoRank) best_.push_back(rank);
    }
    if (best_.size() > known) KeepBestRanks();
    judged_rows_ += batch->rows;
    KeepWanted(batch, &ranks_);
    kept_rows_ += batch->rows;
    held_ranks_.insert(held_ranks_.end(), ranks_.begin(), ranks_.end());
  }

  void KeepBestRanks() {
    // Rows with the same rank may be duplicates, so under DISTINCT they count once.
    if (distinct_) {
      std::ranges::sort(best_);
      best_.erase(std::unique(best_.begin(), best_.end()), best_.end());
    }
    if (best_.size() < limit_) return;
    std::ranges::nth_element(best_, best_.begin() + static_cast<ptrdiff_t>(limit_ - 1));
    best_.resize(limit_);
    last_wanted_ = best_.back();
  }

  const OperatorPtr child_;
  const std::unique_ptr<BoundExpression> key_;
  const size_t limit_;
  const bool descending_, distinct_;
  // Only the class that was met first is ranked.
  CellKind class_ = CellKind::kUnknown;
  // These are the lowest ranks so far. Once they fill the limit, the highest is last_wanted_.
  std::vector<int64_t> best_;
  int64_t last_wanted_ = INT64_MAX;
  size_t judged_rows_ = 0, kept_rows_ = 0;
  // At most three batches of rows wait here.
  Batch held_;
  std::vector<int64_t> held_ranks_;
  bool ended_ = false;
  // These belong to one batch.
  std::vector<int64_t> ranks_;
  std::vector<uint32_t> kept_;
};

}  // namespace

bool GainsFromRanks(const Plan& sort, const FastPaths& fast) {
  const uint64_t limit = sort.limit.value_or(0);
  if (limit == 0 || limit > kRankedLimitMax || !fast.column_expressions) return false;
  const double rows_min =
      std::max(kRankedRowsMin, static_cast<double>(kRankedRowsPerWanted * limit));
  if ((sort.children[0]->rows < rows_min && !fast.eager) || sort.pattern->order.empty())
    return false;
  const Expression& key = *sort.pattern->order[0].expression;
  // Different ranks make different rows only if DISTINCT sees all that the key reads.
  return !HasExists(key) &&
         (sort.distinct_on == nullptr || IsSubset(VariablesOf(key), MakeSet(*sort.distinct_on)));
}

OperatorPtr WithoutLateRanks(ExecContext* context, const Plan& sort,
                             std::unique_ptr<BoundExpression> key, OperatorPtr input) {
  return std::make_unique<TopRanksOperator>(context, sort, std::move(key), std::move(input));
}

}  // namespace quadraft::sparql
