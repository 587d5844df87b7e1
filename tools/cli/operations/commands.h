// The commands doctor, forecast, events and tasks.
#ifndef QUADRAFT_TOOLS_CLI_OPERATIONS_COMMANDS_H_
#define QUADRAFT_TOOLS_CLI_OPERATIONS_COMMANDS_H_

#include "tools/cli/applications/commands.h"

namespace quadraft::cli {

void AddOperationsCommands(CLI::App* app, const AddCommonOptions& common, CommandRunners* runners);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_OPERATIONS_COMMANDS_H_
