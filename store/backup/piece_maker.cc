#include "store/backup/piece_maker.h"

#include <algorithm>

#include "store/read/term_id.h"

namespace quadraft::store {

Status PieceMaker::Feed(std::string_view bytes) {
  bytes_fed_ += bytes.size();
  std::string joined;
  if (!unread_.empty()) {
    joined = std::exchange(unread_, {});
    joined += bytes;
    bytes = joined;
  }
  while (true) {
    BackupRecord record;
    QR_ASSIGN_OR_RETURN(const bool whole, GetBackupRecord(&bytes, &record));
    if (!whole) break;
    QR_RETURN_IF_ERROR(Add(record));
  }
  unread_ = bytes;
  return OkStatus();
}

double PieceMaker::share_done() const {
  constexpr Place kFirst = PlaceOf(MakeTermId(IdTag::kIri, 0).value());
  return static_cast<double>(std::clamp(through_, kFirst, kFirst + kBucketCount) - kFirst) /
         kBucketCount;
}

Status PieceMaker::Add(const BackupRecord& record) {
  if (end_) return DataLoss("backup: the stream continues after its end");
  if (!stream_ && record.kind != BackupRecordKind::kStream)
    return DataLoss("backup: the stream has no head");
  PutBackupRecord(&records_, record);
  if (record.kind == BackupRecordKind::kStream) {
    QR_ASSIGN_OR_RETURN(stream_, DecodeBackupStream(record.bytes));
  } else if (record.kind == BackupRecordKind::kChunk) {
    QR_RETURN_IF_ERROR(Note(record.bytes));
  }
  if (records_.size() >= piece_bytes_ || end_) EndPiece();
  return OkStatus();
}

Status PieceMaker::Note(std::string_view chunk) {
  QR_ASSIGN_OR_RETURN(ChunkOutline outline, OutlineOf(chunk));
  if (outline.base) builds_upon_ = base_ = *std::move(outline.base);
  if (outline.through) {
    if (base_.empty()) return DataLoss("backup: the stream has quads before its start");
    through_ = *outline.through;
    AdvanceBase(&base_, through_, stream_->index);
  }
  if (outline.end) end_ = *outline.end;
  return OkStatus();
}

void PieceMaker::EndPiece() {
  if (!base_.empty()) {
    const std::string base = EncodeSnapshotBase(base_);
    PutBackupRecord(&records_, {BackupRecordKind::kBase, base});
  }
  ready_.push_back({next_piece_, EncodeBackupPiece(next_piece_, records_)});
  ++next_piece_;
  records_.clear();
}

std::optional<PieceMaker::Piece> PieceMaker::Take() {
  if (ready_.empty()) return std::nullopt;
  Piece piece = std::move(ready_.front());
  ready_.pop_front();
  return piece;
}

StatusOr<std::optional<std::string>> BaseOfPiece(std::string_view records) {
  std::optional<std::string> base;
  while (!records.empty()) {
    BackupRecord record;
    QR_ASSIGN_OR_RETURN(const bool whole, GetBackupRecord(&records, &record));
    if (!whole) return DataLoss("a piece of a backup ends within a record");
    if (record.kind == BackupRecordKind::kBase) base = record.bytes;
  }
  return base;
}

}  // namespace quadraft::store
