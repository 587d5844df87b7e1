// The named objects of a place that holds backups. Names have '/' between their parts. The folder
// and the bucket that implement this interface are in tools/cli/backup.
#ifndef QUADRAFT_STORE_BACKUP_OBJECT_STORE_H_
#define QUADRAFT_STORE_BACKUP_OBJECT_STORE_H_

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "core/base/status.h"
#include "core/base/task.h"

namespace quadraft::store {

// Maps the name of each object to its stored size.
using ObjectSizes = std::map<std::string, uint64_t>;

enum class Protection : uint8_t {
  kPlain,
  // The operator has allowed plain backups even of an encrypted cluster.
  kPlainOnPurpose,
  kSealed,
};

class ObjectStore {
 public:
  virtual ~ObjectStore() = default;
  // Every name, with its size in bytes.
  virtual Task<StatusOr<std::map<std::string, uint64_t>>> List() = 0;
  virtual Task<StatusOr<std::string>> Get(std::string name) = 0;  // NotFound.
  // Returns at least the first `bytes` bytes of an object that has as many. NotFound means that
  // the object does not exist, whereas Get may also say so of a file that it cannot open.
  virtual Task<StatusOr<std::string>> GetHead(std::string name, size_t /*bytes*/) {
    return Get(std::move(name));
  }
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
  // No other command takes a backup there as long as the result lives. Returns FailedPrecondition
  // if one is doing so. A bucket has no locks, so PutNew stops the second command there.
  virtual StatusOr<std::shared_ptr<void>> Lock() { return std::shared_ptr<void>(); }

  // The rest matters only to a store that seals its objects (sealed_place.h).
  virtual Protection protection() const { return Protection::kPlain; }
  // The writer of a full backup calls this before it stores the first piece.
  virtual Task<Status> BeginFullBackup(uint64_t /*number*/) { co_return OkStatus(); }
  // Pruning calls this after it has deleted the old backups.
  virtual Task<Status> RemoveUnusedKeys() { co_return OkStatus(); }
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_BACKUP_OBJECT_STORE_H_
