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

}  // namespace quadraft::placement
