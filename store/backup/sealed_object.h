// The formats of a sealed backup: its objects and its stored keys (store/FORMAT.md, section 4).
//
// A sealed object has the head and the fingerprint of a piece, and a sealed note is JSON of another
// format. Older programs therefore report that a newer one wrote them, and do not take them for
// damaged backups that they may prune.
//
//   const ObjectSealer sealer(place, /*key_number=*/1, key);
//   const std::string stored = sealer.Seal("000001/end.json", note, env.Secret(kNonceBytes));
//   QR_ASSIGN_OR_RETURN(const std::string again, sealer.Open("000001/end.json", stored));
#ifndef QUADRAFT_STORE_BACKUP_SEALED_OBJECT_H_
#define QUADRAFT_STORE_BACKUP_SEALED_OBJECT_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/status.h"
#include "core/crypto/aead.h"
#include "core/keys/key_provider.h"

namespace quadraft::store {

// A place gets a random id with its first key. Unlike a path, the id survives a copy of the place.
inline constexpr size_t kPlaceIdBytes = 16;

// SealingKeyNumber reads no more than this, and every sealed object has at least this size.
inline constexpr size_t kSealedHeadBytes = 64;

// Returns the number of the key that a stored object names, or nothing if it is not sealed.
std::optional<uint64_t> SealingKeyNumber(std::string_view stored);

// Returns DataLoss if the fingerprint does not match, and Unimplemented if a newer program has
// sealed the object. It needs no key.
Status CheckSealedObject(std::string_view stored);

// Seals and opens the objects of one place under one key.
class ObjectSealer {
 public:
  ObjectSealer(std::string place, uint64_t key_number, const crypto::Key& key);

  std::string Seal(std::string_view name, std::string_view content, std::string_view nonce) const;
  // Returns DataLoss unless this key has sealed exactly these bytes, for this place and this name.
  StatusOr<std::string> Open(std::string_view name, std::string_view stored) const;

 private:
  std::string AssociatedData(std::string_view head, std::string_view name) const;

  const std::string place_;
  const uint64_t key_number_;
  const crypto::Aead aead_;
};

// A key lies in the folder of the full backup that began it, and has that backup's number.
struct StoredKey {
  uint64_t number = 0;
  std::string place;
  keys::WrappedKey wrapped;
  friend bool operator==(const StoredKey&, const StoredKey&) = default;
};
std::string EncodeStoredKey(const StoredKey& key);
// Returns DataLoss if the bytes are damaged or belong to another number, and Unimplemented if a
// newer program wrote them.
StatusOr<StoredKey> DecodeStoredKey(std::string_view bytes, uint64_t number);

// Returns a name such as "000007/key".
std::string StoredKeyName(uint64_t number);
// Returns the number of the backup in whose folder an object lies, if it lies in one.
std::optional<uint64_t> BackupFolderOf(std::string_view name);
bool IsStoredKeyName(std::string_view name);

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_BACKUP_SEALED_OBJECT_H_
