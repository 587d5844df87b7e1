// `quadraft backup restore --dataset` brings one dataset of a backup into a running cluster.
//
// The whole backup is put together in a scratch folder first, so that the archive and the erasure
// lists of the place and of the cluster apply. The dataset is then created and filled by ordinary
// requests, like those of `quadraft load`. The shapes come last and in one transaction, because
// every commit must conform to them, and a part of the data need not.
#ifndef QUADRAFT_TOOLS_CLI_BACKUP_DATASET_RESTORE_H_
#define QUADRAFT_TOOLS_CLI_BACKUP_DATASET_RESTORE_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "tools/cli/backup/restore.h"

namespace quadraft::cli {

struct DatasetRestoreOptions {
  std::vector<std::string> endpoints;
  // These are the dataset's name in the backup, and the name that it gets.
  std::string name, new_name;
  // The scratch folder is made below this one, or below the system's if this is empty.
  std::string scratch;
};

struct RestoredDataset {
  // This describes the moment of the backup. Its counts are those of all datasets.
  RestoreResult backup;
  uint64_t quads = 0;
  size_t prefixes = 0, indexes = 0;
  // The cluster has refused these prefixes, indexes and rules. Each error has the definition.
  std::vector<Status> refused;
  // Some graphs have got names below kRestoredGraphPrefix (dataset_extract.h).
  bool renamed_graphs = false;
  size_t expiry_rules = 0;
  // The copy lacks the staged changes of so many batched updates.
  size_t half_done_updates = 0;
};

// Returns AlreadyExists, and changes nothing, if the cluster has a dataset with the new name. The
// message of any later error says what is left in the cluster, and how to go on.
StatusOr<RestoredDataset> RestoreDataset(const RestoreRequest& request,
                                         const DatasetRestoreOptions& options);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_BACKUP_DATASET_RESTORE_H_
