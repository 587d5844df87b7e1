#include "sparql/distributed/stage_table.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <cstring>

#include "core/base/hash.h"
#include "sparql/exec/explain_picture.h"

namespace quadraft::sparql {
namespace {

// A table spills when it takes this part of the query's memory.
constexpr size_t kTableShare = 8;
constexpr size_t kSampledValuesMax = 512;
// With this many counters, the size of a self-join has a standard error of about 2 %.
constexpr size_t kSkewCounters = 4096;

}  // namespace

ReportedOperator ReportOfUnit(const Exchange::Unit& unit) {
  const ReportedShard& shard = unit.report;
  std::string further;
  for (const uint64_t id : unit.further_shards)
    StrAppend(&further, further.empty() ? ", together with " : " ", id);
  return {.name = "shard",
          .details = StrCat(shard.id, " on node ", shard.node, ", moved ", ShortBytes(shard.bytes),
                            ", retries ", shard.retries, further),
          .expected_rows = unit.rows,
          .rows = unit.rows,
          .time = unit.time,
          .own_time = unit.time,
          .shard = shard};
}

void StageTable::Column::Add(TermId id) {
  ids.push_back(id);
  always_bound = always_bound && id != kNoTerm;
  const uint64_t hash = (id.value() ^ id.value() >> 32) * 0x9e3779b97f4a7c15;
  if (std::countl_zero(hash) < level) return;
  sample.insert(hash);
  if (sample.size() <= kSampledValuesMax) return;
  ++level;
  absl::erase_if(sample, [this](uint64_t kept) { return std::countl_zero(kept) < level; });
}

StageTable::StageTable(ExecContext* budget, size_t columns, std::string name, std::string details)
    : budget_(budget),
      name_(std::move(name)),
      details_(std::move(details)),
      columns_(columns),
      batches_(budget, budget->limits().memory_bytes_max / kTableShare) {}

Status StageTable::AddUnit(const Exchange::Unit& unit, GatheredTerms* terms) {
  units_.push_back(ReportOfUnit(unit));
  for (uint32_t number = 0; number < unit.pages->size(); ++number) {
    QR_ASSIGN_OR_RETURN(const PageStore::Bytes bytes, unit.pages->Get(number));
    QR_RETURN_IF_ERROR(AddPage(*bytes, terms));
  }
  return OkStatus();
}

Status StageTable::AddPage(std::string_view bytes, GatheredTerms* terms) {
  QR_RETURN_IF_ERROR(budget_->CheckInterrupted());
  QR_ASSIGN_OR_RETURN(const RowPage page, RowPage::Decode(bytes, columns_.size()));
  // Each term has one id for carried columns, and one for the others.
  std::vector<TermId> ids(2 * page.term_count());
  for (size_t row = 0; row < page.rows(); ++row) {
    for (size_t number = 0; number < columns_.size(); ++number) {
      Column& column = columns_[number];
      const TermId cell = page.cell(row, number);
      if (store::TagOf(cell) != store::IdTag::kLocal) {
        column.Add(cell);
        continue;
      }
      TermId& id = ids[2 * store::IdValueOf(cell) + (column.carried ? 1 : 0)];
      if (id == kNoTerm) {
        const std::string_view term = page.encoded_term(store::IdValueOf(cell));
        QR_ASSIGN_OR_RETURN(
            id, column.carried ? terms->InternCarried(term) : terms->InternEncoded(term));
      }
      column.Add(id);
    }
    QR_RETURN_IF_ERROR(EndRow());
  }
  return OkStatus();
}

Status StageTable::AddBatch(const Batch& batch) {
  for (size_t row = 0; row < batch.rows; ++row) {
    for (size_t column = 0; column < columns_.size(); ++column)
      columns_[column].Add(batch.columns[column][row]);
    QR_RETURN_IF_ERROR(EndRow());
  }
  return OkStatus();
}

Status StageTable::Finish() { return rows_ % kBatchRows == 0 ? OkStatus() : StoreBatch(); }

Status StageTable::StoreBatch() {
  std::string bytes;
  bytes.reserve(columns_.empty() ? 0 : columns_.size() * columns_[0].ids.size() * sizeof(TermId));
  for (Column& column : columns_) {
    bytes.append(reinterpret_cast<const char*>(column.ids.data()),
                 column.ids.size() * sizeof(TermId));
    column.ids.clear();
  }
  return batches_.Add(std::move(bytes)).status();
}

Status StageTable::ReadBatch(size_t number, Batch* batch) const {
  batch->Reset(columns_.size());
  batch->rows = std::min<uint64_t>(kBatchRows, rows_ - number * kBatchRows);
  QR_ASSIGN_OR_RETURN(const PageStore::Bytes bytes, batches_.Get(static_cast<uint32_t>(number)));
  const size_t column_bytes = batch->rows * sizeof(TermId);
  for (size_t column = 0; column < columns_.size(); ++column) {
    batch->columns[column].resize(batch->rows);
    std::memcpy(batch->columns[column].data(), bytes->data() + column * column_bytes, column_bytes);
  }
  return OkStatus();
}

// Each value adds 1 or -1 to one counter. The sum of their squares estimates that of the values'
// frequencies (the sketch of Alon, Matias and Szegedy).
Status StageTable::MeasureSkew() {
  Batch batch;
  for (size_t column = 0; column < columns_.size(); ++column) {
    std::vector<double> counters(kSkewCounters);
    for (size_t number = 0; number < batch_count(); ++number) {
      QR_RETURN_IF_ERROR(budget_->CheckInterrupted());
      QR_RETURN_IF_ERROR(ReadBatch(number, &batch));
      for (const TermId& id : batch.columns[column]) {
        const uint64_t hash = Fingerprint64({reinterpret_cast<const char*>(&id), sizeof(id)});
        counters[hash / 2 % kSkewCounters] += hash % 2 == 0 ? 1 : -1;
      }
    }
    double pairs = 0;
    for (const double counter : counters) pairs += counter * counter;
    const double values = ExpectedRows() * ExpectedRows() / std::max(1.0, pairs);
    columns_[column].effective_values = std::min(DistinctValues(column), values);
  }
  return OkStatus();
}

double StageTable::ExpectedRows() const {
  return pretended_ ? pretended_->rows : static_cast<double>(rows_);
}

double StageTable::DistinctValues(size_t column) const {
  const Column& values = columns_[column];
  if (values.effective_values) return *values.effective_values;
  const double sampled = std::ldexp(static_cast<double>(values.sample.size()), values.level);
  return std::min(ExpectedRows(), pretended_ ? pretended_->distinct[column] : sampled);
}

void StageTable::Describe(ReportedOperator* report) const {
  report->name = name_;
  StrAppend(&report->details, " ", details_);
  report->children = units_;
}

}  // namespace quadraft::sparql
