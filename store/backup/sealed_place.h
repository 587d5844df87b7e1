// Seals every object on its way into a folder or a bucket, and opens it on its way out. The code
// that writes and reads backups, increments, the log and notes therefore knows nothing of keys.
//
//   SealedPlace place(env, std::move(folder), {.current = provider});
//   QR_CO_RETURN_IF_ERROR(co_await place.BeginFullBackup(7));   // Stores "000007/key".
//   QR_CO_RETURN_IF_ERROR(co_await place.PutNew("000007/00000000.piece", piece));
//
// 1. A place is either plain or sealed. A plain object in a sealed place is damage, so a person who
//    can write there but has no key cannot add one.
// 2. Each object is sealed under the newest key, and is bound to its place and its name.
// 3. A wrong or absent master key is keys::WrongKey, and never DataLoss.
// 4. A key is deleted only after the head of every object has shown that none needs it. A writer
//    checks after each write that its key is still there, and the deleter looks once more after the
//    deletion, so one of the two sees an object that was written in between.
//
// Without a provider, objects pass unchanged, and a sealed place is refused.
#ifndef QUADRAFT_STORE_BACKUP_SEALED_PLACE_H_
#define QUADRAFT_STORE_BACKUP_SEALED_PLACE_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "core/env/env.h"
#include "store/backup/object_store.h"
#include "store/backup/place_keys.h"

namespace quadraft::store {

class SealedPlace : public ObjectStore {
 public:
  // `env` must outlive this object.
  SealedPlace(Env& env, std::unique_ptr<ObjectStore> objects, BackupKeys providers);

  // The listing omits the keys. It fails if the providers do not fit the place.
  Task<StatusOr<ObjectSizes>> List() override;
  Task<StatusOr<std::string>> Get(std::string name) override;
  Task<Status> Put(std::string name, std::string bytes) override {
    return Write(std::move(name), std::move(bytes), /*only_new=*/false);
  }
  Task<Status> PutNew(std::string name, std::string bytes) override {
    return Write(std::move(name), std::move(bytes), /*only_new=*/true);
  }
  Task<Status> Remove(std::string name) override { return objects_->Remove(std::move(name)); }
  Task<Status> RemoveDurably(std::string name) override {
    return objects_->RemoveDurably(std::move(name));
  }
  Task<StatusOr<std::map<std::string, std::string>>> ListPartial() override {
    return objects_->ListPartial();
  }
  StatusOr<std::shared_ptr<void>> LockSchedule() override { return objects_->LockSchedule(); }
  StatusOr<std::shared_ptr<void>> Lock() override { return objects_->Lock(); }

  Protection protection() const override { return protection_; }
  Task<Status> BeginFullBackup(uint64_t number) override;
  // Deletes the keys that are older than that of the oldest backup. Objects that stay, such as the
  // first pieces of the archive, are sealed anew first. It can be repeated after any failure.
  Task<Status> RemoveUnusedKeys() override;

  // See PlaceKeys::Rewrap. The place must be sealed.
  Task<StatusOr<uint64_t>> Rekey() { return keys_->Rewrap(); }
  // Returns the names of the master keys that the last listing has found.
  std::set<std::string> MasterKeyNames() const;

 private:
  Task<Status> Write(std::string name, std::string bytes, bool only_new);
  Task<StatusOr<std::string>> Open(StatusOr<StoredKey> key, const std::string& name,
                                   const std::string& stored);
  Task<Status> RefuseSealedPlace(std::string key_name);
  Task<Status> SealAnew(ObjectSizes* seen, PlaceKeys::Stored* retiring, Status* damage);

  Env& env_;
  const std::unique_ptr<ObjectStore> objects_;
  const Protection protection_;
  // A plain place has none.
  std::optional<PlaceKeys> keys_;
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_BACKUP_SEALED_PLACE_H_
