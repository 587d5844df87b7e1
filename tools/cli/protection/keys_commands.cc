// The commands for the keys of encryption at rest.
#include "tools/cli/protection/commands.h"

namespace quadraft::cli {

void AddKeysCommands(CLI::App* app, const AddCommonOptions& common, CommandRunners* runners) {}

}  // namespace quadraft::cli
