#include "node/backup/restore_batches.h"

#include <algorithm>
#include <variant>

#include "node/backup/reshard.h"

namespace quadraft::node {

RestoreBatches::RestoreBatches(std::vector<uint32_t> begins, size_t batch_bytes)
    : RestoreBatches(
          ShardMap(std::move(begins), store::GraphState::Options().dictionary.fingerprint),
          batch_bytes) {}

RestoreBatches::RestoreBatches(ShardMap map, size_t batch_bytes)
    : map_(std::move(map)),
      batch_bytes_(std::min(batch_bytes, kOpenBytesMax / map_.size())),
      open_(map_.size()) {}

Status RestoreBatches::Add(std::string_view chunk) {
  QR_ASSIGN_OR_RETURN(const std::optional<store::QuadChunk> quads, store::ParseQuadChunk(chunk));
  tables_.reset();
  if (quads && quads->since) return DataLoss("backup: chunk ", quads->number, " has versions");
  if (quads) return AddWrites(quads->writes);
  QR_ASSIGN_OR_RETURN(store::SnapshotChunk decoded, store::DecodeSnapshotChunk(chunk));
  if (auto* const sessions = std::get_if<store::SnapshotSessions>(&decoded.content)) {
    sessions_.push_back(std::move(sessions->encoded));
  } else if (const auto* const records = std::get_if<store::SnapshotRecords>(&decoded.content)) {
    for (const std::string& record : records->encoded) QR_RETURN_IF_ERROR(records_.Restore(record));
  } else if (const auto* const rows = std::get_if<store::SnapshotTableRows>(&decoded.content)) {
    for (const std::string& row : rows->encoded) keyed_.Add(rows->table, 1, Fingerprint(row));
    keyed_imports_.push_back(store::EncodeTableImport(rows->table, rows->encoded));
  } else if (const auto* const end = std::get_if<store::SnapshotEnd>(&decoded.content)) {
    return CompleteTables(*end);
  }
  return OkStatus();
}

// No term is decoded, because the node that takes a batch checks them.
Status RestoreBatches::AddWrites(std::string_view writes) {
  QR_ASSIGN_OR_RETURN(const txn::WriteSetParts parts, txn::ParseWriteSet(writes));
  const Partitioner& partitioner = map_.partitioner();
  std::optional<txn::WriteSetParts::Numbers> last;
  size_t position = 0;
  for (const bool inserts : {false, true}) {
    for (txn::WriteSetParts::Numbers quad : inserts ? parts.inserts : parts.deletes) {
      if (!last || !partitioner.KeepsTogether(*last, quad))
        position =
            map_.OfBucket(partitioner.BucketOfEncoded(parts.terms[quad[0]], parts.terms[quad[1]]));
      last = quad;
      OpenBatch& batch = open_[position];
      for (uint32_t& number : quad) number = batch.writes.AddEncodedTerm(parts.terms[number]);
      if (inserts) {
        batch.writes.Insert(quad);
      } else {
        batch.writes.Delete(quad);
      }
      if (++batch.quads == kBatchQuadsMax || batch.writes.encoded_bytes_max() >= batch_bytes_)
        Close(batch);
    }
  }
  return OkStatus();
}

void RestoreBatches::Close(OpenBatch& batch) {
  if (batch.quads == 0) return;
  ready_.push_back({batch.writes.Encode(), std::exchange(batch.quads, 0)});
  batch.writes.Clear();
}

void RestoreBatches::EndStream() {
  for (OpenBatch& batch : open_) Close(batch);
  sessions_.clear();
  keyed_imports_.clear();
  keyed_ = {};
  records_ = txn::RecordTable();
}

Status RestoreBatches::CompleteTables(const store::SnapshotEnd& end) {
  if (keyed_ != end.keyed)
    return DataLoss("backup: its keyed tables are not those that its end describes");
  Tables tables{.end = end, .sessions = keyed_imports_};
  uint64_t sessions = 0;
  for (const std::vector<std::string>& some : sessions_) {
    sessions += some.size();
    tables.sessions.push_back(txn::EncodeSessionImport(some, end.sessions.clock_ms));
  }
  if (sessions != end.sessions.count || records_.summary() != end.records)
    return DataLoss("backup: its sessions or records are not those that its end describes");
  QR_RETURN_IF_ERROR(CheckBackupFormats(records_));
  std::vector<txn::RecordChange> records;
  for (const auto& [name, value] : records_.records()) records.push_back({name, value});
  tables.records = txn::EncodeRecordChanges(records);
  tables_ = std::move(tables);
  return OkStatus();
}

}  // namespace quadraft::node
