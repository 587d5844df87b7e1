#include "tools/cli/applications/commands.h"

namespace quadraft::cli {

void AddTransactionCommands(CLI::App* app, const AddCommonOptions& common,
                            CommandRunners* runners) {}

}  // namespace quadraft::cli
