// From the bytes that a node streams to pieces of a backup, each with a note of how far everything
// has come, for who goes on later.
#ifndef QUADRAFT_STORE_BACKUP_PIECE_MAKER_H_
#define QUADRAFT_STORE_BACKUP_PIECE_MAKER_H_

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "store/backup/record.h"
#include "store/state/snapshot_chunk.h"

namespace quadraft::store {

class PieceMaker {
 public:
  static constexpr size_t kPieceBytes = 16u << 20;  // Of records, before they are compressed.

  struct Piece {
    uint64_t number = 0;
    std::string bytes;
  };

  explicit PieceMaker(uint64_t first_piece, size_t piece_bytes = kPieceBytes)
      : piece_bytes_(piece_bytes), next_piece_(first_piece) {}

  // DataLoss: this is no stream of a node.
  Status Feed(std::string_view bytes);
  // What is ready to be stored; nothing: more has to come.
  std::optional<Piece> Take();
  bool has_pieces() const { return !ready_.empty(); }

  // Of the stream: nothing until its head was there.
  const std::optional<BackupStream>& stream() const { return stream_; }
  // What it builds upon; nothing: not known yet, or the cluster has several shards.
  const std::optional<BaseParts>& builds_upon() const { return builds_upon_; }
  const std::optional<SnapshotEnd>& end() const { return end_; }
  uint64_t next_piece() const { return next_piece_; }
  uint64_t bytes_fed() const { return bytes_fed_; }
  // This is the share of the subjects that are IRIs, which come before the blank nodes.
  double share_done() const;

 private:
  Status Add(const BackupRecord& record);
  Status Note(std::string_view chunk);
  void EndPiece();

  const size_t piece_bytes_;
  uint64_t next_piece_;
  std::string unread_;   // The beginning of a record.
  std::string records_;  // Of the piece at hand.
  std::deque<Piece> ready_;
  std::optional<BackupStream> stream_;
  std::optional<BaseParts> builds_upon_;
  std::optional<SnapshotEnd> end_;
  BaseParts base_;  // What has come, of earlier streams, too. Empty: that cannot be said.
  Place through_ = 0;
  uint64_t bytes_fed_ = 0;
};

// What the last record of a piece says has come until then; nothing: it says nothing.
StatusOr<std::optional<std::string>> BaseOfPiece(std::string_view records);

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_BACKUP_PIECE_MAKER_H_
