// The keys of one place of sealed backups, as far as this process has seen them.
//
// Other commands may begin, rewrap and delete keys meanwhile, and several tasks of this process may
// call at once. So keys are handed out as copies, and these rules hold:
//
// 1. A key is stored before anything is sealed under it.
// 2. A key is only ever replaced by another wrapping of the same key.
// 3. All keys of a place have the same place id.
// 4. A new key is begun only by a command that can unwrap the newest one, so a mistyped flag does
//    not leave a place under two master keys.
#ifndef QUADRAFT_STORE_BACKUP_PLACE_KEYS_H_
#define QUADRAFT_STORE_BACKUP_PLACE_KEYS_H_

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "core/env/env.h"
#include "core/keys/key_provider.h"
#include "store/backup/object_store.h"
#include "store/backup/sealed_object.h"

namespace quadraft::store {

// Says how a command protects its place.
struct BackupKeys {
  // This provider wraps all new keys. It is null for a plain place.
  std::shared_ptr<keys::KeyProvider> current;
  // If this is not null, it unwraps the keys that `current` cannot.
  std::shared_ptr<keys::KeyProvider> old;
  // A plain place may take the backups of an encrypted cluster.
  bool allows_plain = false;
};

// Errors of the provider come back as keys::WrongKey, as InvalidArgument, or, if the provider is
// silent, as FailedPrecondition. Unavailable would make a command blame the cluster.
class PlaceKeys {
 public:
  // Each value is DataLoss if that key is damaged or cannot be read.
  using Stored = std::map<uint64_t, StatusOr<StoredKey>>;

  // `providers.current` must not be null. `env` and `objects` must outlive this object.
  PlaceKeys(Env& env, ObjectStore& objects, BackupKeys providers)
      : env_(env), objects_(objects), providers_(std::move(providers)) {}

  // Lists the place, reads its keys, and returns the listing. It fails if the place has backups but
  // no sound key, or if the newest sound key does not unwrap.
  Task<StatusOr<ObjectSizes>> Refresh();
  bool has_listed() const { return has_listed_; }
  const Stored& stored() const { return stored_; }

  // Asks the provider only the first time for each key.
  Task<StatusOr<std::shared_ptr<const ObjectSealer>>> SealerOf(StoredKey key);

  // Returns the newest key, after checking that it is still stored. It begins a key if the place
  // has none, or if the newest is damaged.
  Task<StatusOr<StoredKey>> KeyForWriting();
  Task<StatusOr<bool>> IsStillStored(StoredKey key);

  // Begins a key with this number, unless a sound key with it or a higher one is the newest.
  Task<Status> Begin(uint64_t number);

  // Wraps all keys anew with the current provider, and returns their number. It stores nothing
  // before it has all new wrappings. If a key is damaged, it rewraps the others and then fails.
  Task<StatusOr<uint64_t>> Rewrap();

 private:
  Task<StatusOr<Stored>> Read(const ObjectSizes& names);
  Task<Status> CheckPlaceWithoutKeys(const ObjectSizes& names);
  Task<StatusOr<crypto::Key>> Unwrap(StoredKey key);
  Task<StatusOr<keys::WrappedKey>> Wrap(crypto::Key key);

  Env& env_;
  ObjectStore& objects_;
  const BackupKeys providers_;
  bool has_listed_ = false;
  // Each Refresh has a serial number, so that a slow one does not undo a later one.
  uint64_t refreshes_begun_ = 0, refresh_in_force_ = 0;
  Stored stored_;
  // Each stored key that was unwrapped has its check value and its sealer here.
  std::map<uint64_t, std::pair<std::string, std::shared_ptr<const ObjectSealer>>> sealers_;
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_BACKUP_PLACE_KEYS_H_
