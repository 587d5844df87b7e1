#include "store/backup/record.h"

#include <zstd.h>

#include <utility>

#include "core/base/bytes.h"
#include "core/base/hash.h"

namespace quadraft::store {
namespace {

constexpr std::string_view kMagic = "QRBK";
constexpr char kFormat = 1, kIncrementFormat = 2, kNotEncrypted = 0, kZstd = 1;
// Records of terms shrink seven times with it; the next levels give little more and take twice as
// long.
constexpr int kZstdLevel = 1;
constexpr uint64_t kPieceBytesMax = uint64_t{1} << 30;  // Of the records of one.

bool IsKind(char kind) { return std::string_view("SCBETIPX").find(kind) != std::string_view::npos; }

Hash128 FingerprintOf(std::string_view head, std::string_view body) {
  Hash128 sum = Fingerprint(head);
  sum.Add(Fingerprint(body));
  return sum;
}

std::string EncodePieceAs(char format, uint64_t number, std::string_view records) {
  std::string head(kMagic);
  head += {format, kNotEncrypted, kZstd, 0};
  PutFixed<uint64_t>(&head, number);
  PutFixed<uint64_t>(&head, records.size());
  const std::string body = CompressBackupRecords(records);
  const Hash128 sum = FingerprintOf(head, body);
  PutFixed<uint64_t>(&head, sum.high);
  PutFixed<uint64_t>(&head, sum.low);
  return head + body;
}

}  // namespace

void PutBackupRecord(std::string* out, const BackupRecord& record) {
  out->push_back(static_cast<char>(record.kind));
  PutLengthPrefixed(out, record.bytes);
}

StatusOr<bool> GetBackupRecord(std::string_view* in, BackupRecord* record) {
  constexpr size_t kLengthBytesMax = 10;
  if (in->empty()) return false;
  if (!IsKind(in->front()))
    return DataLoss("backup: no record begins with byte ", static_cast<int>(in->front()));
  std::string_view rest = in->substr(1);
  uint64_t length = 0;
  if (!GetVarint(&rest, &length)) {
    if (in->size() > kLengthBytesMax) return DataLoss("backup: a record's length is malformed");
    return false;
  }
  if (length > kBackupRecordBytesMax) return DataLoss("backup: a record of ", length, " bytes");
  if (rest.size() < length) return false;
  *record = {static_cast<BackupRecordKind>(in->front()), rest.substr(0, length)};
  *in = rest.substr(length);
  return true;
}

std::string EncodeBackupStream(const BackupStream& stream) {
  std::string out;
  for (const uint64_t number : {stream.index.value(), stream.term.value(),
                                static_cast<uint64_t>(stream.unix_ms), uint64_t{stream.shards}})
    PutVarint(&out, number);
  PutLengthPrefixed(&out, stream.cluster);
  PutLengthPrefixed(&out, stream.program);
  return out;
}

StatusOr<BackupStream> DecodeBackupStream(std::string_view bytes) {
  uint64_t index = 0, term = 0, unix_ms = 0, shards = 0;
  std::string_view cluster, program;
  if (!GetVarint(&bytes, &index) || !GetVarint(&bytes, &term) || !GetVarint(&bytes, &unix_ms) ||
      !GetVarint(&bytes, &shards) || shards > UINT32_MAX || !GetLengthPrefixed(&bytes, &cluster) ||
      !GetLengthPrefixed(&bytes, &program)) {
    return DataLoss("backup: the head of a stream is malformed");
  }
  // A newer program may say more.
  return BackupStream{LogIndex(index),
                      RaftTerm(term),
                      static_cast<int64_t>(unix_ms),
                      static_cast<uint32_t>(shards),
                      std::string(cluster),
                      std::string(program)};
}

std::string EncodeBackupEntry(const BackupEntry& entry) {
  std::string out;
  PutVarint(&out, entry.index.value());
  PutVarint(&out, entry.term.value());
  out.push_back(static_cast<char>(entry.kind));
  return out.append(entry.payload);
}

StatusOr<BackupEntry> DecodeBackupEntry(std::string_view bytes) {
  uint64_t index = 0, term = 0;
  if (!GetVarint(&bytes, &index) || !GetVarint(&bytes, &term) || bytes.empty())
    return DataLoss("backup: an entry is malformed");
  return BackupEntry{LogIndex(index), RaftTerm(term), static_cast<uint8_t>(bytes.front()),
                     bytes.substr(1)};
}

std::string EncodeBackupTime(const BackupTime& time) {
  std::string out;
  PutVarint(&out, static_cast<uint64_t>(time.unix_ms));
  PutVarint(&out, time.index.value());
  return out;
}

StatusOr<BackupTime> DecodeBackupTime(std::string_view bytes) {
  uint64_t unix_ms = 0, index = 0;
  if (!GetVarint(&bytes, &unix_ms) || !GetVarint(&bytes, &index))
    return DataLoss("backup: a time is malformed");
  return BackupTime{static_cast<int64_t>(unix_ms), LogIndex(index)};
}

std::string EncodeIncrementHead(const IncrementHead& head) {
  std::string out;
  PutVarint(&out, head.since.value());
  PutVarint(&out, head.quads);
  PutFixed<uint64_t>(&out, head.digest.high);
  PutFixed<uint64_t>(&out, head.digest.low);
  if (!head.partitioner.empty()) PutLengthPrefixed(&out, head.partitioner);
  return out;
}

StatusOr<IncrementHead> DecodeIncrementHead(std::string_view bytes) {
  IncrementHead head;
  uint64_t since = 0;
  std::string_view partitioner;
  if (!GetVarint(&bytes, &since) || !GetVarint(&bytes, &head.quads) ||
      !GetFixed(&bytes, &head.digest.high) || !GetFixed(&bytes, &head.digest.low) ||
      (!bytes.empty() && !GetLengthPrefixed(&bytes, &partitioner)))
    return DataLoss("backup: the head of an increment is malformed");
  head.since = Timestamp(since);
  head.partitioner = partitioner;
  return head;
}

std::string EncodeBackupFailure(const Status& failure) {
  return static_cast<char>(failure.code()) + Message(failure);
}

Status DecodeBackupFailure(std::string_view bytes) {
  constexpr auto kCodeMax = static_cast<char>(absl::StatusCode::kUnauthenticated);
  if (bytes.empty() || bytes.front() <= 0 || bytes.front() > kCodeMax)
    return DataLoss("backup: the report of a failure is malformed");
  return {static_cast<absl::StatusCode>(bytes.front()), Absl(bytes.substr(1))};
}

std::string CompressBackupRecords(std::string_view records) {
  std::string out(ZSTD_compressBound(records.size()), '\0');
  out.resize(ZSTD_compress(out.data(), out.size(), records.data(), records.size(), kZstdLevel));
  return out;
}

std::string EncodeBackupPiece(uint64_t number, std::string_view records) {
  return EncodePieceAs(kFormat, number, records);
}

std::string EncodeIncrementPiece(uint64_t number, std::string_view records) {
  return EncodePieceAs(kIncrementFormat, number, records);
}

StatusOr<std::string> DecodeBackupPiece(std::string_view piece, uint64_t number) {
  const std::string_view whole = piece;
  uint64_t found = 0, length = 0;
  Hash128 sum;
  if (!piece.starts_with(kMagic)) return DataLoss("this is not a piece of a backup");
  piece.remove_prefix(kMagic.size());
  if (piece.size() < 4) return DataLoss("a piece of a backup is cut short");
  const char format = piece[0], encryption = piece[1], compression = piece[2];
  piece.remove_prefix(4);
  if (!GetFixed(&piece, &found) || !GetFixed(&piece, &length))
    return DataLoss("a piece of a backup is cut short");
  const std::string_view head = whole.substr(0, whole.size() - piece.size());
  if (!GetFixed(&piece, &sum.high) || !GetFixed(&piece, &sum.low))
    return DataLoss("a piece of a backup is cut short");
  if (FingerprintOf(head, piece) != sum)
    return DataLoss("a piece of a backup is damaged: its fingerprint does not match");
  if ((format != kFormat && format != kIncrementFormat) || encryption != kNotEncrypted ||
      compression != kZstd) {
    return Unimplemented("a piece of a backup has format ", static_cast<int>(format),
                         ", encryption ", static_cast<int>(encryption), ", compression ",
                         static_cast<int>(compression), ": a newer program wrote it");
  }
  if (found != number) return DataLoss("this is piece ", found, " of a backup, and not ", number);
  if (length > kPieceBytesMax) return DataLoss("a piece of a backup would have ", length, " bytes");
  std::string records(length, '\0');
  if (ZSTD_decompress(records.data(), records.size(), piece.data(), piece.size()) != length)
    return DataLoss("a piece of a backup cannot be unpacked");
  return records;
}

}  // namespace quadraft::store
