// `quadraft update --in-batches`, and the command `batched`, which manages such updates.
#ifndef QUADRAFT_TOOLS_CLI_DATA_BATCHED_H_
#define QUADRAFT_TOOLS_CLI_DATA_BATCHED_H_

#include <functional>

#include "tools/cli/common/commands.h"

namespace quadraft::cli {

// Starts the update, or resumes it if the same text is unfinished, and waits for its end.
int RunUpdateInBatches(const QueryOptions& options);

// Returns the function that runs the command.
std::function<int()> AddBatchedCommand(CLI::App* app, const AddCommonOptions& common);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_DATA_BATCHED_H_
