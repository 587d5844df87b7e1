// What `backup restore` does with the erasure list of a place. The work itself is in
// node/restore/restore_erasures.h and streamed_erasures.h.
#ifndef QUADRAFT_TOOLS_CLI_BACKUP_ERASURE_RESTORE_H_
#define QUADRAFT_TOOLS_CLI_BACKUP_ERASURE_RESTORE_H_

#include <optional>
#include <string>

#include "node/restore/streamed_erasures.h"
#include "tools/cli/backup/cluster_target.h"
#include "tools/cli/backup/store.h"

namespace quadraft::cli {

// A restore without any erasure list has none of these options, and needs no scratch folder.
using PlannedErasures = std::optional<node::RestoreErasureOptions>;
Task<StatusOr<PlannedErasures>> PlanErasures(Env& env, BackupStore& store, bool keep_expired,
                                             privacy::ErasureList of_target = {});

// Applies the erasures, if there are any, to the state of `restore`, and returns its result.
Task<StatusOr<node::Restored>> ResultWithErasures(Env& env, node::Restore& restore,
                                                  const PlannedErasures& erasures);

node::ChunkSink SinkOf(ClusterTarget& target);
// Restores `backup` into the cluster. The folder of `scratch` must be empty.
Task<StatusOr<node::Restored>> StreamWithErasures(Env& scratch, node::RestoreOptions options,
                                                  const node::RestoreErasureOptions& erasures,
                                                  node::ChunkSource backup, ClusterTarget& target);

// Returns lines for the operator, or an empty string if nothing was changed.
std::string ErasuresAppliedText(const node::ErasuresApplied& applied);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_BACKUP_ERASURE_RESTORE_H_
