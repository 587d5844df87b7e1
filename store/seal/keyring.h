// A node's data keys, and the two files that hold them (store/FORMAT.md, "The keyring").
//
// The master key wraps a ring key, which is drawn anew at each rotation. The ring key seals the
// data keys and authenticates the phase, so only a start and a rotation need the provider.
//
//   QR_ASSIGN_OR_RETURN(const LockedKeyring locked, ParseKeyring(bytes));
//   QR_CO_ASSIGN_OR_RETURN(const crypto::Key key, co_await UnwrapKey(env, master, locked.wrapped));
//   QR_ASSIGN_OR_RETURN(const Keyring keyring, UnlockKeyring(locked, key));
#ifndef QUADRAFT_STORE_SEAL_KEYRING_H_
#define QUADRAFT_STORE_SEAL_KEYRING_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/status.h"
#include "core/crypto/aead.h"
#include "core/env/disk.h"
#include "core/keys/key_provider.h"
#include "store/seal/format.h"
#include "store/seal/stored_file.h"

namespace quadraft::seal {

inline constexpr std::string_view kKeyringFiles[] = {"keyring", "keyring-2"};
inline constexpr size_t kDataKeysMax = 1024;
inline constexpr size_t kKeyringBytesMax = 1u << 20;

enum class Phase : uint8_t {
  // New files are sealed, and plain ones may remain.
  kSealing = 1,
  // No plain file is accepted.
  kSealed = 2,
  // New files are plain, and sealed ones may remain.
  kUnsealing = 3,
};

struct DataKey {
  KeyId id = kNoKey;
  // This is in seconds since 1970.
  uint64_t created_s = 0;
  crypto::Key key;
};

struct Keyring {
  // Each saved keyring has a higher generation than the one before.
  uint64_t generation = 0;
  Phase phase = Phase::kSealing;
  keys::WrappedKey wrapped;
  crypto::Key ring_key;
  // The newest key is the last, and there is at least one.
  std::vector<DataKey> data_keys;
  // The number of the last rotation that the cluster had asked for when the newest key was drawn.
  uint64_t rotation = 0;
  // The name of the master key that the present one has replaced, if any.
  std::string former_master;

  FileKeys ForFiles() const;
};

// The parts of a keyring's file, of which only the checksum has been verified.
struct LockedKeyring {
  uint64_t generation = 0;
  Phase phase = Phase::kSealing;
  keys::WrappedKey wrapped;
  // The box authenticates `prefix`, which has the three fields above.
  std::string prefix, box;
  friend bool operator==(const LockedKeyring&, const LockedKeyring&) = default;
};

// `nonce` must be fresh.
std::string EncodeKeyring(const Keyring& keyring, std::string_view nonce);
// Returns DataLoss if the bytes are damaged, and FailedPrecondition for a newer version.
StatusOr<LockedKeyring> ParseKeyring(std::string_view bytes);
// `ring_key` is the unwrapped key. Returns DataLoss if the keyring was altered.
StatusOr<Keyring> UnlockKeyring(const LockedKeyring& locked, const crypto::Key& ring_key);

bool HasKeyringFile(Disk& disk);

// Returns the sound copies, with the newest first. If there is none, the result is an error that is
// not DataLoss, because the data itself is not damaged.
StatusOr<std::vector<LockedKeyring>> ReadKeyrings(Disk& disk);

// Both copies are durable once this returns OK. After an error or a crash, each is whole and is
// either the old or the new keyring.
Status WriteKeyring(Disk& disk, std::string_view bytes);
Status RemoveKeyring(Disk& disk);

}  // namespace quadraft::seal

#endif  // QUADRAFT_STORE_SEAL_KEYRING_H_
