// Where backups are kept: a folder, or a bucket of an S3 service. Names have '/' between their
// parts.
//
//   QR_ASSIGN_OR_RETURN(auto store, OpenBackupStore(env, "/srv/backups"));
//   // There whole, or not at all.
//   QR_CO_RETURN_IF_ERROR(co_await store->Put("000001/00000000.piece", bytes));
#ifndef QUADRAFT_TOOLS_CLI_BACKUP_STORE_H_
#define QUADRAFT_TOOLS_CLI_BACKUP_STORE_H_

#include <map>
#include <memory>
#include <string>
#include <utility>

#include "core/base/task.h"
#include "core/env/env.h"

namespace quadraft::cli {

class BackupStore {
 public:
  virtual ~BackupStore() = default;
  // Every name, with its size in bytes.
  virtual Task<StatusOr<std::map<std::string, uint64_t>>> List() = 0;
  virtual Task<StatusOr<std::string>> Get(std::string name) = 0;  // NotFound.
  // Durable once this says OK. Takes the place of what has the name.
  virtual Task<Status> Put(std::string name, std::string bytes) = 0;
  // Like Put, but AlreadyExists when the name is taken. This version looks first and then writes,
  // which is safe against other commands only under Lock.
  virtual Task<Status> PutNew(std::string name, std::string bytes) {
    const StatusOr<std::string> stored = co_await Get(name);
    if (stored.ok()) co_return AlreadyExists(name, " is there already");
    if (!absl::IsNotFound(stored.status())) co_return stored.status();
    co_return co_await Put(std::move(name), std::move(bytes));
  }
  virtual Task<Status> Remove(std::string name) = 0;  // OK when there is none.
  // Like Remove, but the object does not return after a power failure.
  virtual Task<Status> RemoveDurably(std::string name) { return Remove(std::move(name)); }
  // Returns the remains of writes that have not ended, which List omits, each with the name that it
  // was meant to get. Remove deletes them.
  virtual Task<StatusOr<std::map<std::string, std::string>>> ListPartial() {
    co_return std::map<std::string, std::string>();
  }
  // No other schedule starts there as long as the result lives. Returns FailedPrecondition if one
  // is running. A bucket cannot tell.
  virtual StatusOr<std::shared_ptr<void>> LockSchedule() { return std::shared_ptr<void>(); }
  // Nobody else takes a backup there as long as what it returns lives. FailedPrecondition: somebody
  // does. A bucket has no locks: there PutNew stops the second command.
  virtual StatusOr<std::shared_ptr<void>> Lock() { return std::shared_ptr<void>(); }
};

// `place`: a folder, or s3://BUCKET/PREFIX. `make`: the folder may be missing yet. InvalidArgument
// says what is wrong with it, or with what is needed to log in.
StatusOr<std::unique_ptr<BackupStore>> OpenBackupStore(Env& env, const std::string& place,
                                                       bool make);
StatusOr<std::unique_ptr<BackupStore>> OpenS3Store(Env& env, const std::string& place);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_BACKUP_STORE_H_
