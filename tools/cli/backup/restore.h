// A backup read back: into the folder of a new node, or into a folder that goes again, to see
// whether it is whole.
#ifndef QUADRAFT_TOOLS_CLI_BACKUP_RESTORE_H_
#define QUADRAFT_TOOLS_CLI_BACKUP_RESTORE_H_

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "core/privacy/erasure_list.h"
#include "node/backup/restore.h"
#include "node/restore/restore_erasures.h"
#include "store/backup/place_keys.h"
#include "tools/cli/backup/catalog.h"
#include "tools/cli/common/commands.h"

namespace quadraft::cli {

struct RestoreRequest {
  std::string place;
  std::string data;     // Of the new node; made when it is missing.
  uint64_t number = 0;  // Of the backup; 0: the last one that fits `into`.
  node::RestoreOptions into;
  uint32_t shards = 0;       // Of the new cluster; 0: as many as the old one had.
  bool with_log = false;     // Entries of the archived log, up to what `into` says.
  std::string cluster_name;  // Of the new cluster; empty: one is made.
  bool shows_progress = false;
  ClientCommon common;  // Its certificates, for a bucket.
  // These open a sealed place.
  store::BackupKeys keys;
  // If this is not null, the new node's folder is encrypted under it from its first byte.
  std::shared_ptr<quadraft::keys::KeyProvider> master_key;
  // The caller removes `data` again, so it counts as a scratch folder.
  bool is_trial = false;
  // Graphs whose time to live has ended are restored, without their rules.
  bool keep_expired = false;
  // The erasures of the cluster that receives the data. They apply together with the place's.
  privacy::ErasureList target_erasures = {};
  bool checks_disk = true;
  node::CopiedDataset copied = {};
};

struct RestoreResult {
  uint64_t number = 0;  // Of the backup.
  uint32_t shards = 1;
  node::Restored restored;
  std::string cluster_name;
  bool log_left_out = false;  // The place has an archived log, and `with_log` was false.
  // The time up to which increments were applied after the backup, or zero if none was.
  int64_t increments_until_ms = 0;
  // This is an error if the restore has stopped early, because an archived increment is missing.
  Status archive_damage;
  // If only a range is known for the time of the restored moment, it lies between
  // `increments_until_ms` and this. It is zero otherwise.
  int64_t increments_before_ms = 0;
  // The closing note of the backup, which knows nothing of the archive.
  BackupEnd backup;
};

// Runs to its end, with worlds of its own.
StatusOr<RestoreResult> RestoreBackup(const RestoreRequest& request);

// Fills the running cluster at `endpoints` instead of a folder. The backup is streamed, unless the
// archived log must be applied to it. That is done in a temporary folder below `scratch`.
StatusOr<RestoreResult> RestoreIntoCluster(const RestoreRequest& request,
                                           const std::vector<std::string>& endpoints,
                                           const std::string& scratch);

// Puts the backup together in a temporary folder below `scratch`, applies the erasure list, and
// runs `use` on the resulting state.
using RestoredStateUse = std::function<Task<Status>(Env& env, const store::GraphState& state)>;
StatusOr<RestoreResult> UseRestoredState(const RestoreRequest& request, const std::string& scratch,
                                         const RestoredStateUse& use);

// Makes a folder below `parent`, or below the system's folder for temporary files if that is empty.
// The caller removes it.
StatusOr<std::string> MakeScratchFolder(const std::string& parent, std::string_view purpose);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_BACKUP_RESTORE_H_
