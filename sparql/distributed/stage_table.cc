#include "sparql/distributed/stage_table.h"

#include <algorithm>
#include <array>
#include <bit>
#include <cmath>
#include <cstring>
#include <span>

#include "core/base/hash.h"
#include "sparql/algebra/print.h"
#include "sparql/exec/explain_picture.h"

namespace quadraft::sparql {
namespace {

// A table spills when it takes this part of the query's memory.
constexpr size_t kTableShare = 8;
constexpr size_t kSampledValuesMax = 512;
// A value that is still in a table of this size is not searched for in the sample again.
constexpr size_t kRecentValues = 256;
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
          .shard = shard,
          .has_estimate = false};
}

void StageTable::Column::Measure(size_t first) {
  std::array<TermId, kRecentValues> recent{};
  for (const TermId id : std::span(ids).subspan(first)) {
    const uint64_t hash = (id.value() ^ id.value() >> 32) * 0x9e3779b97f4a7c15;
    if (hash > UINT64_MAX >> level) continue;
    // The hash of kNoTerm is zero, so it comes here at every level.
    const bool repeats = id == kNoTerm
                             ? !std::exchange(always_bound, false)
                             : std::exchange(recent[(hash >> 24) % kRecentValues], id) == id;
    if (repeats) continue;
    sample.insert(hash);
    if (sample.size() <= kSampledValuesMax) continue;
    ++level;
    absl::erase_if(sample, [this](uint64_t kept) { return std::countl_zero(kept) < level; });
  }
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

template <typename Fill>
Status StageTable::AddRows(size_t rows, const Fill& fill) {
  for (size_t done = 0; done < rows;) {
    const size_t first = rows_ % kBatchRows, count = std::min(rows - done, kBatchRows - first);
    for (size_t number = 0; Column& column : columns_) {
      column.ids.resize(first + count);
      fill(number++, done, std::span(column.ids).subspan(first));
      column.Measure(first);
    }
    done += count;
    rows_ += count;
    if (rows_ % kBatchRows == 0) QR_RETURN_IF_ERROR(StoreBatch());
  }
  return OkStatus();
}

StatusOr<std::vector<TermId>> StageTable::InternTerms(const RowPage& page, bool carried,
                                                      GatheredTerms* terms) const {
  const ptrdiff_t alike = std::ranges::count(columns_, carried, &Column::carried);
  if (alike == 0) return std::vector<TermId>();
  const bool uses_all = alike == std::ssize(columns_);
  std::vector<uint8_t> used(page.term_count(), uses_all ? 1 : 0);
  for (size_t column = 0; !uses_all && column < columns_.size(); ++column) {
    if (columns_[column].carried != carried) continue;
    for (size_t row = 0; row < page.rows(); ++row) {
      const TermId cell = page.cell(row, column);
      if (store::TagOf(cell) == store::IdTag::kLocal) used[store::IdValueOf(cell)] = 1;
    }
  }
  std::vector<std::string_view> encoded;
  encoded.reserve(used.size());
  for (size_t number = 0; number < used.size(); ++number) {
    if (used[number] != 0) encoded.push_back(page.encoded_term(number));
  }
  std::vector<TermId> ids(used.size());
  QR_RETURN_IF_ERROR(terms->InternAll(encoded, carried, std::span(ids).first(encoded.size())));
  // Each id moves from its rank among the used terms to its number.
  for (size_t number = used.size(), rank = encoded.size(); rank < number;) {
    if (used[--number] != 0) ids[number] = ids[--rank];
  }
  return ids;
}

Status StageTable::AddPage(std::string_view bytes, GatheredTerms* terms) {
  QR_RETURN_IF_ERROR(budget_->CheckInterrupted());
  QR_ASSIGN_OR_RETURN(const RowPage page, RowPage::Decode(bytes, columns_.size()));
  QR_ASSIGN_OR_RETURN(const auto compared, InternTerms(page, /*carried=*/false, terms));
  QR_ASSIGN_OR_RETURN(const auto carried, InternTerms(page, /*carried=*/true, terms));
  return AddRows(page.rows(), [&](size_t column, size_t row, std::span<TermId> out) {
    const std::vector<TermId>& ids = columns_[column].carried ? carried : compared;
    for (TermId& id : out) {
      const TermId cell = page.cell(row++, column);
      id = store::TagOf(cell) == store::IdTag::kLocal ? ids[store::IdValueOf(cell)] : cell;
    }
  });
}

Status StageTable::AddBatch(const Batch& batch) {
  return AddRows(batch.rows, [&batch](size_t column, size_t row, std::span<TermId> out) {
    std::copy_n(&batch.columns[column][row], out.size(), out.begin());
  });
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

ReportedOperator StageTable::Report() const {
  ReportedOperator line{.rows = rows_, .estimated = pretended_.has_value()};
  Describe(&line);
  line.details.erase(0, 1);
  return line;
}

void StageTable::Describe(ReportedOperator* report) const {
  report->name = name_;
  StrAppend(&report->details, " ", details_);
  report->children = units_;
  if (planned_rows_) report->expected_rows = WholeEstimate(*planned_rows_);
}

}  // namespace quadraft::sparql
