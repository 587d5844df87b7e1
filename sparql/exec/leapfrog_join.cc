#include "sparql/exec/leapfrog_join.h"

#include <algorithm>
#include <utility>

#include "sparql/exec/shared_work.h"
#include "store/read/id_vectors.h"

namespace quadraft::sparql {

namespace {

constexpr size_t kStepsPerCheck = 1u << 14;  // Between looks at the deadline.

// Returns true if the rows ascend by the columns from `first` on.
bool AscendsFrom(const RowTable& table, size_t first) {
  const size_t last = table.columns().size() - 1;
  for (size_t row = 1; row < table.rows(); ++row) {
    size_t c = first;
    while (c < last && table.at(c, row) == table.at(c, row - 1)) ++c;
    if (table.at(c, row) < table.at(c, row - 1)) return false;
  }
  return true;
}

// Sorts stably by each column, from the last one that is out of order to the first.
Status SortByAllColumns(ExecContext* context, RowTable* table) {
  size_t unsorted = 0;
  while (unsorted < table->columns().size() && !AscendsFrom(*table, unsorted)) ++unsorted;
  MemoryCharge charge(context);
  std::vector<uint32_t> order;
  while (unsorted-- > 0) {
    QR_RETURN_IF_ERROR(charge.Set(2 * table->rows() * sizeof(uint32_t)));
    QR_RETURN_IF_ERROR(OrderByIdsTogether(context, table->column(unsorted), &order));
    QR_RETURN_IF_ERROR(table->Rearrange(order));
  }
  return OkStatus();
}

}  // namespace

LeapfrogJoinOperator::LeapfrogJoinOperator(ExecContext* context, const Plan& plan, std::vector<OperatorPtr> inputs)
    : Operator(context, plan.vars), inputs_(std::move(inputs)), starts_charge_(context), levels_(plan.vars.size()) {
  for (const PlanPtr& child : plan.children) expected_rows_.push_back(child->rows);
  expected_rows_.resize(inputs_.size());
}

inline void LeapfrogJoinOperator::Cursor::SeekTo(TermId wanted) {
  if (!starts.empty() && wanted > values->front()) {
    const uint64_t entry = (wanted.value() - values->front().value()) >> shift;
    at = entry < starts.size() ? std::max<size_t>(at, starts[entry]) : end;
  }
  at = store::GallopTo(values->data(), at, end, wanted);
}

Status LeapfrogJoinOperator::AddStarts(Cursor* cursor) {
  const std::vector<TermId>& values = *cursor->values;
  if (values.empty()) return OkStatus();
  const auto entry_of = [&](TermId id) { return (id.value() - values[0].value()) >> cursor->shift; };
  while (entry_of(values.back()) > values.size() / 2) ++cursor->shift;
  const size_t entries = entry_of(values.back()) + 1;
  if (!context().HasRoomFor(entries * sizeof(uint32_t))) return OkStatus();
  QR_RETURN_IF_ERROR(starts_charge_.Add(entries * sizeof(uint32_t)));
  cursor->starts.reserve(entries);
  for (uint32_t row = 0; row < values.size(); ++row) {
    while (cursor->starts.size() <= entry_of(values[row])) cursor->starts.push_back(row);
  }
  return OkStatus();
}

Status LeapfrogJoinOperator::ReadInput(size_t index) {
  Operator& input = *inputs_[index];
  std::vector<size_t> levels, sources;  // Of the table's columns.
  for (size_t level = 0; level < vars().size(); ++level) {
    const int column = ColumnOf(input.vars(), vars()[level]);
    if (column < 0) continue;
    levels.push_back(level);
    sources.push_back(static_cast<size_t>(column));
  }
  RowTable& table = tables_.emplace_back(&context(), sources.size());
  table.Expect(expected_rows_[index]);
  Batch batch, part;
  while (true) {
    QR_ASSIGN_OR_RETURN(const size_t rows, input.Next(&batch));
    if (rows == 0) break;
    part.Reset(sources.size());
    part.rows = rows;
    for (size_t i = 0; i < sources.size(); ++i) part.columns[i].swap(batch.columns[sources[i]]);
    QR_RETURN_IF_ERROR(table.Append(part));
  }
  QR_RETURN_IF_ERROR(SortByAllColumns(&context(), &table));

  const Cursor* before = nullptr;
  for (size_t c = 0; c < levels.size(); ++c) {
    Cursor& cursor = cursors_.emplace_back();
    cursor.values = &table.column(c);
    cursor.before = before;
    cursor.last = c + 1 == levels.size();
    if (c == 0 && levels[c] > 0) QR_RETURN_IF_ERROR(AddStarts(&cursor));
    // The first cursor of a level proposes the values, so it should be one with a short range.
    std::vector<Cursor*>& level = levels_[levels[c]];
    level.insert(c == 0 ? level.end() : level.begin(), &cursor);
    before = &cursor;
  }
  done_ = done_ || table.rows() == 0;
  return OkStatus();
}

Status LeapfrogJoinOperator::ReadInputs() {
  for (size_t i = 0; i < inputs_.size() && !done_; ++i) QR_RETURN_IF_ERROR(ReadInput(i));
  inputs_.clear();
  return OkStatus();
}

void LeapfrogJoinOperator::OpenLevel(size_t level) {
  for (Cursor* cursor : levels_[level]) {
    cursor->at = cursor->before == nullptr ? 0 : cursor->before->at;
    cursor->end = cursor->before == nullptr ? cursor->values->size() : cursor->before->behind;
  }
}

bool LeapfrogJoinOperator::FindCommon(size_t level) {
  const std::vector<Cursor*>& cursors = levels_[level];
  if (cursors[0]->at == cursors[0]->end) return false;
  TermId wanted = (*cursors[0]->values)[cursors[0]->at];
  size_t agreeing = 1;
  for (size_t i = 1; agreeing < cursors.size(); i = i + 1 < cursors.size() ? i + 1 : 0) {
    Cursor& cursor = *cursors[i];
    cursor.SeekTo(wanted);
    if (cursor.at == cursor.end) return false;
    const TermId value = (*cursor.values)[cursor.at];
    agreeing = value == wanted ? agreeing + 1 : 1;
    wanted = value;
  }
  for (Cursor* cursor : cursors) cursor->behind = store::GallopTo(cursor->values->data(), cursor->at + 1, cursor->end, wanted.Next());
  return true;
}

void LeapfrogJoinOperator::StepBehind(size_t level) {
  for (Cursor* cursor : levels_[level]) cursor->at = cursor->behind;
}

StatusOr<bool> LeapfrogJoinOperator::FindRow() {
  if (!std::exchange(started_, true)) {
    OpenLevel(0);
  } else {
    StepBehind(level_);
  }
  while (true) {
    if (++steps_ % kStepsPerCheck == 0) QR_RETURN_IF_ERROR(context().CheckInterrupted());
    if (!FindCommon(level_)) {
      if (level_ == 0) return false;
      StepBehind(--level_);
    } else if (level_ + 1 < levels_.size()) {
      OpenLevel(++level_);
    } else {
      copies_ = 1;  // An input may have a row several times.
      for (const Cursor& cursor : cursors_) copies_ *= cursor.last ? cursor.behind - cursor.at : 1;
      return true;
    }
  }
}

Status LeapfrogJoinOperator::Produce(Batch* out) {
  if (!inputs_.empty()) QR_RETURN_IF_ERROR(ReadInputs());
  while (out->rows < kBatchRows && !done_) {
    if (copies_ == 0) {
      QR_ASSIGN_OR_RETURN(const bool found, FindRow());
      done_ = !found;
      continue;
    }
    for (size_t level = 0; level < levels_.size(); ++level) {
      const Cursor& cursor = *levels_[level][0];
      out->columns[level].push_back((*cursor.values)[cursor.at]);
    }
    ++out->rows;
    --copies_;
  }
  return OkStatus();
}

}  // namespace quadraft::sparql
