#include "sparql/exec/bind_join.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include "sparql/exec/builder.h"
#include "sparql/exec/shared_work.h"

namespace quadraft::sparql {

Status KeptRowsOperator::SkipTo(TermId value) {
  if (!ascending_) return OkStatus();
  const auto& column = rows_->column(0);
  next_ = static_cast<size_t>(std::lower_bound(column.begin() + static_cast<ptrdiff_t>(next_), column.end(), value) - column.begin());
  return OkStatus();
}

Status KeptRowsOperator::Produce(Batch* out) {
  const size_t rows = std::min(kBatchRows, rows_->rows() - next_);
  for (size_t c = 0; c < out->columns.size(); ++c) {
    const auto first = rows_->column(c).begin() + static_cast<ptrdiff_t>(next_);
    out->columns[c].assign(first, first + static_cast<ptrdiff_t>(rows));
  }
  out->rows = rows;
  next_ += rows;
  return OkStatus();
}

BindJoinOperator::BindJoinOperator(QueryRun* run, const Plan& plan, OperatorPtr left, PlanMeasures* measures)
    : Operator(&run->context(), plan.vars), run_(run), plan_(plan), right_(plan.children[1]), measures_(measures), left_(std::move(left)) {
  if (!plan_.optional) std::swap(plan_.children[0], plan_.children[1]);  // As the hash join has them: what probes, what is built.
  for (const Var var : plan.bindings->vars) keys_.push_back(static_cast<size_t>(ColumnOf(left_->vars(), var)));
}

void BindJoinOperator::SkipShortRounds() {
  // The left rows of the first round take at most this part of the memory.
  constexpr size_t kMemoryShare = 256;
  const size_t row_bytes = (1 + left_->vars().size()) * sizeof(TermId);
  round_rows_ = std::clamp(context().limits().memory_bytes_max / kMemoryShare / row_bytes, kBindRowsFirst, kBindRowsMax);
}

Status BindJoinOperator::CollectLeft() {
  left_rows_.emplace(&context(), left_->vars().size());
  Batch batch;
  while (!left_done_ && left_rows_->rows() < round_rows_) {
    QR_ASSIGN_OR_RETURN(const size_t rows, left_->Next(&batch));
    left_done_ = rows == 0;
    if (rows > 0) QR_RETURN_IF_ERROR(left_rows_->Append(batch));
  }
  round_rows_ = std::min(round_rows_ * kBindRowsGrowth, kBindRowsMax);
  return OkStatus();
}

Status BindJoinOperator::CollectBindings() {
  const size_t rows = left_rows_->rows();
  MemoryCharge charge(&context());
  QR_RETURN_IF_ERROR(charge.Set(rows * sizeof(uint32_t)));
  std::vector<uint32_t> order(rows);
  std::iota(order.begin(), order.end(), 0u);
  const auto compare = [this](uint32_t a, uint32_t b) {
    for (const size_t key : keys_) {
      const TermId left = left_rows_->at(key, a), right = left_rows_->at(key, b);
      if (left != right) return left < right ? -1 : 1;
    }
    return 0;
  };
  const auto below = [&](uint32_t a, uint32_t b) { return compare(a, b) < 0; };
  if (keys_.size() == 1 && rows > kBatchRows) {
    QR_RETURN_IF_ERROR(OrderByIdsTogether(&context(), left_rows_->column(keys_[0]), &order));
  } else if (!std::is_sorted(order.begin(), order.end(), below)) {
    std::sort(order.begin(), order.end(), below);
  }
  order.erase(std::unique(order.begin(), order.end(), [&](uint32_t a, uint32_t b) { return compare(a, b) == 0; }), order.end());

  bindings_.emplace(&context(), keys_.size());
  Batch batch;
  for (size_t first = 0; first < order.size(); first += kBatchRows) {
    QR_RETURN_IF_ERROR(context().CheckInterrupted());
    batch.Reset(keys_.size());
    batch.rows = std::min(kBatchRows, order.size() - first);
    for (size_t i = 0; i < keys_.size(); ++i) {
      for (size_t row = 0; row < batch.rows; ++row) batch.columns[i].push_back(left_rows_->at(keys_[i], order[first + row]));
    }
    QR_RETURN_IF_ERROR(bindings_->Append(batch));
  }
  return OkStatus();
}

StatusOr<bool> BindJoinOperator::OpenRound() {
  QR_RETURN_IF_ERROR(CollectLeft());
  if (left_rows_->rows() == 0) return false;
  QR_RETURN_IF_ERROR(CollectBindings());
  run_->SetBindings(*plan_.bindings, &*bindings_);
  OperatorPtr probe = std::make_unique<KeptRowsOperator>(&context(), left_->vars(), &*left_rows_, /*ascending=*/false);
  QR_ASSIGN_OR_RETURN(OperatorPtr build, run_->BuildMeasured(*right_, measures_));
  if (!plan_.optional) std::swap(probe, build);
  QR_ASSIGN_OR_RETURN(join_, run_->MakeHashJoin(plan_, std::move(probe), std::move(build)));
  return true;
}

Status BindJoinOperator::Produce(Batch* out) {
  while (true) {
    if (join_ == nullptr) {
      QR_ASSIGN_OR_RETURN(const bool more, OpenRound());
      if (!more) {
        out->Reset(vars().size());
        return OkStatus();
      }
    }
    QR_ASSIGN_OR_RETURN(const size_t rows, join_->Next(out));
    if (rows > 0) return OkStatus();
    compared_ += join_->compared();
    join_.reset();
  }
}

}  // namespace quadraft::sparql
