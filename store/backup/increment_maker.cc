#include "store/backup/increment_maker.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "core/base/bytes.h"

namespace quadraft::store {

std::string EncodeIncrementProgress(const IncrementProgress& progress) {
  std::string out;
  PutLengthPrefixed(&out, EncodeBackupStream(progress.stream));
  PutLengthPrefixed(&out, EncodeIncrementHead(progress.head));
  PutVarint(&out, progress.first_piece);
  PutVarint(&out, progress.through);
  PutVarint(&out, progress.has_gap ? 1 : 0);
  for (const BucketRange& range : progress.copied) PutBucketRange(&out, range);
  return out;
}

StatusOr<IncrementProgress> DecodeIncrementProgress(std::string_view bytes) {
  std::string_view stream, head;
  uint64_t first_piece = 0, through = 0, has_gap = 0;
  if (!GetLengthPrefixed(&bytes, &stream) || !GetLengthPrefixed(&bytes, &head) ||
      !GetVarint(&bytes, &first_piece) || !GetVarint(&bytes, &through) ||
      through > kShardBucketCount || !GetVarint(&bytes, &has_gap))
    return DataLoss("backup: the progress of an increment is malformed");
  IncrementProgress progress{.first_piece = first_piece,
                             .through = static_cast<uint32_t>(through),
                             .has_gap = has_gap != 0};
  QR_ASSIGN_OR_RETURN(progress.stream, DecodeBackupStream(stream));
  QR_ASSIGN_OR_RETURN(progress.head, DecodeIncrementHead(head));
  for (uint32_t end = 0; !bytes.empty(); end = progress.copied.back().end) {
    BucketRange& range = progress.copied.emplace_back();
    if (!GetBucketRange(&bytes, &range) || range.begin < end || range.end > through)
      return DataLoss("backup: the copied buckets of an increment are malformed");
  }
  return progress;
}

StatusOr<std::optional<IncrementProgress>> ProgressOfPiece(std::string_view records) {
  std::optional<IncrementProgress> progress;
  while (!records.empty()) {
    BackupRecord record;
    QR_ASSIGN_OR_RETURN(const bool whole, GetBackupRecord(&records, &record));
    if (!whole) return DataLoss("a piece of a backup ends within a record");
    if (record.kind != BackupRecordKind::kProgress) continue;
    QR_ASSIGN_OR_RETURN(progress, DecodeIncrementProgress(record.bytes));
  }
  return progress;
}

IncrementMaker::IncrementMaker(Options options)
    : options_(std::move(options)), next_piece_(options_.next_piece) {
  if (options_.stored && options_.stored->can_resume()) progress_ = options_.stored;
}

std::string IncrementMaker::Query() const {
  if (!progress_) return StrCat("cluster=", options_.cluster, "&since=", options_.since);
  return StrCat("cluster=", progress_->stream.cluster, "&since=", progress_->head.since,
                "&until=", progress_->stream.index, "&bucket=", progress_->through);
}

Status IncrementMaker::Feed(std::string_view bytes) {
  bytes_fed_ += bytes.size();
  unread_ += bytes;
  std::string_view rest = unread_;
  while (true) {
    BackupRecord record;
    QR_ASSIGN_OR_RETURN(const bool whole, GetBackupRecord(&rest, &record));
    if (!whole) break;
    QR_RETURN_IF_ERROR(Add(record));
  }
  unread_.erase(0, unread_.size() - rest.size());
  return OkStatus();
}

Status IncrementMaker::Add(const BackupRecord& record) {
  if (record.kind == BackupRecordKind::kFailure) return DecodeBackupFailure(record.bytes);
  if (!progress_) return AddHead(record);
  IncrementProgress& progress = *progress_;
  if (progress.complete()) return DataLoss("backup: the stream goes on after its last bucket");
  if (record.kind != BackupRecordKind::kChunk)
    return DataLoss("backup: the stream has a record that is not a chunk after its head");
  QR_RETURN_IF_ERROR(NoteChunk(record.bytes, &progress));
  PutBackupRecord(&records_, record);
  if (records_.size() < options_.piece_bytes && !progress.complete()) return OkStatus();
  PutBackupRecord(&records_, {BackupRecordKind::kProgress, EncodeIncrementProgress(progress)});
  ready_.push_back({next_piece_, EncodeIncrementPiece(next_piece_, records_), progress});
  ++next_piece_;
  records_.clear();
  return OkStatus();
}

Status IncrementMaker::AddHead(const BackupRecord& record) {
  if (record.kind != (stream_ ? BackupRecordKind::kIncrement : BackupRecordKind::kStream))
    return DataLoss("backup: the stream has no head");
  PutBackupRecord(&records_, record);
  if (!stream_) {
    QR_ASSIGN_OR_RETURN(stream_, DecodeBackupStream(record.bytes));
    return OkStatus();
  }
  IncrementProgress progress{.stream = *stream_, .first_piece = next_piece_};
  QR_ASSIGN_OR_RETURN(progress.head, DecodeIncrementHead(record.bytes));
  // The first piece has the partitioner, and the others need not repeat it.
  progress.head.partitioner.clear();
  if (progress.head.since != Timestamp() && progress.head.since != options_.since)
    return DataLoss("backup: the stream builds upon a timestamp that was not asked for");
  for (const BackupTime& time : options_.times ? options_.times() : std::vector<BackupTime>()) {
    if (time.index <= progress.stream.index)
      PutBackupRecord(&records_, {BackupRecordKind::kTime, EncodeBackupTime(time)});
  }
  progress_ = std::move(progress);
  return OkStatus();
}

Status IncrementMaker::NoteChunk(std::string_view chunk, IncrementProgress* progress) {
  QR_ASSIGN_OR_RETURN(const std::optional<QuadChunk> quads, ParseQuadChunk(chunk));
  if (quads) {
    const bool empty = quads->writes == txn::EncodeWriteSet({});
    has_quads_ |= !empty;
    return NoteQuads(*quads, empty, progress);
  }
  // The rows are stored as they come, so this program need not know their table.
  QR_ASSIGN_OR_RETURN(SnapshotChunk decoded, DecodeSnapshotChunk(chunk));
  const std::optional<SnapshotTableRows> rows = TableRowsOf(std::move(decoded));
  if (!rows || rows->table == kTransactionTableId)
    return DataLoss("backup: an increment has a chunk without quads, sessions or records");
  for (const std::string& row : rows->encoded) tables_digest_.Add(Fingerprint(row));
  return OkStatus();
}

Status IncrementMaker::NoteQuads(const QuadChunk& chunk, bool empty, IncrementProgress* progress) {
  if (!chunk.through || *chunk.through < progress->through || *chunk.through > kShardBucketCount)
    return DataLoss("backup: a chunk does not go on at bucket ", progress->through);
  const BucketRange passed{progress->through, *chunk.through};
  progress->through = passed.end;
  if (chunk.since) {
    if (*chunk.since == progress->head.since) return OkStatus();
    return DataLoss("backup: a chunk has the toggles since another timestamp than its stream");
  }
  progress->has_gap |= !empty || passed.begin < passed.end;
  if (passed.begin == passed.end) return OkStatus();
  if (!progress->copied.empty() && progress->copied.back().end == passed.begin) {
    progress->copied.back().end = passed.end;
  } else {
    progress->copied.push_back(passed);
  }
  return OkStatus();
}

std::optional<IncrementMaker::Piece> IncrementMaker::Take() {
  if (ready_.empty()) return std::nullopt;
  Piece piece = std::move(ready_.front());
  ready_.pop_front();
  return piece;
}

}  // namespace quadraft::store
