// Chooses the dataset of a command by --dataset, QUADRAFT_DATASET or the path of --endpoint.
//
//   AddDatasetFlags(&app);   // After all commands have been added.
//   ... parse ...
//   QR_ASSIGN_OR_RETURN(const std::string name, ChosenDataset(command, variable));
//   SelectDataset(name);     // login.h
//
// `grant`, `revoke` and `backup` have flags of that name which select nothing for their requests.
#ifndef QUADRAFT_TOOLS_CLI_COMMON_DATASET_FLAG_H_
#define QUADRAFT_TOOLS_CLI_COMMON_DATASET_FLAG_H_

#include <string>
#include <string_view>

#include "core/base/status.h"
#include "tools/cli/common/commands.h"

namespace quadraft::cli {

void AddDatasetFlags(CLI::App* app);

// Returns the dataset in which the parsed `command` works, or an empty name if none is chosen.
// `variable` is the value of QUADRAFT_DATASET, which commands about the whole cluster ignore.
// InvalidArgument means that the name or the path is malformed, that the path contradicts the flag
// or the variable, or that the command cannot honour the choice.
StatusOr<std::string> ChosenDataset(const CLI::App& command, std::string_view variable);

// Returns the dataset that the flag or the path names, or an empty name. ChosenDataset checks both.
std::string DatasetArgumentOf(const CLI::App& command);

// Returns what a user should know whose command goes on but reaches beyond the dataset `named`, or
// an empty string.
std::string_view DatasetWarning(const CLI::App& command, std::string_view named);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_COMMON_DATASET_FLAG_H_
