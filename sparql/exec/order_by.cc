#include "sparql/exec/order_by.h"

#include <utility>

namespace quadraft::sparql {
namespace {

constexpr size_t kTextBytesMax = 1u << 20;  // Of the values that the sorter gets at a time.

RowOrder OrderOf(const std::vector<SortKey>& keys) {
  RowOrder order;
  for (const SortKey& key : keys) order.descending.push_back(key.descending);
  return order;
}

}  // namespace

OrderByOperator::OrderByOperator(ExecContext* context, OperatorPtr child,
                                 EvaluationEnvironment* env, std::vector<SortKey> keys,
                                 std::optional<uint64_t> limit)
    : Operator(context, child->vars()),
      child_(std::move(child)),
      env_(env),
      keys_(std::move(keys)),
      sorter_(context, vars().size(), OrderOf(keys_), limit) {
  const std::optional<size_t> column = keys_.empty() ? std::nullopt : keys_[0].expression->column();
  if (column) texts_.emplace(context, *column, keys_[0].descending, limit.value_or(TopTexts::kNoLimit));
}

void OrderByOperator::LimitDistinctRows(const std::vector<Var>& distinct) {
  std::vector<size_t> columns;
  for (const Var var : distinct) {
    if (const int column = ColumnOf(vars(), var); column >= 0) columns.push_back(static_cast<size_t>(column));
  }
  if (texts_) texts_->LimitDistinctRows(columns);
  sorter_.LimitDistinctRows(std::move(columns));
}

// In parts when the values are long texts, so that the sorter can go on on disk in between.
Status OrderByOperator::Consume() {
  Batch batch, part;
  while (true) {
    QR_ASSIGN_OR_RETURN(const size_t rows, child_->Next(&batch));
    if (rows == 0) break;
    if (texts_) texts_->Reset(batch);
    for (size_t row = 0; row < rows;) {
      QR_RETURN_IF_ERROR(sorter_.MakeRoom(rows - row));
      QR_ASSIGN_OR_RETURN(row, TakeRows(batch, row));
      QR_RETURN_IF_ERROR(env_->status());
      if (kept_.size() == rows) {  // All of them, in one part.
        QR_RETURN_IF_ERROR(sorter_.Append(batch));
        break;
      }
      part.Reset(batch.columns.size());
      for (size_t c = 0; c < part.columns.size(); ++c) {
        for (const uint32_t kept : kept_) part.columns[c].push_back(batch.columns[c][kept]);
      }
      part.rows = kept_.size();
      QR_RETURN_IF_ERROR(sorter_.Append(part));
    }
  }
  child_.reset();
  late_.Clear();
  texts_.reset();
  return sorter_.Finish();
}

// Those from `row` on that may be among the first, with their values. Returns where it stopped, since the texts were long.
StatusOr<size_t> OrderByOperator::TakeRows(const Batch& batch, size_t row) {
  kept_.clear();
  size_t text_bytes = 0;
  const auto add = [&](Value&& value) {
    text_bytes += value.text.size();
    sorter_.AddValue(std::move(value));
  };
  size_t end = batch.rows;
  if (texts_) {
    QR_ASSIGN_OR_RETURN(end, texts_->Judge(row, sorter_.last_wanted()));
  }
  for (; row < end && text_bytes < kTextBytesMax; ++row) {
    if (texts_ && texts_->IsLate(row)) continue;
    const TermId decided_by = keys_[0].expression->DecidedBy(batch, row);
    if (decided_by != kNoTerm && late_.Find(decided_by) != nullptr) continue;
    Value first = texts_ && texts_->HasTerm(row) ? texts_->ValueOf(row) : keys_[0].expression->Evaluate(batch, row);
    if (!sorter_.MayCome(first)) {
      if (decided_by != kNoTerm) late_.Put(decided_by) = true;
      continue;
    }
    add(std::move(first));
    for (size_t k = 1; k < keys_.size(); ++k) add(keys_[k].expression->Evaluate(batch, row));
    kept_.push_back(static_cast<uint32_t>(row));
  }
  return row;
}

Status OrderByOperator::Produce(Batch* out) {
  if (child_ != nullptr) QR_RETURN_IF_ERROR(Consume());
  return sorter_.Next(out);
}

}  // namespace quadraft::sparql
