// The commands for the past, transactions, the change feed and sagas.
#ifndef QUADRAFT_TOOLS_CLI_APPLICATIONS_COMMANDS_H_
#define QUADRAFT_TOOLS_CLI_APPLICATIONS_COMMANDS_H_

#include <functional>
#include <map>
#include <string>

#include "tools/cli/common/commands.h"

namespace quadraft::cli {

// Maps the name of a command to the function that runs it and returns its exit code. The function
// owns the options that the parser fills.
using CommandRunners = std::map<std::string, std::function<int()>>;

void AddHistoryCommands(CLI::App* app, const AddCommonOptions& common, CommandRunners* runners);
void AddTransactionCommands(CLI::App* app, const AddCommonOptions& common, CommandRunners* runners);
void AddFeedCommands(CLI::App* app, const AddCommonOptions& common, CommandRunners* runners);
void AddSagaCommands(CLI::App* app, const AddCommonOptions& common, CommandRunners* runners);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_APPLICATIONS_COMMANDS_H_
