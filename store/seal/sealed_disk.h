// A Disk that encrypts and authenticates the files of another one. It lies below PatientDisk, so it
// covers the log, LevelDB, spill files and the audit log at once (folder_files.h).
//
//   SealedDisk disk(env);
//   disk.UseKeys(keys);
//   QR_ASSIGN_OR_RETURN(auto file, disk.Open("log/00000001.log", OpenMode::kAppend));
//
// It keeps the contract of core/env/disk.h, with offsets and sizes of the plain bytes. In addition:
//   - Read returns DataLoss for a bad frame, unless the file was opened for a recovery.
//   - Open returns FailedPrecondition for a file whose key is unknown.
//   - Append returns DataLoss for a file with a bad tail, until that is truncated.
//   - Truncating inside a frame replaces the file by a durable copy, so it needs space.
//
// SealedFolder decides on the keys. The disk outlives its files, and `env` outlives the disk.
#ifndef QUADRAFT_STORE_SEAL_SEALED_DISK_H_
#define QUADRAFT_STORE_SEAL_SEALED_DISK_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>  // lint: allow determinism: workers use files too, and no event waits on it
#include <string>
#include <string_view>
#include <vector>

#include "core/env/disk_room.h"
#include "core/env/env.h"
#include "core/env/framed_disk.h"
#include "store/seal/file_copy.h"
#include "store/seal/shared_file.h"
#include "store/seal/stored_file.h"

namespace quadraft::seal {

class SealedDisk : public SizedDisk, public FramedDisk {
 public:
  // The disk below is that of `env`. All files are plain until keys are given.
  explicit SealedDisk(Env& env) : env_(env) {}

  // Files that have bytes keep their key until they are copied. Temporary files are sealed if any
  // key is known.
  void UseKeys(FileKeys keys);
  // Seals the files of all subdirectories under a key that is never stored.
  void UseOnlyTemporaryKey();
  KeyId current_key() const { return durable_keys_->Get()->current; }

  StatusOr<std::unique_ptr<File>> Open(std::string_view path, OpenMode mode) override;
  StatusOr<std::unique_ptr<File>> OpenForRecovery(std::string_view path) override;
  Status Remove(std::string_view path) override;
  Status Rename(std::string_view from, std::string_view to) override;
  Status Truncate(std::string_view path, uint64_t size) override;
  Status CreateDirectory(std::string_view path) override { return below().CreateDirectory(path); }
  StatusOr<std::vector<std::string>> List(std::string_view directory) override;
  Status SyncDirectory(std::string_view path) override { return below().SyncDirectory(path); }
  StatusOr<uint64_t> FileSize(std::string_view path) override;
  bool Exists(std::string_view path) override { return below().Exists(path); }
  StatusOr<DiskSpace> Space() override { return SpaceOn(below()); }
  Status KeepReserve(uint64_t bytes) override;
  size_t frame_bytes() const override { return kFrameBytes; }

  // The remaining methods serve the sweep, on the loop.

  // Returns true if the file is not under the current key. A path that names no file is not stale.
  StatusOr<bool> IsStale(std::string_view path);
  // Counts the renames of stale files, which a listing may have missed.
  uint64_t stale_renames();
  // There may be only one copy at a time. The caller ends it with one of the next two methods.
  StatusOr<std::unique_ptr<FileCopy>> BeginCopy(std::string_view path);
  // Copies the tail, syncs, renames and switches all handles, while no other thread writes.
  Status FinishCopy(FileCopy& copy);
  void AbandonCopy(FileCopy& copy);
  // Removes what unfinished copies have left.
  Status RemoveCopies();

 private:
  Disk& below() { return env_.disk(); }
  // Returns null for a file that stays plain.
  StatusOr<std::shared_ptr<const KeySlot>> KeysFor(std::string_view path) const;
  StatusOr<std::unique_ptr<File>> OpenHandle(std::string_view path, OpenMode mode,
                                             BadFrames bad_frames);

  // The caller of these holds `mutex_`, and for the last two also the file's lock.
  std::shared_ptr<SharedFile> FindOpen(std::string_view path);
  StatusOr<std::shared_ptr<SharedFile>> Share(std::string_view path, OpenMode mode,
                                              std::shared_ptr<const KeySlot> keys);
  StatusOr<bool> IsStaleLocked(std::string_view path);
  void Unregister(std::string_view path);
  StatusOr<std::unique_ptr<FileCopy>> NewCopy(const std::shared_ptr<SharedFile>& file,
                                              std::string_view name);
  void InvalidateCopy(SharedFile& file);

  Env& env_;
  const std::shared_ptr<KeySlot> durable_keys_ = std::make_shared<KeySlot>();
  const std::shared_ptr<KeySlot> temporary_keys_ = std::make_shared<KeySlot>();
  bool only_temporary_ = false;

  // The mutex is held during each change of a name, and guards the remaining members.
  std::mutex mutex_;
  std::map<std::string, std::weak_ptr<SharedFile>, std::less<>> open_;
  uint64_t stale_renames_ = 0;
};

}  // namespace quadraft::seal

#endif  // QUADRAFT_STORE_SEAL_SEALED_DISK_H_
