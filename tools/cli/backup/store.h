// Where backups are kept: a folder, or a bucket of an S3 service. Names have '/' between their
// parts.
//
//   QR_ASSIGN_OR_RETURN(auto store, OpenBackupStore(env, "/srv/backups"));
//   // There whole, or not at all.
//   QR_CO_RETURN_IF_ERROR(co_await store->Put("000001/00000000.piece", bytes));
#ifndef QUADRAFT_TOOLS_CLI_BACKUP_STORE_H_
#define QUADRAFT_TOOLS_CLI_BACKUP_STORE_H_

#include <memory>
#include <string>

#include "core/env/env.h"
#include "store/backup/object_store.h"

namespace quadraft::cli {

using BackupStore = store::ObjectStore;

// `place`: a folder, or s3://BUCKET/PREFIX. `make`: the folder may be missing yet. InvalidArgument
// says what is wrong with it, or with what is needed to log in. The result neither seals nor opens
// objects, so commands call OpenPlace (place.h) instead.
StatusOr<std::unique_ptr<BackupStore>> OpenBackupStore(Env& env, const std::string& place,
                                                       bool make);
StatusOr<std::unique_ptr<BackupStore>> OpenS3Store(Env& env, const std::string& place);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_BACKUP_STORE_H_
