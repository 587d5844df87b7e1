// quadraft backup schedule: a backup every so often, old ones removed, and the log or increments
// archived in between.
#ifndef QUADRAFT_TOOLS_CLI_BACKUP_SCHEDULE_H_
#define QUADRAFT_TOOLS_CLI_BACKUP_SCHEDULE_H_

#include <functional>
#include <string>
#include <vector>

#include "tools/cli/backup/store.h"
#include "tools/cli/common/commands.h"

namespace quadraft::cli {

// Goes on until `stop_requested` says so; whatever fails is said, and tried again at the next turn.
// It then archives what the cluster has committed, and returns 1 if that fails. It returns 1 at
// once if the keys do not fit the place, or if an encrypted cluster would get plain backups.
Task<int> RunSchedule(Env& env, const BackupOptions& options, std::vector<std::string> endpoints,
                      std::function<bool()> stop_requested = nullptr);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_BACKUP_SCHEDULE_H_
