// The command `quadraft backup prune`. prune.h decides what it deletes.
#ifndef QUADRAFT_TOOLS_CLI_BACKUP_PRUNE_COMMAND_H_
#define QUADRAFT_TOOLS_CLI_BACKUP_PRUNE_COMMAND_H_

#include "tools/cli/common/commands.h"

namespace quadraft::cli {

// Returns the exit code.
int RunPrune(const BackupOptions& options);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_BACKUP_PRUNE_COMMAND_H_
