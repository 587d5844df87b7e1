// The commands for erasures and expiring graphs.
#include "tools/cli/protection/commands.h"

namespace quadraft::cli {

void AddPrivacyCommands(CLI::App* app, const AddCommonOptions& common, CommandRunners* runners) {}

}  // namespace quadraft::cli
