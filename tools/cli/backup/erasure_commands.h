// The steps of `quadraft backup` that concern erasures. Each returns an exit code.
#ifndef QUADRAFT_TOOLS_CLI_BACKUP_ERASURE_COMMANDS_H_
#define QUADRAFT_TOOLS_CLI_BACKUP_ERASURE_COMMANDS_H_

#include <string>
#include <vector>

#include "tools/cli/backup/erasure_place.h"
#include "tools/cli/backup/store.h"
#include "tools/cli/common/commands.h"

namespace quadraft::cli {

// Returns the options of a copier for a command, whose warnings go to standard error.
ErasureCopier::Options CopierOptionsOf(const BackupOptions& options,
                                       std::vector<std::string> endpoints);

// Returns InvalidArgument if --erased, --foreign or --keep-expired does not fit the verb.
Status CheckErasureFlags(const BackupOptions& options);

// Copies the erasure list to the place of a backup that has just been stored.
Task<int> CopyErasuresAfterBackup(Env& env, BackupStore& store, const BackupOptions& options,
                                  std::vector<std::string> endpoints);

// These run the verbs `confirm` and `expire`.
Task<int> ConfirmErasures(Env& env, const BackupOptions& options,
                          std::vector<std::string> endpoints);
Task<int> ExpireErasedBackups(Env& env, const BackupOptions& options,
                              std::vector<std::string> endpoints);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_BACKUP_ERASURE_COMMANDS_H_
