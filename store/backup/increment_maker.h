// Turns one answer to GET /backup/ranges into pieces of an increment (store/FORMAT.md, section 4).
// A full backup of a stamped cluster is an increment upon nothing.
//
//   IncrementMaker maker({.cluster = id, .since = last, .next_piece = n, .stored = progress});
//   Get("/backup/ranges", maker.Query(), [&](bytes) { return maker.Feed(bytes); });
//   while (auto piece = maker.Take()) { Store(*piece); progress = piece->progress; }
//
// Each piece ends with the progress so far, from which another request or process can go on.
#ifndef QUADRAFT_STORE_BACKUP_INCREMENT_MAKER_H_
#define QUADRAFT_STORE_BACKUP_INCREMENT_MAKER_H_

#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/shard/bucket.h"
#include "store/backup/piece_maker.h"
#include "store/backup/record.h"

namespace quadraft::store {

struct IncrementProgress {
  BackupStream stream;
  IncrementHead head;
  // The increment begins with this piece. Earlier ones belong to attempts that came to nothing.
  uint64_t first_piece = 0;
  // All lower buckets are complete.
  uint32_t through = 0;
  // These buckets came without toggles, and replace what earlier backups have of them.
  std::vector<BucketRange> copied;
  // Some quads came without toggles, so the moments inside the increment cannot be restored.
  bool has_gap = false;

  bool complete() const { return through == kShardBucketCount; }
  // The records come before the first bucket, so only a stream that has passed one can be resumed.
  bool can_resume() const { return through > 0 && !complete(); }
  // Returns true if a restore needs no earlier backup.
  bool is_full() const { return copied == std::vector<BucketRange>{{0, kShardBucketCount}}; }
  friend bool operator==(const IncrementProgress&, const IncrementProgress&) = default;
};
std::string EncodeIncrementProgress(const IncrementProgress& progress);
// Returns DataLoss if `bytes` are malformed.
StatusOr<IncrementProgress> DecodeIncrementProgress(std::string_view bytes);
// Returns the progress with which the records of a piece end, or nullopt for another kind of piece.
StatusOr<std::optional<IncrementProgress>> ProgressOfPiece(std::string_view records);

class IncrementMaker {
 public:
  struct Options {
    // The cluster and the timestamp of the backup to build upon. Zero asks for a full backup.
    std::string cluster;
    Timestamp since;
    uint64_t next_piece = 0;
    // The progress of the piece before `next_piece`. The stream goes on there if it can.
    std::optional<IncrementProgress> stored;
    // If this is set, it is called when the head has come. The times that it returns are stored.
    std::function<std::vector<BackupTime>()> times;
    size_t piece_bytes = PieceMaker::kPieceBytes;
  };
  struct Piece {
    uint64_t number = 0;
    std::string bytes;
    IncrementProgress progress;
  };
  explicit IncrementMaker(Options options);

  // Returns the query string of the request. Call it before Feed.
  std::string Query() const;
  // Returns the error that the node reports, or DataLoss if the bytes are no such stream. After
  // NotFound the versions are gone, and the next request must begin a new increment.
  Status Feed(std::string_view bytes);
  bool has_pieces() const { return !ready_.empty(); }
  std::optional<Piece> Take();

  // This is absent until the head has come.
  const std::optional<IncrementProgress>& progress() const { return progress_; }
  bool complete() const { return progress_ && progress_->complete(); }
  uint64_t bytes_fed() const { return bytes_fed_; }
  // These two describe what this object was fed. The second covers the side tables.
  bool has_quads() const { return has_quads_; }
  const Hash128& tables_digest() const { return tables_digest_; }

 private:
  Status Add(const BackupRecord& record);
  Status AddHead(const BackupRecord& record);
  static Status NoteQuads(const QuadChunk& chunk, bool empty, IncrementProgress* progress);
  Status NoteChunk(std::string_view chunk, IncrementProgress* progress);

  const Options options_;
  uint64_t next_piece_;
  // The first record of a stream, until its head follows.
  std::optional<BackupStream> stream_;
  std::optional<IncrementProgress> progress_;
  // The beginning of a record, and the records of the next piece.
  std::string unread_, records_;
  std::deque<Piece> ready_;
  uint64_t bytes_fed_ = 0;
  bool has_quads_ = false;
  Hash128 tables_digest_;
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_BACKUP_INCREMENT_MAKER_H_
