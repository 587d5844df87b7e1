// Which backups a store has. Each is numbered, and is a folder of pieces (store/backup/record.h)
// with a note at its beginning and, once it is whole, one at its end:
//
//   000001/begin.json  000001/00000000.piece  000001/00000001.piece  000001/end.json
//   000002/...                       may build upon 000001: what has changed since
//   log/00000000000000000120.piece   entries of the log, from that index on
//   log/FROM-TIME-TO-TIME.untimed    the entries in (FROM, TO] were archived late
//   increments/UNTIL-SINCE-TIME-0-end.piece   in a stamped cluster, the toggles in (SINCE, UNTIL]
#ifndef QUADRAFT_TOOLS_CLI_BACKUP_CATALOG_H_
#define QUADRAFT_TOOLS_CLI_BACKUP_CATALOG_H_

#include <compare>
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
  // The backup is in the format of increments, and the other two are those of its progress
  // (store/backup/increment_maker.h).
  bool by_ranges = false;
  uint64_t since = 0;
  bool has_gap = false;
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

// The names of an archived increment's pieces say all of this, so that a listing needs no reads.
struct IncrementId {
  uint64_t until = 0, since = 0;
  int64_t unix_ms = 0;
  friend auto operator<=>(const IncrementId&, const IncrementId&) = default;
};
struct ArchivedIncrement {
  // The names of the pieces that are there, by number, and their size.
  std::map<uint64_t, std::string> pieces;
  uint64_t bytes = 0;
  // These also include the pieces that failed attempts have left.
  std::vector<std::string> names;
  // The number of pieces, or zero if the last one is missing.
  uint64_t count = 0;
  bool has_gap = false;
  bool complete() const {
    return count != 0 && pieces.size() == count && pieces.rbegin()->first + 1 == count;
  }
};

// The last archived entry and the last time that the archive knows. Both are zero without a log.
struct LogEnd {
  uint64_t index = 0;
  int64_t unix_ms = 0;
};
// The log was not being archived between these two points, so the entries between them have no
// times. The pieces say the same, but a listing does not read them.
struct LogInterruption {
  LogEnd from, to;
};

struct Catalog {
  std::map<uint64_t, Backup> backups;
  std::map<uint64_t, uint64_t> log;  // First index of each archived piece, and its size.
  std::map<IncrementId, ArchivedIncrement> increments;
  // The key is the name of the note.
  std::map<std::string, LogInterruption> interruptions;

  // Returns the newest complete increment.
  std::optional<IncrementId> LastIncrement() const;
  const Backup* Last() const { return backups.empty() ? nullptr : &backups.rbegin()->second; }
  const Backup* LastWhole() const;
  // Those that have to be read for this one, the full one first. DataLoss: one of them is missing.
  StatusOr<std::vector<const Backup*>> ChainOf(uint64_t number) const;
};
// Returns what the names of objects and their sizes say. No backup has its notes in the result.
Catalog CatalogOfNames(const std::map<std::string, uint64_t>& names);
// Also works while another command deletes backups.
Task<StatusOr<Catalog>> ReadCatalog(BackupStore& store);

// Reads the last piece of the log. DataLoss: it is damaged.
Task<StatusOr<LogEnd>> ReadLogEnd(BackupStore& store, const Catalog& catalog);

std::string PieceName(uint64_t backup, uint64_t piece);
std::string BeginName(uint64_t backup);
std::string EndName(uint64_t backup);
std::string LogPieceName(uint64_t first_index);
std::string InterruptionName(const LogInterruption& stretch);
std::string IncrementPieceName(const IncrementId& id, uint64_t piece, bool last, bool has_gap);
std::string EncodeBackupBegin(const std::string& cluster, uint64_t upon, uint64_t first_piece);

// Returns a sentence for the operator, without a full stop.
std::string InterruptionText(const LogInterruption& stretch);

std::string TimeText(int64_t unix_ms);  // "2026-12-22T10:47:56Z".
// Reads RFC 3339, also with a blank for the 'T' and without the seconds. A time without an offset
// is in UTC.
std::optional<int64_t> ParseTimeText(const std::string& text);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_BACKUP_CATALOG_H_
