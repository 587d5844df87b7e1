// The commands for encryption, erasure and audit reports. They are added after all others, so they
// may add a subcommand to an existing command. Its runner has a key such as "audit report".
#ifndef QUADRAFT_TOOLS_CLI_PROTECTION_COMMANDS_H_
#define QUADRAFT_TOOLS_CLI_PROTECTION_COMMANDS_H_

#include "tools/cli/applications/commands.h"

namespace quadraft::cli {

void AddKeysCommands(CLI::App* app, const AddCommonOptions& common, CommandRunners* runners);
void AddPrivacyCommands(CLI::App* app, const AddCommonOptions& common, CommandRunners* runners);
void AddLedgerCommand(CLI::App* app, const AddCommonOptions& common, CommandRunners* runners);
void AddComplianceCommands(CLI::App* app, const AddCommonOptions& common, CommandRunners* runners);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_PROTECTION_COMMANDS_H_
