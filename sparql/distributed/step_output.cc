#include "sparql/distributed/step_output.h"

#include <algorithm>
#include <utility>

#include "sparql/fragment/fragment_limits.h"
#include "sparql/fragment/row_encoder.h"

namespace quadraft::sparql {
namespace {

constexpr size_t kOutputShare = 8;

// Finds the partitions of rows. All nodes must agree on them, so no dictionary id decides one.
class RowRouter {
 public:
  RowRouter(const RowRouting& routing, const Partitioner& partitioner, const Batch& batch,
            RowEncoder* encoder)
      : routing_(routing), partitioner_(partitioner), batch_(batch), encoder_(encoder) {}

  StatusOr<size_t> PartitionOf(size_t row) {
    uint64_t hash = 0;
    for (const uint64_t column : routing_.key_columns) {
      QR_ASSIGN_OR_RETURN(const uint64_t key, NumberOfKey(column, row));
      if (!routing_.owners.empty()) return key % routing_.partitions;
      hash = (hash ^ key ^ key >> 32) * 0x9e3779b97f4a7c15;
    }
    return (hash >> 32) * routing_.partitions >> 32;
  }

 private:
  static constexpr size_t kMemoSlots = 4096;

  // Returns the hash of a key, or the partition of its owner.
  StatusOr<uint64_t> NumberOfKey(size_t column, size_t row) {
    const TermId id = batch_.columns[column][row];
    if (id == kNoTerm || IsPortableId(id)) return id.value();
    auto& [known, number] = memo_[id.value() % kMemoSlots];
    if (known == id) return number;
    QR_RETURN_IF_ERROR(encoder_->Encode(column, row));
    known = id;
    if (routing_.owners.empty()) return number = Fingerprint64(encoder_->encoded());
    const uint64_t bucket =
        partitioner_.BucketAt(partitioner_.PositionOfEncoded(encoder_->encoded()),
                              static_cast<uint32_t>(routing_.family));
    const auto behind =
        std::ranges::upper_bound(routing_.owners, bucket, {}, &RowRouting::Owner::first_bucket);
    return number = std::prev(behind)->partition;
  }

  const RowRouting& routing_;
  const Partitioner& partitioner_;
  const Batch& batch_;
  RowEncoder* const encoder_;
  std::vector<std::pair<TermId, uint64_t>> memo_{kMemoSlots};
};

}  // namespace

StepOutput::StepOutput(const QueryLimits& limits, size_t page_bytes)
    : page_bytes_(page_bytes),
      budget_(nullptr, limits),
      pages_(&budget_, budget_.limits().memory_bytes_max / kOutputShare) {}

Status StepOutput::Fill(Solutions* solutions, size_t columns, const RowRouting& routing,
                        const Partitioner& partitioner, uint64_t rows_max) {
  if (routing.family >= partitioner.family_count() ||
      std::ranges::any_of(routing.key_columns, [columns](uint64_t key) { return key >= columns; }))
    return DataLoss("the keys of a step of a distributed join are malformed");
  numbers_.resize(routing.partitions);
  rows_.resize(routing.partitions);
  std::vector<RowPageWriter> open(routing.partitions, RowPageWriter(columns));
  Batch batch;
  RowEncoder encoder(&solutions->context(), &batch, columns);
  RowRouter router(routing, partitioner, batch, &encoder);
  uint64_t total = 0;
  do {
    QR_RETURN_IF_ERROR(solutions->Next(&batch).status());
    total += batch.rows;
    if (total > rows_max) return ResourceExhausted("a step has more than ", rows_max, " rows");
    encoder.Reset();
    for (size_t row = 0; row < batch.rows; ++row) {
      QR_ASSIGN_OR_RETURN(const size_t partition, router.PartitionOf(row));
      RowPageWriter& page = open[partition];
      QR_RETURN_IF_ERROR(encoder.AddRow(row, &page));
      if (page.IsFull(page_bytes_))
        QR_RETURN_IF_ERROR(AddPage(partition, std::exchange(page, RowPageWriter(columns))));
    }
  } while (batch.rows > 0);
  for (size_t partition = 0; partition < open.size(); ++partition) {
    if (open[partition].rows() > 0) QR_RETURN_IF_ERROR(AddPage(partition, open[partition]));
  }
  return OkStatus();
}

Status StepOutput::AddPage(size_t partition, const RowPageWriter& page) {
  std::string bytes = page.Finish();
  QR_RETURN_IF_ERROR(CheckPageSize(bytes));
  rows_[partition] += page.rows();
  bytes_ += bytes.size();
  QR_ASSIGN_OR_RETURN(numbers_[partition].emplace_back(), pages_.Add(std::move(bytes)));
  return OkStatus();
}

StatusOr<std::string> StepOutput::Read(const PagesRequest& request, size_t bytes) {
  if (request.partition.value_or(0) >= numbers_.size())
    return DataLoss("a step of a distributed join has no such partition");
  const std::lock_guard lock(read_mutex_);
  const auto* const numbers = request.partition ? &numbers_[*request.partition] : nullptr;
  const size_t end = numbers != nullptr ? numbers->size() : pages_.size();
  std::string out;
  for (size_t i = request.first_page; i < end && out.size() < bytes; ++i) {
    QR_ASSIGN_OR_RETURN(const PageStore::Bytes page,
                        pages_.Get(numbers != nullptr ? (*numbers)[i] : static_cast<uint32_t>(i)));
    PutLengthPrefixed(&out, *page);
  }
  return out;
}

void SubtractUse(const ExecContext& used, QueryLimits* limits) {
  limits->memory_bytes_max -= std::min(limits->memory_bytes_max, used.used_bytes());
  limits->spill_bytes_max -= std::min(limits->spill_bytes_max, used.spilled_bytes());
}

}  // namespace quadraft::sparql
