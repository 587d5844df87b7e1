// Chooses the backups, increments and pieces of the archived log that a restore reads.
#ifndef QUADRAFT_TOOLS_CLI_BACKUP_RESTORE_PLAN_H_
#define QUADRAFT_TOOLS_CLI_BACKUP_RESTORE_PLAN_H_

#include <cstdint>
#include <map>
#include <memory>
#include <vector>

#include "tools/cli/backup/erasure_restore.h"
#include "tools/cli/backup/restore.h"
#include "tools/cli/backup/timeline.h"

namespace quadraft::cli {

// A restore reads these parts in this order.
struct RestorePlan {
  uint64_t number = 0;
  std::vector<Backup> chain;
  std::map<uint64_t, uint64_t> log;
  bool log_left_out = false;
  // If any increment is read, these are `chain` and the increments after it, up to `moment`.
  std::vector<Link> links;
  store::RestoredMoment moment;
  Status archive_damage;
  PlannedErasures erasures;
  const BackupEnd& end() const { return *chain.back().end; }
  // Returns what is known of the result before anything is restored.
  RestoreResult Outline() const {
    const bool has_increments = links.size() > chain.size();
    return {.number = number,
            .log_left_out = log_left_out,
            .increments_until_ms = has_increments ? moment.unix_ms : 0,
            .archive_damage = archive_damage,
            .increments_before_ms = has_increments ? moment.before_unix_ms : 0,
            .backup = end()};
  }
};

StatusOr<std::unique_ptr<BackupStore>> OpenRestoreSource(Env& env, const RestoreRequest& request);

// These return true if the request has --to-index and --to-time, respectively.
bool WantsIndex(const RestoreRequest& request);
bool WantsTime(const RestoreRequest& request);

Task<StatusOr<RestorePlan>> PlanRestore(Env& env, const RestoreRequest& request);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_BACKUP_RESTORE_PLAN_H_
