// What a backup is made of: the records that a node streams, in pieces that are stored
// (store/FORMAT.md, section 4).
//
// A backup is what a replica that has nothing, or the state of an earlier backup, would be sent:
// snapshot chunks. When a stream broke off, the next one builds upon what it brought, as with a
// replica. Between backups the entries of the log may be kept, too.
//
//   PutBackupRecord(&bytes, {BackupRecordKind::kChunk, chunk});
//   while (true) {
//     QR_ASSIGN_OR_RETURN(const bool whole, GetBackupRecord(&bytes, &record));
//     if (!whole) break;
//     ...
//   }
#ifndef QUADRAFT_STORE_BACKUP_RECORD_H_
#define QUADRAFT_STORE_BACKUP_RECORD_H_

#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/hash.h"
#include "core/base/ids.h"
#include "core/base/status.h"

namespace quadraft::store {

enum class BackupRecordKind : char {
  kStream = 'S',  // A stream begins: BackupStream.
  kChunk = 'C',   // store/state/snapshot_chunk.h.
  kBase = 'B',    // What has come so far, for who goes on later: store/state/snapshot_base.h.
  kEntry = 'E',   // A committed entry of the log: BackupEntry.
  kTime = 'T',    // All entries before this record had been committed then: BackupTime.
  // The rest belong to increments (increment_maker.h).
  kIncrement = 'I',  // It follows kStream: IncrementHead.
  kProgress = 'P',   // It ends a piece: IncrementProgress.
  kFailure = 'X',    // It ends a stream that cannot go on, and is never stored.
};

struct BackupRecord {
  BackupRecordKind kind = BackupRecordKind::kChunk;
  std::string_view bytes;
};
inline constexpr uint64_t kBackupRecordBytesMax = 256u << 20;

void PutBackupRecord(std::string* out, const BackupRecord& record);
// Takes one record from the front. False: it is not all there, and *in is as it was. DataLoss: it
// is none.
StatusOr<bool> GetBackupRecord(std::string_view* in, BackupRecord* record);

// The state that a stream is of.
struct BackupStream {
  LogIndex index;
  RaftTerm term;
  int64_t unix_ms = 0;  // When it was begun.
  uint32_t shards = 1;  // Of its cluster.
  // A number of this cluster alone; empty: it has none yet, and later backups cannot build upon
  // this one.
  std::string cluster;
  std::string program;  // That sends it: "0.3.0".
  friend bool operator==(const BackupStream&, const BackupStream&) = default;
};
std::string EncodeBackupStream(const BackupStream& stream);
StatusOr<BackupStream> DecodeBackupStream(std::string_view bytes);  // DataLoss.

struct BackupEntry {
  LogIndex index;
  RaftTerm term;
  uint8_t kind = 0;  // raft::EntryKind.
  std::string_view payload;
};
std::string EncodeBackupEntry(const BackupEntry& entry);
// DataLoss. Its payload is a part of `bytes`.
StatusOr<BackupEntry> DecodeBackupEntry(std::string_view bytes);

struct BackupTime {
  int64_t unix_ms = 0;
  LogIndex index;  // The last entry that was committed.
};
// A time record with this value says that the archive was interrupted here: the entries up to the
// next time record may have been committed at any moment since the previous one.
inline constexpr int64_t kArchiveInterrupted = 0;
std::string EncodeBackupTime(const BackupTime& time);
StatusOr<BackupTime> DecodeBackupTime(std::string_view bytes);  // DataLoss.

struct IncrementHead {
  // The increment has the toggles above this timestamp. Zero means that it is a full backup.
  Timestamp since;
  // The content of the dataset at the stream's index.
  uint64_t quads = 0;
  Hash128 digest;
  // This is Partitioner::encoded, which says what the buckets of the increment mean.
  std::string partitioner;
  friend bool operator==(const IncrementHead&, const IncrementHead&) = default;
};
std::string EncodeIncrementHead(const IncrementHead& head);
// Returns DataLoss if `bytes` are malformed.
StatusOr<IncrementHead> DecodeIncrementHead(std::string_view bytes);

std::string EncodeBackupFailure(const Status& failure);
// Returns the failure, or DataLoss if `bytes` are malformed.
Status DecodeBackupFailure(std::string_view bytes);

// Records as they are stored: compressed, and with a fingerprint over all of it. Its head has room
// for the encryption of what follows.
std::string EncodeBackupPiece(uint64_t number, std::string_view records);
// Does the same in the format of increments, which older programs refuse.
std::string EncodeIncrementPiece(uint64_t number, std::string_view records);
// DataLoss: it is damaged, or another piece. Unimplemented: of a newer program.
StatusOr<std::string> DecodeBackupPiece(std::string_view piece, uint64_t number);

// Returns `records` as one Zstandard frame. A sequence of such frames is a valid HTTP body with the
// content coding zstd.
std::string CompressBackupRecords(std::string_view records);

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_BACKUP_RECORD_H_
