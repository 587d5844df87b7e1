// Deletes the old backups of a place, and the part of the archive that only they need. This is the
// work of `backup prune`, and of `backup schedule` after each backup.
//
//   QR_CO_ASSIGN_OR_RETURN(const PrunePlan plan, co_await PlanPrune(store, {.keep = 48}));
//   QR_CO_RETURN_IF_ERROR(co_await Prune(store, plan));
//
// Pruning takes no lock, so it never makes a running schedule miss a backup. That is safe because
// a writer builds only upon the newest whole backup, which always stays, and adds to the archive
// only at its end.
#ifndef QUADRAFT_TOOLS_CLI_BACKUP_PRUNE_H_
#define QUADRAFT_TOOLS_CLI_BACKUP_PRUNE_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "tools/cli/backup/store.h"

namespace quadraft::cli {

// Says which backups are wanted. Those that they build upon stay too.
struct Retention {
  // If this is not zero, the backup with this number and all later ones are wanted.
  uint64_t before = 0;
  // Otherwise the newest `keep` backups that can be restored are wanted.
  uint64_t keep = 1;
};

struct PrunePlan {
  // The first wanted backup, and the older ones that stay because a wanted one builds upon them.
  uint64_t first_wanted = 0;
  std::vector<uint64_t> bases;
  // The backups that are deleted, in ascending order.
  std::vector<uint64_t> backups;
  uint64_t log_pieces = 0, increments = 0;
  // The size of the deleted pieces.
  uint64_t bytes = 0;
  // The archived log ends before the oldest backup that stays. A running schedule may then still
  // store entries from before that backup.
  bool log_lags = false;
  // This names a piece of the log that stays with its older entries because it cannot be read, and
  // says why. It is empty if there is none.
  std::string unreadable;

  // A piece of the log may have entries on both sides of the oldest backup that stays. This piece
  // has the later ones, and takes its place.
  struct LogTail {
    uint64_t first_index = 0;
    std::string piece;
  };
  std::optional<LogTail> log_tail;
  // The names of all other objects that are deleted, after the closing notes of `backups`.
  std::vector<std::string> names;
};

// Changes nothing. Returns FailedPrecondition unless the first wanted backup can be restored.
Task<StatusOr<PrunePlan>> PlanPrune(BackupStore& store, Retention retention);

// Reads the first wanted backup and its bases, if the plan deletes any backup. Returns
// FailedPrecondition if a piece is damaged. A schedule leaves this out, because it would read whole
// backups in every turn.
Task<Status> CheckFirstWantedBackup(BackupStore& store, const PrunePlan& plan);

// After a failure or a crash at any point, every backup that is listed as whole can still be
// restored, and the same retention finishes the work.
Task<Status> Prune(BackupStore& store, const PrunePlan& plan);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_BACKUP_PRUNE_H_
