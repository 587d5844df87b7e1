#include "core/placement/partitioner_records.h"

#include <string>

#include "core/placement/directory.h"

namespace quadraft::placement {
namespace {

constexpr size_t kPartitionerRecordBytes = txn::kRecordBytesMax / 2;

std::string PartitionerRecord(uint64_t generation, size_t number) {
  if (generation != 0) return StrCat(kRecordPrefix, "partitioner/", generation, "/", number);
  return StrCat(kRecordPrefix, "partitioner/", number);
}

}  // namespace

std::vector<txn::RecordChange> RecordsOfPartitioner(const Partitioner& partitioner) {
  std::vector<txn::RecordChange> records;
  const std::string_view text = partitioner.encoded();
  for (size_t at = 0; at < text.size(); at += kPartitionerRecordBytes)
    records.push_back({PartitionerRecord(partitioner.generation(), records.size()),
                       std::string(text.substr(at, kPartitionerRecordBytes))});
  return records;
}

StatusOr<Partitioner> ReadPartitioner(const txn::RecordTable& records) {
  QR_ASSIGN_OR_RETURN(const Directory directory, ReadDirectory(records));
  return ReadPartitionerOf(directory.generation, records);
}

std::vector<txn::RecordChange> RemovalOfPartitioner(uint64_t generation,
                                                    const txn::RecordTable& records) {
  std::vector<txn::RecordChange> changes;
  while (records.Find(PartitionerRecord(generation, changes.size())) != nullptr)
    changes.push_back({PartitionerRecord(generation, changes.size()), std::nullopt});
  return changes;
}

StatusOr<Partitioner> ReadPartitionerOf(uint64_t generation, const txn::RecordTable& records) {
  std::string text;
  for (size_t i = 0;
       const std::string* const piece = records.Find(PartitionerRecord(generation, i)); ++i)
    text += *piece;
  StatusOr<Partitioner> partitioner = Partitioner::Parse(text);
  if (partitioner.ok()) return partitioner->WithGeneration(generation);
  return DataLoss("the cluster's partitioner is malformed: ", partitioner.status().message());
}

StatusOr<std::vector<txn::RecordChange>> ChangesToRedactPartitioner(
    const txn::RecordTable& records) {
  QR_ASSIGN_OR_RETURN(const Partitioner stored, ReadPartitioner(records));
  const Partitioner redacted = stored.Redacted();
  if (redacted == stored) return std::vector<txn::RecordChange>();
  std::vector<txn::RecordChange> changes = RecordsOfPartitioner(redacted);
  // Long IRIs take more records than their digests.
  const std::vector<txn::RecordChange> all = RemovalOfPartitioner(stored.generation(), records);
  while (changes.size() < all.size()) changes.push_back(all[changes.size()]);
  return changes;
}

}  // namespace quadraft::placement
