#include "core/placement/partitioner_records.h"

#include <string>

#include "core/placement/directory.h"

namespace quadraft::placement {
namespace {

constexpr size_t kPartitionerRecordBytes = txn::kRecordBytesMax / 2;

std::string PartitionerRecord(size_t number) {
  return StrCat(kRecordPrefix, "partitioner/", number);
}

}  // namespace

std::vector<txn::RecordChange> RecordsOfPartitioner(const Partitioner& partitioner) {
  std::vector<txn::RecordChange> records;
  const std::string_view text = partitioner.encoded();
  for (size_t at = 0; at < text.size(); at += kPartitionerRecordBytes)
    records.push_back(
        {PartitionerRecord(records.size()), std::string(text.substr(at, kPartitionerRecordBytes))});
  return records;
}

StatusOr<Partitioner> ReadPartitioner(const txn::RecordTable& records) {
  std::string text;
  for (size_t i = 0; const std::string* const piece = records.Find(PartitionerRecord(i)); ++i)
    text += *piece;
  StatusOr<Partitioner> partitioner = Partitioner::Parse(text);
  if (partitioner.ok()) return partitioner;
  return DataLoss("the cluster's partitioner is malformed: ", partitioner.status().message());
}

StatusOr<std::vector<txn::RecordChange>> ChangesToRedactPartitioner(
    const txn::RecordTable& records) {
  QR_ASSIGN_OR_RETURN(const Partitioner stored, ReadPartitioner(records));
  const Partitioner redacted = stored.Redacted();
  if (redacted == stored) return std::vector<txn::RecordChange>();
  std::vector<txn::RecordChange> changes = RecordsOfPartitioner(redacted);
  // Long IRIs take more records than their digests.
  while (records.Find(PartitionerRecord(changes.size())) != nullptr)
    changes.push_back({PartitionerRecord(changes.size()), std::nullopt});
  return changes;
}

}  // namespace quadraft::placement
