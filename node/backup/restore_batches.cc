#include "node/backup/restore_batches.h"

#include <algorithm>
#include <variant>

namespace quadraft::node {
namespace {

size_t DecodedBytes(const rdf::Quad& quad) {
  size_t bytes = sizeof(quad);
  for (const rdf::Term* const term : {&quad.subject, &quad.predicate, &quad.object, &quad.graph})
    bytes += term->value.size() + term->datatype.size() + term->language.size();
  return bytes;
}

}  // namespace

RestoreBatches::RestoreBatches(std::vector<uint32_t> begins, size_t batch_bytes)
    : map_(std::move(begins), store::GraphState::Options().dictionary.fingerprint),
      batch_bytes_(std::min(batch_bytes, kOpenBytesMax / map_.size())),
      open_(map_.size()) {}

Status RestoreBatches::Add(std::string_view chunk) {
  QR_ASSIGN_OR_RETURN(store::SnapshotChunk decoded, store::DecodeSnapshotChunk(chunk));
  tables_.reset();
  if (auto* const quads = std::get_if<std::vector<rdf::Quad>>(&decoded.content)) {
    Distribute(std::move(*quads), &txn::WriteSet::inserts);
  } else if (auto* const changes = std::get_if<store::SnapshotChanges>(&decoded.content)) {
    Distribute(std::move(changes->writes.deletes), &txn::WriteSet::deletes);
    Distribute(std::move(changes->writes.inserts), &txn::WriteSet::inserts);
  } else if (auto* const sessions = std::get_if<store::SnapshotSessions>(&decoded.content)) {
    sessions_.push_back(std::move(sessions->encoded));
  } else if (const auto* const records = std::get_if<store::SnapshotRecords>(&decoded.content)) {
    for (const std::string& record : records->encoded) QR_RETURN_IF_ERROR(records_.Restore(record));
  } else if (const auto* const end = std::get_if<store::SnapshotEnd>(&decoded.content)) {
    return CompleteTables(*end);
  }
  return OkStatus();
}

void RestoreBatches::Distribute(std::vector<rdf::Quad> quads, QuadList list) {
  std::optional<rdf::Term> subject;
  size_t position = 0;
  for (rdf::Quad& quad : quads) {
    if (subject != quad.subject) {
      subject = quad.subject;
      position = map_.Of(quad.subject);
    }
    OpenBatch& batch = open_[position];
    batch.bytes += DecodedBytes(quad);
    (batch.writes.*list).push_back(std::move(quad));
    if (batch.bytes >= batch_bytes_) Close(batch);
  }
}

void RestoreBatches::Close(OpenBatch& batch) {
  const txn::WriteSet writes = std::exchange(batch, {}).writes;
  if (writes.empty()) return;
  ready_.push_back({txn::EncodeWriteSet(writes), writes.deletes.size() + writes.inserts.size()});
}

void RestoreBatches::EndStream() {
  for (OpenBatch& batch : open_) Close(batch);
  sessions_.clear();
  records_ = txn::RecordTable();
}

Status RestoreBatches::CompleteTables(const store::SnapshotEnd& end) {
  Tables tables{.end = end};
  uint64_t sessions = 0;
  for (const std::vector<std::string>& some : sessions_) {
    sessions += some.size();
    tables.sessions.push_back(txn::EncodeSessionImport(some, end.sessions.clock_ms));
  }
  if (sessions != end.sessions.count || records_.summary() != end.records)
    return DataLoss("backup: its sessions or records are not those that its end describes");
  std::vector<txn::RecordChange> records;
  for (const auto& [name, value] : records_.records()) records.push_back({name, value});
  tables.records = txn::EncodeRecordChanges(records);
  tables_ = std::move(tables);
  return OkStatus();
}

}  // namespace quadraft::node
