// quadraft recover --report and --with: the survivors of an elastic cluster go on together after
// the system group has lost its majority (node/recovery/system_recovery.h).
#ifndef QUADRAFT_TOOLS_CLI_ADMIN_SURVIVORS_H_
#define QUADRAFT_TOOLS_CLI_ADMIN_SURVIVORS_H_

#include "core/base/task.h"
#include "core/env/env.h"
#include "node/recovery/quorum_loss_recovery.h"
#include "tools/cli/common/commands.h"

namespace quadraft::cli {

// Both return the exit code. `env` is that of the survivor's folder.
int WriteSurvivorReport(const node::QuorumLossRecovery& survivor, const FolderOptions& options);
Task<int> RecoverWithOthers(Env& env, node::QuorumLossRecovery& survivor,
                            const FolderOptions& options);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_ADMIN_SURVIVORS_H_
