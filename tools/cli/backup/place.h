// Opens the place that a backup command names, with the keys that its flags name.
//
//   QR_ASSIGN_OR_RETURN(const auto place, OpenPlace(env, options, /*make=*/false));
//   QR_CO_ASSIGN_OR_RETURN(const Catalog catalog, co_await ReadCatalog(*place));
#ifndef QUADRAFT_TOOLS_CLI_BACKUP_PLACE_H_
#define QUADRAFT_TOOLS_CLI_BACKUP_PLACE_H_

#include <memory>
#include <string>

#include "store/backup/sealed_place.h"
#include "tools/cli/backup/store.h"
#include "tools/cli/common/commands.h"

namespace quadraft::cli {

// Makes the providers of --backup-key and --old-backup-key. Errors are InvalidArgument. A command
// calls this only once, because a key file may be a pipe.
StatusOr<store::BackupKeys> BackupKeysOf(const BackupOptions& options);

// `make` allows a folder that is missing yet. Errors are those of OpenBackupStore. Whether the keys
// fit the place shows at the first listing.
StatusOr<std::unique_ptr<store::SealedPlace>> OpenPlace(Env& env, const std::string& place,
                                                        const store::BackupKeys& keys, bool make);
// Calls BackupKeysOf first, for a command that opens its place once.
StatusOr<std::unique_ptr<store::SealedPlace>> OpenPlace(Env& env, const BackupOptions& options,
                                                        bool make);

// Runs `quadraft backup rekey`, and returns its exit code.
Task<int> RekeyPlace(Env& env, const BackupOptions& options);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_BACKUP_PLACE_H_
