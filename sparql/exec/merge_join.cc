#include "sparql/exec/merge_join.h"

#include <algorithm>
#include <utility>

#include "core/base/mutant.h"
#include "store/read/id_vectors.h"

namespace quadraft::sparql {
namespace {

constexpr TermId kBehindAllKeys{UINT64_MAX};
// The first batch is short, for consumers that want few rows. Later ones grow by this factor.
constexpr size_t kMergeBatchGrowth = 16;
constexpr size_t kWindowRowsUncounted = 2 * kBatchRows;

// Returns true if `key` lies farther behind the first `rows` keys than these lie apart. A seek then
// costs less than reading on.
bool IsFarBehind(TermId key, const std::vector<TermId>& keys, size_t rows) {
  const TermId first = keys[0], last = keys[rows - 1];
  return key > last && key.value() - last.value() > last.value() - first.value();
}

// Returns true if the `wanted` keys from `next` on lie so far apart, compared with the first `rows` of `keys`, that a seek for
// each costs less than reading on. IsFarBehind no longer notices that once the batches have grown long.
bool AreSparse(const std::vector<TermId>& wanted, size_t next, const std::vector<TermId>& keys, size_t rows) {
  constexpr size_t kRowsPerSeek = 128;
  const size_t last = next + rows / kRowsPerSeek;
  return last < wanted.size() && wanted[last].value() - wanted[next].value() > keys[rows - 1].value() - keys[0].value();
}

}  // namespace

MergeJoinOperator::MergeJoinOperator(ExecContext* context, const Plan& plan, OperatorPtr left,
                                     OperatorPtr right)
    : Operator(context, plan.vars),
      left_(std::move(left)),
      right_(std::move(right)),
      keeps_unmatched_(plan.optional && !plan.semi),
      tests_only_(plan.anti || plan.semi),
      keeps_matched_(!plan.anti),
      window_charge_(context) {
  const Var key = plan.children[0]->order[0];
  left_key_ = static_cast<size_t>(ColumnOf(left_->vars(), key));
  right_key_ = static_cast<size_t>(ColumnOf(right_->vars(), key));
  for (const Var var : plan.vars) {
    const int left_column = ColumnOf(left_->vars(), var);
    const bool left_suffices = left_column >= 0 && (var == key || plan.children[0]->IsCertain(var));
    outputs_.push_back({left_column, left_suffices ? -1 : ColumnOf(right_->vars(), var)});
  }
  for (const Var var : right_->vars()) {
    const int left_column = ColumnOf(left_->vars(), var);
    if (var != key && left_column >= 0) shared_.push_back({left_column, ColumnOf(right_->vars(), var)});
  }
  window_.Reset(right_->vars().size());
}

// The right side follows the left one by itself. A consumer that skips may soon skip again, so the batches begin short once more.
Status MergeJoinOperator::SkipTo(TermId value) {
  if (done_) return OkStatus();
  rows_wanted_ = 1;
  if (left_row_ < left_batch_.rows && left_batch_.columns[left_key_][left_row_] < value) {
    left_row_ = store::GallopTo(left_batch_.columns[left_key_].data(), left_row_, left_batch_.rows, value);
    run_pairs_ = 0;
  }
  return left_row_ < left_batch_.rows ? OkStatus() : left_->SkipTo(value);
}

Status MergeJoinOperator::FillLeft() {
  if (left_row_ < left_batch_.rows) return OkStatus();
  if (!keeps_unmatched_ && right_row_ < window_.rows && left_batch_.rows > 0) {
    const TermId wanted = window_.columns[right_key_][right_row_];
    if (IsFarBehind(wanted, left_batch_.columns[left_key_], left_batch_.rows)) QR_RETURN_IF_ERROR(left_->SkipTo(wanted));
  }
  QR_ASSIGN_OR_RETURN(const size_t rows, left_->Next(&left_batch_));
  left_row_ = 0;
  done_ = rows == 0;
  return OkStatus();
}

TermId MergeJoinOperator::FirstOpenKey() const {
  if (right_done_) return kBehindAllKeys;
  if (window_.rows == 0) return kNoTerm;
  const TermId last = window_.columns[right_key_].back();
  return tests_only_ ? last.Next() : last;  // One partner is enough for a test.
}

Status MergeJoinOperator::FillWindow(TermId key) {
  for (bool missed = false; key >= FirstOpenKey(); missed = true) {
    const std::vector<TermId>& keys = window_.columns[right_key_];
    const size_t first = store::GallopTo(keys.data(), right_row_, window_.rows, key);
    const bool keeps_none = first == window_.rows;
    if (keeps_none && (missed || window_.rows == 0 || IsFarBehind(key, keys, window_.rows) ||
                       AreSparse(left_batch_.columns[left_key_], left_row_, keys, window_.rows))) {
      QR_RETURN_IF_ERROR(right_->SkipTo(key));
    }
    QR_ASSIGN_OR_RETURN(const size_t rows, right_->Next(&incoming_));
    for (size_t c = 0; c < window_.columns.size(); ++c) {
      std::vector<TermId>& column = window_.columns[c];
      if (keeps_none) {
        column.swap(incoming_.columns[c]);
        column.resize(rows);
      } else {
        column.erase(column.begin(), column.begin() + static_cast<ptrdiff_t>(first));
        column.insert(column.end(), incoming_.columns[c].data(), incoming_.columns[c].data() + rows);
      }
    }
    window_.rows += rows - first;
    right_row_ = 0;
    right_done_ = rows == 0;
    if (right_done_) window_.columns[right_key_].push_back(kBehindAllKeys);
    if (window_.rows >= kNoRow) return ResourceExhausted("an intermediate result of 2^32 rows");
    // A vector may hold twice its rows.
    if (window_.rows > kWindowRowsUncounted) QR_RETURN_IF_ERROR(window_charge_.Set(std::max(window_charge_.bytes(), 2 * window_.bytes())));
  }
  return OkStatus();
}

// Every key below the first open one has a higher key behind it in the window, so the loops need no other bound.
void MergeJoinOperator::ListPairs(size_t pairs_max) {
  const TermId* const left = left_batch_.columns[left_key_].data();
  const TermId* const right = window_.columns[right_key_].data();
  uint32_t *const left_rows = left_rows_.data(), *const right_rows = right_rows_.data();
  const size_t end = store::GallopTo(left, left_row_, left_batch_.rows, FirstOpenKey()), window_rows = window_.rows;
  const bool keeps_unmatched = keeps_unmatched_;
  size_t row = left_row_, run = right_row_, pairs = pairs_, paired = std::exchange(run_pairs_, 0);
  while (row < end && pairs < pairs_max) {
    const TermId key = left[row];
    if (right[run] < key) run = store::GallopTo(right, run + 1, window_rows, key);
    if (right[run] != key) {
      if (!keeps_unmatched) {
        row = store::GallopTo(left, row + 1, end, right[run]);
        continue;
      }
      left_rows[pairs] = static_cast<uint32_t>(row++);
      right_rows[pairs++] = kNoRow;
      continue;
    }
    size_t partner = run + std::exchange(paired, 0);
    do {
      left_rows[pairs] = static_cast<uint32_t>(row);
      right_rows[pairs++] = static_cast<uint32_t>(partner++);
    } while (right[partner] == key && pairs < pairs_max);
    if (right[partner] == key) {
      run_pairs_ = partner - run;
      break;
    }
    ++row;
    if ((row < end && left[row] != key) || QR_MUTANT("merge-join-skips-duplicates")) run = partner;
  }
  left_row_ = row;
  right_row_ = run;
  pairs_ = pairs;
}

void MergeJoinOperator::ListTestedRows(size_t pairs_max) {
  const TermId* const left = left_batch_.columns[left_key_].data();
  const TermId* const right = window_.columns[right_key_].data();
  uint32_t* const left_rows = left_rows_.data();
  const size_t open = store::GallopTo(left, left_row_, left_batch_.rows, FirstOpenKey());
  const size_t end = std::min(open, left_row_ + (pairs_max - pairs_)), window_rows = window_.rows;
  const bool keeps_matched = keeps_matched_;
  size_t run = right_row_, pairs = pairs_;
  for (size_t row = left_row_; row < end; ++row) {
    if (right[run] < left[row]) run = store::GallopTo(right, run + 1, window_rows, left[row]);
    left_rows[pairs] = static_cast<uint32_t>(row);
    pairs += (right[run] == left[row]) == keeps_matched ? 1 : 0;
  }
  left_row_ = end;
  right_row_ = run;
  pairs_ = pairs;
}

void MergeJoinOperator::DropIncompatible(size_t first_pair) {
  for (const Columns& shared : shared_) {
    const TermId* const left = left_batch_.columns[static_cast<size_t>(shared.left)].data();
    const TermId* const right = window_.columns[static_cast<size_t>(shared.right)].data();
    size_t kept = first_pair;
    for (size_t pair = first_pair; pair < pairs_; ++pair) {
      const TermId a = left[left_rows_[kept] = left_rows_[pair]], b = right[right_rows_[kept] = right_rows_[pair]];
      kept += int{a == b} | int{a == kNoTerm} | int{b == kNoTerm};
    }
    pairs_ = kept;
  }
}

void MergeJoinOperator::AppendRightColumns(size_t first_pair, Batch* out) {
  const size_t pairs = pairs_;
  const uint32_t* const rows = right_rows_.data();
  for (size_t c = 0; c < outputs_.size(); ++c) {
    if (outputs_[c].right < 0) continue;
    out->columns[c].resize(out->rows + pairs);
    if (tests_only_) continue;
    TermId* const to = out->columns[c].data() + out->rows;
    const TermId* const from = window_.columns[static_cast<size_t>(outputs_[c].right)].data();
    for (size_t pair = first_pair; pair < pairs; ++pair) to[pair] = rows[pair] == kNoRow ? kNoTerm : from[rows[pair]];
    if (outputs_[c].left < 0) continue;
    const std::vector<TermId>& left = left_batch_.columns[static_cast<size_t>(outputs_[c].left)];
    for (size_t pair = first_pair; pair < pairs; ++pair) {
      if (left[left_rows_[pair]] != kNoTerm) to[pair] = left[left_rows_[pair]];
    }
  }
}

void MergeJoinOperator::AppendLeftColumns(Batch* out) {
  const size_t pairs = pairs_;
  const uint32_t* const rows = left_rows_.data();
  // If each left row comes exactly once, the columns are handed on as they are. FillLeft still reads the keys.
  bool hands_on = out->rows == 0 && pairs == left_batch_.rows && left_row_ == pairs && outputs_.size() > 2;
  for (size_t pair = 0; pair < pairs && hands_on; ++pair) hands_on = rows[pair] == pair;
  for (size_t c = 0; c < outputs_.size(); ++c) {
    if (outputs_[c].right >= 0) continue;
    std::vector<TermId>& from = left_batch_.columns[static_cast<size_t>(outputs_[c].left)];
    if (hands_on && static_cast<size_t>(outputs_[c].left) != left_key_) {
      out->columns[c].swap(from);
      continue;
    }
    out->columns[c].resize(out->rows + pairs);
    TermId* const to = out->columns[c].data() + out->rows;
    const TermId* const ids = from.data();
    for (size_t pair = 0; pair < pairs; ++pair) to[pair] = ids[rows[pair]];
  }
  out->rows += pairs;
}

Status MergeJoinOperator::Produce(Batch* out) {
  while (!done_ && out->rows < rows_wanted_) {
    QR_RETURN_IF_ERROR(FillLeft());
    const size_t pairs_max = kBatchRows - out->rows;
    pairs_ = 0;
    while (!done_ && left_row_ < left_batch_.rows && pairs_ < pairs_max) {
      left_rows_.resize(kBatchRows);
      right_rows_.resize(kBatchRows);
      QR_RETURN_IF_ERROR(FillWindow(left_batch_.columns[left_key_][left_row_]));
      const size_t first_pair = pairs_;
      tests_only_ ? ListTestedRows(pairs_max) : ListPairs(pairs_max);
      compared_ += pairs_ - first_pair;
      QR_RETURN_IF_ERROR(context().CountWork((pairs_ - first_pair) * sizeof(TermId)));
      DropIncompatible(first_pair);
      AppendRightColumns(first_pair, out);
      done_ = right_done_ && right_row_ == window_.rows && !keeps_unmatched_;
    }
    if (pairs_ > 0) AppendLeftColumns(out);
  }
  rows_wanted_ = std::min(rows_wanted_ * kMergeBatchGrowth, kBatchRows / 2);
  return OkStatus();
}

}  // namespace quadraft::sparql
