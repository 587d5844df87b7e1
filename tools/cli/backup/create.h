// Takes one backup of a running cluster.
#ifndef QUADRAFT_TOOLS_CLI_BACKUP_CREATE_H_
#define QUADRAFT_TOOLS_CLI_BACKUP_CREATE_H_

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "tools/cli/backup/catalog.h"
#include "tools/cli/common/commands.h"

namespace quadraft::cli {

// A backup takes as long as it takes.
constexpr Duration kNoDeadline = seconds(30L * 24 * 60 * 60);

// Runs before the first piece of data goes to an empty place, so that the cluster can learn of the
// place even if the backup never ends.
using FirstBackupHook = std::function<Task<void>()>;

// Goes on with one that was broken off. Unless `full`, or nothing is there to build upon, it is
// what has changed since the last one. Errors leave what has come for the next try. Returns its
// number. A full backup is refused if `checked_folder` is given and has no room for it.
Task<StatusOr<uint64_t>> CreateBackup(Env& env, BackupStore& store,
                                      std::vector<std::string> endpoints, bool full,
                                      bool shows_progress, FirstBackupHook on_first = nullptr,
                                      std::string_view checked_folder = {});

struct BackupSources {
  // In the order in which to ask them: followers, then the leader.
  std::vector<std::string> endpoints;
  std::string cluster;  // Its number; empty: not known.
  // A node has said that the cluster's data is encrypted.
  bool encrypted = false;
  // This is zero if no node has counted them.
  uint64_t quads = 0;
};
// FailedPrecondition: the catalog has another cluster's backups, which would be mixed up with this
// one's, and removed for them.
// Unavailable: no node answers.
Task<StatusOr<BackupSources>> SourcesOf(Env& env, std::vector<std::string> endpoints,
                                        const Catalog& catalog);

// Returns FailedPrecondition if an encrypted cluster would get a plain backup without --plain.
Status CheckProtection(const BackupStore& store, const BackupSources& sources);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_BACKUP_CREATE_H_
