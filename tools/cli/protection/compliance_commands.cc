// The commands for limited grants, logins and audit reports.
#include "tools/cli/protection/commands.h"

namespace quadraft::cli {

void AddComplianceCommands(CLI::App* app, const AddCommonOptions& common, CommandRunners* runners) {
}

}  // namespace quadraft::cli
