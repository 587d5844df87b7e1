#include "store/seal/sealed_folder.h"

#include <algorithm>

#include "core/base/bytes.h"
#include "core/base/mutant.h"
#include "core/env/framed_disk.h"
#include "store/seal/folder_files.h"

namespace quadraft::seal {
namespace {

constexpr Duration kProviderRetryDelay = seconds(1);
constexpr int kProviderAttemptsPerWarning = 60;

// The file is empty, so it has no bytes that could be damaged.
std::string GuardFile() { return StrCat(kGuardDirectory, "/encrypted"); }

uint64_t UnixSecondsNow(Env& env) {
  return static_cast<uint64_t>(std::max<int64_t>(env.clock().WallNow().unix_us, 0) / 1'000'000);
}

// A folder may have been copied without its keyring and its guard, so the files that every start
// reads first are looked at as well.
StatusOr<bool> LooksSealed(Disk& disk) {
  if (HasKeyringFile(disk) || disk.Exists(GuardFile())) return true;
  QR_ASSIGN_OR_RETURN(std::vector<std::string> paths, DurableFilesIn(disk, "log"));
  paths.emplace_back("state/CURRENT");
  for (const std::string& path : paths) {
    // The reader of a file reports its errors later, and may not need the file at all.
    const auto file = disk.Open(path, OpenMode::kRead);
    if (file.ok() && ParseHeader((*file)->Read(0, kHeaderSectorBytes).value_or(""))) return true;
  }
  return false;
}

// Only the disk's errors may end a start with another code than this.
Status AsRefusal(const Status& error) {
  if (absl::IsUnavailable(error)) return error;
  const std::string_view advice =
      keys::IsWrongKey(error)
          ? "give the right key with --master-key, or with --old-master-key while you change to a "
            "new one"
          : "repair the provider's login or configuration (docs/key-providers.md)";
  return FailedPrecondition("the folder's keyring cannot be unlocked: ", Message(error),
                            ". The data is not damaged, and nothing was changed: ", advice);
}

}  // namespace

StatusOr<FolderSealing> SealingOf(Disk& disk) {
  QR_ASSIGN_OR_RETURN(const bool sealed, LooksSealed(disk));
  if (!sealed) return FolderSealing::kPlain;
  QR_ASSIGN_OR_RETURN(const std::vector<LockedKeyring> copies, ReadKeyrings(disk));
  return copies.front().phase == Phase::kSealed ? FolderSealing::kSealed : FolderSealing::kMixed;
}

Status CheckReadable(Disk& disk) {
  if (FrameBytesOf(disk) > 1) return OkStatus();
  QR_ASSIGN_OR_RETURN(const bool sealed, LooksSealed(disk));
  if (!sealed) return OkStatus();
  QR_ASSIGN_OR_RETURN(const std::vector<LockedKeyring> copies, ReadKeyrings(disk));
  return FailedPrecondition("the folder is encrypted, and needs the master key ",
                            copies.front().wrapped.master,
                            ". Nothing was changed: give that key with --master-key");
}

bool IsNewSealedFolder(Disk& disk) {
  const auto names = disk.List(DirectoryOf(kGuardDirectory));
  return FrameBytesOf(disk) > 1 && names.ok() && names->size() == 1 && disk.Exists(GuardFile());
}

Task<bool> SealedFolder::AwaitProvider(Status error, int attempt, MonotonicTime until) {
  if (!absl::IsUnavailable(error) || env_.clock().Now() + kProviderRetryDelay > until)
    co_return false;
  if (attempt % kProviderAttemptsPerWarning == 0) {
    env_.Log(LogLevel::kWarning,
             StrCat("waiting for the provider of the master key: ", Message(error)));
  }
  co_await Sleep(env_.executor(), kProviderRetryDelay);
  co_return true;
}

Task<StatusOr<crypto::Key>> SealedFolder::Unwrap(keys::KeyProvider& provider,
                                                 keys::WrappedKey wrapped, MonotonicTime until) {
  for (int attempt = 0;; ++attempt) {
    const StatusOr<crypto::Key> key = co_await keys::UnwrapKey(env_, provider, wrapped);
    const bool again = co_await AwaitProvider(key.status(), attempt, until);
    if (!again) co_return key;
  }
}

Task<StatusOr<SealedFolder::Unlocked>> SealedFolder::UnlockCopies(MonotonicTime until) {
  QR_CO_ASSIGN_OR_RETURN(const std::vector<LockedKeyring> copies, ReadKeyrings(env_.disk()));
  generation_ = copies.front().generation;
  for (const LockedKeyring& copy : copies) {
    StatusOr<crypto::Key> key = co_await Unwrap(*master_, copy.wrapped, until);
    const bool tries_old = keys::IsWrongKey(key.status()) && old_master_ != nullptr;
    if (tries_old) {
      const std::string first = Message(key.status());
      key = co_await Unwrap(*old_master_, copy.wrapped, until);
      if (!key.ok()) key = Annotate(key.status(), StrCat(first, "; and as for the old master key"));
    }
    if (!key.ok()) co_return AsRefusal(key.status());
    StatusOr<Keyring> keyring = UnlockKeyring(copy, *key);
    if (!keyring.ok()) continue;
    const bool agree = copies.size() == std::size(kKeyringFiles) && copies.front() == copies.back();
    co_return Unlocked{*std::move(keyring), tries_old, agree};
  }
  co_return FailedPrecondition(
      "the master key is right, but the folder's keyring was altered. Nothing was changed: put "
      "an intact copy of the file `keyring` back");
}

Status SealedFolder::CheckHeaders(const FileKeys& keys) {
  for (const std::string_view directory : kSealedDirectories) {
    QR_ASSIGN_OR_RETURN(const auto paths, DurableFilesIn(env_.disk(), directory));
    for (const std::string& path : paths) {
      const auto file = env_.disk().Open(path, OpenMode::kRead);
      if (!file.ok()) continue;
      // The reader of a file reports the disk's errors later, and may not need the file at all.
      Status header = ReadSealing(**file, path, keys).status();
      if (absl::IsFailedPrecondition(header)) return header;
    }
  }
  return OkStatus();
}

Task<Status> SealedFolder::Unlock(Access access, Duration patience) {
  QR_CO_ASSIGN_OR_RETURN(const bool sealed, LooksSealed(env_.disk()));
  if (!sealed) co_return OkStatus();
  const MonotonicTime until = env_.clock().Now() + patience;
  StatusOr<Unlocked> unlocked = co_await UnlockCopies(until);
  if (absl::IsFailedPrecondition(unlocked.status()) && QR_MUTANT("wrong-key-is-damage")) {
    disk_.UseKeys({.known = {}, .current = kNoKey, .accepts_plain = false});
    co_return OkStatus();
  }
  if (!unlocked.ok()) co_return unlocked.status();
  Keyring& keyring = unlocked->keyring;
  QR_CO_RETURN_IF_ERROR(CheckHeaders(keyring.ForFiles()));
  if (QR_MUTANT("rotation-stops-at-restart"))
    keyring.data_keys.back().created_s = UnixSecondsNow(env_);
  if (access == Access::kWrite) {
    QR_CO_RETURN_IF_ERROR(disk_.RemoveCopies());
    if (unlocked->by_old_master) {
      // An old keyring may survive somewhere, so the data keys change with the master key.
      keyring.former_master = keyring.wrapped.master;
      QR_CO_ASSIGN_OR_RETURN(keyring, co_await WithNewKey(keyring, until));
    }
    if (unlocked->by_old_master || !unlocked->copies_agree) co_return Adopt(std::move(keyring));
    // The previous process may have ended before the names of these files were durable.
    QR_CO_RETURN_IF_ERROR(WriteGuard());
  }
  disk_.UseKeys(keyring.ForFiles());
  keyring_ = std::move(keyring);
  co_return OkStatus();
}

Task<StatusOr<Keyring>> SealedFolder::WithNewKey(Keyring keyring, MonotonicTime until) {
  if (keyring.data_keys.size() >= kDataKeysMax)
    co_return ResourceExhausted("the keyring has ", kDataKeysMax, " keys, and needs a sweep first");
  keyring.ring_key = crypto::Key::FromSecret(env_.Secret(crypto::kKeyBytes));
  for (int attempt = 0;; ++attempt) {
    const auto wrapped = co_await keys::WrapKey(env_, *master_, keyring.ring_key);
    const bool again = co_await AwaitProvider(wrapped.status(), attempt, until);
    if (again) continue;
    if (!wrapped.ok()) co_return wrapped.status();
    keyring.wrapped = *wrapped;
    break;
  }
  // The highest bit keeps the id apart from kNoKey.
  const KeyId id = LoadFixed<uint64_t>(env_.Secret(sizeof(KeyId)).data()) | uint64_t{1} << 63;
  keyring.data_keys.push_back(
      {id, UnixSecondsNow(env_), crypto::Key::FromSecret(env_.Secret(crypto::kKeyBytes))});
  co_return keyring;
}

Task<Status> SealedFolder::SealNewFolder(Duration patience) {
  if (keyring_) co_return OkStatus();
  Keyring empty;
  const MonotonicTime until = env_.clock().Now() + patience;
  QR_CO_ASSIGN_OR_RETURN(Keyring keyring, co_await WithNewKey(empty, until));
  // A start that crashed may have left plain files, which the sweep must then seal.
  keyring.phase = Phase::kSealed;
  for (const std::string_view directory : kSealedDirectories) {
    QR_CO_ASSIGN_OR_RETURN(const auto paths, DurableFilesIn(env_.disk(), directory));
    if (!paths.empty()) keyring.phase = Phase::kSealing;
  }
  co_return Adopt(std::move(keyring));
}

Task<Status> SealedFolder::Rotate(uint64_t rotation) {
  Keyring before = keyring_.value_or(Keyring());
  const MonotonicTime now = env_.clock().Now();
  QR_CO_ASSIGN_OR_RETURN(Keyring keyring, co_await WithNewKey(before, now));
  if (keyring.phase == Phase::kUnsealing) keyring.phase = Phase::kSealing;
  keyring.rotation = std::max(keyring.rotation, rotation);
  co_return Adopt(std::move(keyring));
}

uint64_t SealedFolder::rotation_due_s() const {
  return keyring_->data_keys.back().created_s + kKeyLifetimeSeconds;
}

Status SealedFolder::BeginUnsealing() {
  Keyring keyring = *keyring_;
  keyring.phase = Phase::kUnsealing;
  return Adopt(std::move(keyring));
}

bool SealedFolder::needs_sweep() const {
  return keyring_ && (keyring_->phase != Phase::kSealed || keyring_->data_keys.size() > 1);
}

// The keyring precedes the guard, because a guard without a keyring means that the keys are lost.
Status SealedFolder::Adopt(Keyring keyring) {
  keyring.generation = ++generation_;
  if (QR_MUTANT("key-used-before-durable")) disk_.UseKeys(keyring.ForFiles());
  QR_RETURN_IF_ERROR(
      WriteKeyring(env_.disk(), EncodeKeyring(keyring, env_.Secret(crypto::kNonceBytes))));
  if (!QR_MUTANT("sealed-before-guard") || keyring.phase == Phase::kSealed)
    QR_RETURN_IF_ERROR(WriteGuard());
  disk_.UseKeys(keyring.ForFiles());
  keyring_ = std::move(keyring);
  return OkStatus();
}

Status SealedFolder::WriteGuard() {
  Disk& disk = env_.disk();
  if (!disk.Exists(GuardFile())) {
    QR_RETURN_IF_ERROR(disk.CreateDirectory(kGuardDirectory));
    QR_ASSIGN_OR_RETURN(const auto file, disk.Open(GuardFile(), OpenMode::kCreate));
    QR_RETURN_IF_ERROR(file->SyncNow());
  }
  // The top directory comes first, since it also makes the names of the keyring durable.
  QR_RETURN_IF_ERROR(disk.SyncDirectory(""));
  QR_RETURN_IF_ERROR(disk.SyncDirectory(DirectoryOf(kGuardDirectory)));
  return disk.SyncDirectory(kGuardDirectory);
}

Status SealedFolder::EndSweep() {
  Disk& disk = env_.disk();
  QR_RETURN_IF_ERROR(disk_.RemoveCopies());
  // A stale file whose removal is not durable would return after a crash.
  for (const std::string_view directory : kSealedDirectories) {
    if (disk.Exists(directory) && !QR_MUTANT("key-dropped-early"))
      QR_RETURN_IF_ERROR(disk.SyncDirectory(directory));
  }
  if (keyring_->phase != Phase::kUnsealing) {
    Keyring keyring = *keyring_;
    keyring.data_keys.erase(keyring.data_keys.begin(), keyring.data_keys.end() - 1);
    if (!QR_MUTANT("plain-accepted-after-sweep")) keyring.phase = Phase::kSealed;
    return Adopt(std::move(keyring));
  }
  if (disk.Exists(GuardFile())) QR_RETURN_IF_ERROR(disk.Remove(GuardFile()));
  if (disk.Exists(kGuardDirectory)) QR_RETURN_IF_ERROR(disk.SyncDirectory(kGuardDirectory));
  QR_RETURN_IF_ERROR(RemoveKeyring(disk));
  disk_.UseKeys({});
  keyring_.reset();
  return OkStatus();
}

}  // namespace quadraft::seal
