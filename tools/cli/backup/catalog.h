// Which backups a store has. Each is numbered, and is a folder of pieces (store/backup/record.h)
// with a note at its beginning and, once it is whole, one at its end:
//
//   000001/begin.json  000001/00000000.piece  000001/00000001.piece  000001/end.json
//   000002/...                       may build upon 000001: what has changed since
//   log/00000000000000000120.piece   entries of the log, from that index on
#ifndef QUADRAFT_TOOLS_CLI_BACKUP_CATALOG_H_
#define QUADRAFT_TOOLS_CLI_BACKUP_CATALOG_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "tools/cli/backup/store.h"

namespace quadraft::cli {

// What end.json says.
struct BackupEnd {
  uint64_t upon = 0;         // The backup that this one builds upon; 0: it is full.
  uint64_t first_piece = 0;  // Those before it are of streams that came to nothing.
  uint64_t pieces = 0;       // One more than the number of the last.
  uint64_t index = 0, term = 0, shards = 1;
  int64_t unix_ms = 0;  // When it was begun.
  uint64_t quads = 0;
  std::string digest;  // Of them (store/state/graph_state.h).
  std::string cluster, program;
};
std::string EncodeBackupEnd(const BackupEnd& end);
StatusOr<BackupEnd> DecodeBackupEnd(std::string_view text);  // DataLoss.

struct Backup {
  uint64_t number = 0;
  std::vector<uint64_t> pieces;  // That are there, ascending.
  uint64_t bytes = 0;            // Of them.
  std::string begun_cluster;     // Of which cluster it is, and
  uint64_t begun_upon = 0;       // upon which backup it was to build.
  uint64_t begun_first_piece = 0;
  std::optional<BackupEnd> end;  // Nothing: it was not finished, or
  Status damage;                 // a note of it cannot be read.
  // Another try goes on behind its last piece.
  bool IsBrokenOff() const { return !end && damage.ok() && !pieces.empty(); }
};

struct Catalog {
  std::map<uint64_t, Backup> backups;
  std::map<uint64_t, uint64_t> log;  // First index of each archived piece, and its size.

  const Backup* Last() const { return backups.empty() ? nullptr : &backups.rbegin()->second; }
  const Backup* LastWhole() const;
  // Those that have to be read for this one, the full one first. DataLoss: one of them is missing.
  StatusOr<std::vector<const Backup*>> ChainOf(uint64_t number) const;
};
Task<StatusOr<Catalog>> ReadCatalog(BackupStore& store);

// The last archived entry and the last time that the archive knows. Both are zero without a log.
struct LogEnd {
  uint64_t index = 0;
  int64_t unix_ms = 0;
};
// Reads the last piece of the log. DataLoss: it is damaged.
Task<StatusOr<LogEnd>> ReadLogEnd(BackupStore& store, const Catalog& catalog);

std::string PieceName(uint64_t backup, uint64_t piece);
std::string BeginName(uint64_t backup);
std::string EndName(uint64_t backup);
std::string LogPieceName(uint64_t first_index);
std::string EncodeBackupBegin(const std::string& cluster, uint64_t upon, uint64_t first_piece);

std::string TimeText(int64_t unix_ms);  // "2026-12-22T10:47:56Z".
// Reads RFC 3339, also with a blank for the 'T' and without the seconds. A time without an offset
// is in UTC.
std::optional<int64_t> ParseTimeText(const std::string& text);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_BACKUP_CATALOG_H_
