#include "sparql/distributed/row_partitioner.h"

#include <algorithm>

namespace quadraft::sparql {

RowPartitioner::RowPartitioner(Solutions* solutions, size_t columns, RowRouting routing,
                               const Partitioner& partitioner, Prepare prepare)
    : batches_(solutions),
      columns_(columns),
      routing_(std::move(routing)),
      partitioner_(partitioner),
      prepare_(std::move(prepare)),
      encoder_(&solutions->context(), &batch_, columns),
      memo_(routing_.key_columns.empty() ? 0 : kMemoSlots) {}

Status RowPartitioner::Fill(StepOutput* output, uint64_t pause_bytes) {
  if (routing_.family >= partitioner_.family_count() ||
      routing_.partitions != output->rows().size() ||
      std::ranges::any_of(routing_.key_columns, [this](uint64_t key) { return key >= columns_; }))
    return DataLoss("the keys of a step of a distributed join are malformed");
  const size_t page_bytes =
      std::min<uint64_t>(output->page_bytes(), pause_bytes / routing_.partitions);
  std::vector<RowPageWriter> open(routing_.partitions, RowPageWriter(columns_));
  while (!ended_) {
    if (next_row_ == batch_.rows) {
      QR_RETURN_IF_ERROR(NextBatch(/*enough_rows=*/pause_bytes / sizeof(TermId)));
      continue;
    }
    if (output->bytes() >= pause_bytes) break;
    QR_ASSIGN_OR_RETURN(const size_t partition, PartitionOf(next_row_));
    RowPageWriter& page = open[partition];
    QR_RETURN_IF_ERROR(encoder_.AddRow(next_row_++, &page));
    if (page.IsFull(page_bytes))
      QR_RETURN_IF_ERROR(output->AddPage(partition, std::exchange(page, RowPageWriter(columns_))));
  }
  for (size_t partition = 0; partition < open.size(); ++partition) {
    if (open[partition].rows() > 0) QR_RETURN_IF_ERROR(output->AddPage(partition, open[partition]));
  }
  return OkStatus();
}

Status RowPartitioner::NextBatch(uint64_t enough_rows) {
  QR_RETURN_IF_ERROR(batches_.Next(&batch_, std::max<uint64_t>(1, enough_rows)));
  next_row_ = 0;
  ended_ = batch_.rows == 0;
  if (!ended_ && prepare_) QR_RETURN_IF_ERROR(prepare_(&batch_));
  encoder_.Reset();
  return OkStatus();
}

StatusOr<size_t> RowPartitioner::PartitionOf(size_t row) {
  uint64_t hash = 0;
  for (const uint64_t column : routing_.key_columns) {
    QR_ASSIGN_OR_RETURN(const uint64_t key, NumberOfKey(column, row));
    if (!routing_.owners.empty()) return key % routing_.partitions;
    hash = (hash ^ key ^ key >> 32) * 0x9e3779b97f4a7c15;
  }
  return (hash >> 32) * routing_.partitions >> 32;
}

StatusOr<uint64_t> RowPartitioner::NumberOfKey(size_t column, size_t row) {
  const TermId id = batch_.columns[column][row];
  if (id == kNoTerm || IsPortableId(id)) return id.value();
  auto& [known, number] = memo_[id.value() % kMemoSlots];
  if (known == id) return number;
  QR_RETURN_IF_ERROR(encoder_.Encode(column, row));
  known = id;
  if (routing_.owners.empty()) return number = Fingerprint64(encoder_.encoded());
  const uint64_t bucket = partitioner_.BucketAt(partitioner_.PositionOfEncoded(encoder_.encoded()),
                                                static_cast<uint32_t>(routing_.family));
  const auto behind =
      std::ranges::upper_bound(routing_.owners, bucket, {}, &RowRouting::Owner::first_bucket);
  return number = std::prev(behind)->partition;
}

}  // namespace quadraft::sparql
