#include "tools/cli/applications/commands.h"

namespace quadraft::cli {

void AddSagaCommands(CLI::App* app, const AddCommonOptions& common, CommandRunners* runners) {}

}  // namespace quadraft::cli
