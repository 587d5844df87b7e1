// A node's folder with its keyring. This class decides when a key may be used and deleted.
//
//   SealedFolder folder(env, master, /*old_master=*/nullptr);
//   QR_CO_RETURN_IF_ERROR(co_await folder.Unlock(Access::kWrite, patience));
//   QR_CO_RETURN_IF_ERROR(co_await folder.Rotate(/*rotation=*/0));   // Turns encryption on.
//   while (folder.needs_sweep()) QR_CO_RETURN_IF_ERROR(co_await sweep.Step());
//
// Invariants:
//   1. A wrong or missing key is never reported as DataLoss, and changes no byte. A node repairs
//      damage by discarding its state, so it must never take the one for the other.
//   2. A key is durable in both copies of the keyring before its first use.
//   3. The guard against older programs is durable before the first sealed byte.
//   4. A key is deleted only when no file needs it, even after a crash.
//
// All methods are for the loop, and the caller runs only one of them at a time.
#ifndef QUADRAFT_STORE_SEAL_SEALED_FOLDER_H_
#define QUADRAFT_STORE_SEAL_SEALED_FOLDER_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/status.h"
#include "core/base/task.h"
#include "core/env/env.h"
#include "core/keys/key_provider.h"
#include "store/seal/keyring.h"
#include "store/seal/sealed_disk.h"

namespace quadraft::seal {

inline constexpr uint64_t kKeyLifetimeSeconds = uint64_t{90} * 24 * 3600;

// How long a command waits for a silent provider.
inline constexpr Duration kCommandPatience = seconds(10);

// kMixed means that encryption is being turned on or off.
enum class FolderSealing : uint8_t { kPlain, kMixed, kSealed };

// Needs no key. Returns FailedPrecondition if the folder is encrypted and has lost its keyring.
StatusOr<FolderSealing> SealingOf(Disk& disk);

// Returns FailedPrecondition, which names the master key, if the folder is encrypted and `disk`
// does not decrypt it.
Status CheckReadable(Disk& disk);

// Returns true if `disk` encrypts a folder that has nothing in `state/` but the guard.
bool IsNewSealedFolder(Disk& disk);

enum class Access : uint8_t { kRead, kWrite };

class SealedFolder {
 public:
  // `old_master` may be null. So may `master`, if only disk() is used.
  SealedFolder(Env& env, std::shared_ptr<keys::KeyProvider> master,
               std::shared_ptr<keys::KeyProvider> old_master)
      : env_(env), master_(std::move(master)), old_master_(std::move(old_master)), disk_(env) {}

  SealedDisk& disk() { return disk_; }
  keys::KeyProvider& master() { return *master_; }
  // This is empty while the folder is plain.
  const std::optional<Keyring>& keyring() const { return keyring_; }

  // Reads the keyring, if there is one, and checks that it has the key of every file. This must
  // succeed before disk() is used. With kWrite it then repairs a bad copy, and replaces the old
  // master key. It waits up to `patience` for a silent provider.
  //
  // FailedPrecondition says which key is needed, and means that nothing was changed.
  Task<Status> Unlock(Access access, Duration patience);
  // Turns encryption on for a folder that has no data yet, and so needs no sweep.
  Task<Status> SealNewFolder(Duration patience);

  // Draws a data key for all new files, which also turns encryption on. `rotation` is the number of
  // the cluster's last request. After an error the previous keys remain in use.
  Task<Status> Rotate(uint64_t rotation);
  // Returns when the newest data key has served its time, in seconds since 1970.
  uint64_t rotation_due_s() const;
  // Makes new files plain.
  Status BeginUnsealing();

  // Returns true while files may exist that are not under the current key.
  bool needs_sweep() const;
  // Deletes the old keys, or the whole keyring. A listing must just have found no stale file.
  Status EndSweep();

 private:
  struct Unlocked {
    Keyring keyring;
    bool by_old_master = false;
    bool copies_agree = false;
  };

  Task<StatusOr<Unlocked>> UnlockCopies(MonotonicTime until);
  Task<StatusOr<crypto::Key>> Unwrap(keys::KeyProvider& provider, keys::WrappedKey wrapped,
                                     MonotonicTime until);
  // Returns false if the caller should give up instead of asking the provider again.
  Task<bool> AwaitProvider(Status error, int attempt, MonotonicTime until);
  Task<StatusOr<Keyring>> WithNewKey(Keyring keyring, MonotonicTime until);
  Status CheckHeaders(const FileKeys& keys);
  Status Adopt(Keyring keyring);
  Status WriteGuard();

  Env& env_;
  const std::shared_ptr<keys::KeyProvider> master_, old_master_;
  SealedDisk disk_;
  std::optional<Keyring> keyring_;
  // The highest generation that a file may have, which a failed write also raises.
  uint64_t generation_ = 0;
};

}  // namespace quadraft::seal

#endif  // QUADRAFT_STORE_SEAL_SEALED_FOLDER_H_
