#include "sparql/distributed/row_partitioner.h"

#include <algorithm>
#include <span>

#include "core/rdf/term_view.h"
#include "sparql/fragment/fragment_limits.h"
#include "store/read/dictionary_version.h"

namespace quadraft::sparql {
namespace {

// A step sends texts while its batches have no more rows than a page has kibibytes, because so few
// texts cost less than the round trip that would fetch them.
constexpr size_t kPageBytesPerTextRow = 1024;
// A column with longer texts sends them. They are seldom keys, and as ids they would not count
// toward the size of a slice, which protects the receiver's memory.
constexpr size_t kMeanTextBytesOfIdsMax = 256;
constexpr size_t kSampledTexts = 8;

StatusOr<bool> HasShortTexts(const store::ReadView& view, std::span<const TermId> ids) {
  std::vector<TermId> sample;
  for (size_t row = 0; row < ids.size(); ++row) {
    if (!store::IsDictionaryId(ids[row])) continue;
    sample.push_back(ids[row]);
    row += ids.size() / kSampledTexts;
  }
  store::EncodedTerms found;
  found.bytes_max = kFragmentPageBytesMax;
  if (!sample.empty()) QR_RETURN_IF_ERROR(view.LookupAll(sample, &found));
  size_t bytes = 0;
  for (const std::string_view term : found.terms) bytes += term.size();
  return bytes < found.terms.size() * kMeanTextBytesOfIdsMax;
}

}  // namespace

RowPartitioner::RowPartitioner(Solutions* solutions, size_t columns, RowRouting routing,
                               const Partitioner& partitioner, Prepare prepare)
    : batches_(solutions),
      columns_(columns),
      routing_(std::move(routing)),
      partitioner_(partitioner),
      prepare_(std::move(prepare)),
      encoder_(&solutions->context(), &batch_, columns),
      memo_(routing_.key_columns.empty() ? 0 : kMemoSlots),
      buckets_(columns) {}

Status RowPartitioner::Fill(StepOutput* output, uint64_t pause_bytes) {
  if (routing_.family >= partitioner_.family_count() ||
      routing_.partitions != output->rows().size() ||
      std::ranges::any_of(routing_.key_columns, [this](uint64_t key) { return key >= columns_; }))
    return DataLoss("the keys of a step of a distributed join are malformed");
  const size_t page_bytes =
      std::min<uint64_t>(output->page_bytes(), pause_bytes / routing_.partitions);
  std::vector<RowPageWriter> open(routing_.partitions, NewPage());
  while (!ended_) {
    if (next_row_ == batch_.rows) {
      QR_RETURN_IF_ERROR(NextBatch(/*enough_rows=*/pause_bytes / sizeof(TermId)));
      QR_RETURN_IF_ERROR(ChooseColumnsOfIds(output->page_bytes()));
      for (RowPageWriter& page : open) page.SendIdsOf(dictionary_, columns_of_ids_);
      continue;
    }
    if (output->bytes() >= pause_bytes) break;
    QR_ASSIGN_OR_RETURN(const size_t partition, PartitionOf(next_row_));
    RowPageWriter& page = open[partition];
    QR_RETURN_IF_ERROR(encoder_.AddRow(next_row_++, &page));
    if (page.IsFull(page_bytes))
      QR_RETURN_IF_ERROR(output->AddPage(partition, std::exchange(page, NewPage())));
  }
  for (size_t partition = 0; partition < open.size(); ++partition) {
    if (open[partition].rows() > 0) QR_RETURN_IF_ERROR(output->AddPage(partition, open[partition]));
  }
  return OkStatus();
}

RowPageWriter RowPartitioner::NewPage() const {
  RowPageWriter page(columns_);
  page.SendIdsOf(dictionary_, columns_of_ids_);
  return page;
}

Status RowPartitioner::ChooseColumnsOfIds(size_t page_bytes) {
  if (view_ != nullptr && batch_.rows > std::max<size_t>(1, page_bytes / kPageBytesPerTextRow))
    columns_of_ids_.resize(columns_);
  for (size_t column = 0; !ended_ && column < columns_of_ids_.size(); ++column) {
    QR_ASSIGN_OR_RETURN(columns_of_ids_[column], HasShortTexts(*view_, batch_.columns[column]));
  }
  return OkStatus();
}

Status RowPartitioner::NextBatch(uint64_t enough_rows) {
  QR_RETURN_IF_ERROR(batches_.Next(&batch_, std::max<uint64_t>(1, enough_rows)));
  next_row_ = 0;
  ended_ = batch_.rows == 0;
  if (!ended_ && prepare_) QR_RETURN_IF_ERROR(prepare_(&batch_));
  encoder_.Reset();
  // Only the hash partitioner has the buckets of the dictionary.
  if (ended_ || view_ == nullptr || !partitioner_.is_hash()) return OkStatus();
  for (const uint64_t key : routing_.key_columns)
    QR_RETURN_IF_ERROR(view_->BucketsOfSubjects(batch_.columns[key], &buckets_[key]));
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
  if (!buckets_[column].empty() && buckets_[column][row] != store::kUnknownBucket)
    return NumberOfBucket(buckets_[column][row]);
  auto& [known, number] = memo_[id.value() % kMemoSlots];
  if (known == id) return number;
  QR_RETURN_IF_ERROR(encoder_.Encode(column, row));
  known = id;
  const std::string_view encoded = encoder_.encoded();
  if (routing_.owners.empty()) {
    rdf::TermView term;
    QR_RETURN_IF_ERROR(rdf::DecodeTermView(encoded, &term));
    const bool is_node = term.kind == rdf::TermKind::kIri || term.kind == rdf::TermKind::kBlank;
    if (!is_node || !routing_.by_ids || !partitioner_.is_hash())
      return number = Fingerprint64(encoded);
  }
  return number = NumberOfBucket(partitioner_.BucketAt(partitioner_.PositionOfEncoded(encoded),
                                                       static_cast<uint32_t>(routing_.family)));
}

uint64_t RowPartitioner::NumberOfBucket(uint32_t bucket) const {
  if (routing_.owners.empty()) return bucket;
  const auto behind = std::ranges::upper_bound(routing_.owners, uint64_t{bucket}, {},
                                               &RowRouting::Owner::first_bucket);
  return std::prev(behind)->partition;
}

}  // namespace quadraft::sparql
