// The verbs of `quadraft backup`, and its flags for keys and privacy.
#ifndef QUADRAFT_TOOLS_CLI_BACKUP_FLAGS_H_
#define QUADRAFT_TOOLS_CLI_BACKUP_FLAGS_H_

#include <string>
#include <vector>

#include "tools/cli/common/commands.h"

namespace quadraft::cli {

std::vector<std::string> BackupVerbs();
std::string BackupVerbsHelp();

void AddBackupProtectionFlags(CLI::App* backup, BackupOptions* options);

// Adds --dataset and --as. The command must have --into already.
void AddBackupDatasetFlags(CLI::App* backup, BackupOptions* options);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_BACKUP_FLAGS_H_
