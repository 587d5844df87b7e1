// The state that all handles of one file share. Each handle therefore sees every append at once,
// and the sweep can switch all of them to a copy of the file.
//
// The class is internal to store/seal. Its methods may be called on any thread, except for Sync.
#ifndef QUADRAFT_STORE_SEAL_SHARED_FILE_H_
#define QUADRAFT_STORE_SEAL_SHARED_FILE_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <mutex>  // lint: allow determinism: workers use files too, and no event waits on it
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "core/base/status.h"
#include "core/env/env.h"
#include "store/seal/stored_file.h"

namespace quadraft::seal {

// Holds keys that the loop replaces while workers read them.
class KeySlot {
 public:
  std::shared_ptr<const FileKeys> Get() const {
    const std::lock_guard lock(mutex_);
    return keys_;
  }
  void Set(FileKeys keys) {
    const std::lock_guard lock(mutex_);
    keys_ = std::make_shared<const FileKeys>(std::move(keys));
  }

 private:
  mutable std::mutex mutex_;
  std::shared_ptr<const FileKeys> keys_ = std::make_shared<const FileKeys>();
};

class SharedFile {
 public:
  SharedFile(StoredFile file, std::shared_ptr<const KeySlot> keys)
      : keys_(std::move(keys)), stored_(std::move(file)) {}

  // These five do what File does.
  StatusOr<std::string> Read(uint64_t offset, size_t length, BadFrames bad_frames);
  Status Append(std::string_view bytes);
  void Sync(Executor& executor, absl::AnyInvocable<void(Status)> done);
  Status SyncNow();
  uint64_t size();
  // Passes a hint on for the frames that hold these bytes (core/env/read_hint.h).
  void WillRead(uint64_t offset, size_t length);

 private:
  friend class FileCopy;
  friend class SealedDisk;

  // Syncs complete in order, even if the sweep has switched the file between them.
  struct PendingSync {
    absl::AnyInvocable<void(Status)> done;
    std::optional<Status> result;
  };
  using PendingSyncs = std::deque<std::shared_ptr<PendingSync>>;

  StatusOr<std::shared_ptr<File>> FileToSync();

  const std::shared_ptr<const KeySlot> keys_;
  // Only the loop uses this. It is null until the first Sync.
  std::shared_ptr<PendingSyncs> syncs_;

  // The mutex guards the remaining members. It is taken after the mutex of the disk.
  std::mutex mutex_;
  StoredFile stored_;
  // This counts the changes after which a copy that was begun before must not replace the file.
  uint64_t version_ = 0;
  // The path of the sweep's copy of this file, while there is one.
  std::string copy_path_;
  // After this error it is unknown which file has the name, so nothing more may be promised.
  Status failed_;
};

}  // namespace quadraft::seal

#endif  // QUADRAFT_STORE_SEAL_SHARED_FILE_H_
