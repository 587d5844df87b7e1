// One open file of the disk below SealedDisk, which is plain or sealed, with its cipher and index.
//
// Invariants:
//   1. No frame is ever rewritten, because a torn write could then destroy synced bytes.
//   2. The stored file ends with a whole frame whenever an append begins.
//   3. An empty file has no header. It gets its key with its first byte.
//
// The class is not thread-safe, but a PlannedRead needs no lock while it runs.
#ifndef QUADRAFT_STORE_SEAL_STORED_FILE_H_
#define QUADRAFT_STORE_SEAL_STORED_FILE_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/status.h"
#include "core/crypto/aead.h"
#include "core/env/env.h"
#include "store/seal/format.h"
#include "store/seal/frame_index.h"

namespace quadraft::seal {

// The keys with which files are read and written.
struct FileKeys {
  std::map<KeyId, crypto::Key> known;
  // New files are sealed under this key, or are plain if it is kNoKey.
  KeyId current = kNoKey;
  // If this is false, a file without a sound header is damaged, and not plain.
  bool accepts_plain = true;
};

// What the beginning of a stored file says.
struct Sealing {
  enum class Kind : uint8_t { kEmpty, kPlain, kSealed, kHeaderLost };
  Kind kind = Kind::kEmpty;
  KeyId key = kNoKey;
  // This is null unless the file is sealed.
  std::shared_ptr<const crypto::Aead> cipher;

  // Returns true if the file depends on something other than `current`, which may be kNoKey.
  bool IsStale(KeyId current) const {
    return (kind == Kind::kPlain || kind == Kind::kSealed) && key != current;
  }
};

// Returns FailedPrecondition, and never DataLoss, if a sound header names a key that is not known
// or a newer version. Other errors are the disk's.
StatusOr<Sealing> ReadSealing(const File& file, std::string_view path, const FileKeys& keys);

enum class BadFrames : uint8_t { kFail, kReadAsZeros };

struct PlannedRead {
  StatusOr<std::string> Run(BadFrames bad_frames) const;

  std::shared_ptr<const File> file;
  std::shared_ptr<const crypto::Aead> cipher;
  std::shared_ptr<const std::string> path;
  bool plain = false;
  uint64_t offset = 0;
  size_t length = 0;
  std::vector<FramePlace> places;
};

class StoredFile {
 public:
  // `env` supplies the disk below and secret bytes, and outlives the file.
  static StatusOr<StoredFile> Open(Env& env, std::string_view path, OpenMode mode,
                                   const FileKeys& keys);

  const Sealing& sealing() const { return sealing_; }
  const std::shared_ptr<File>& file() const { return file_; }
  const std::string& path() const { return *path_; }
  uint64_t size() const;

  // Errors are the disk's.
  StatusOr<PlannedRead> PlanRead(uint64_t offset, size_t length);

  // Takes note of what another process has appended to a sealed file.
  Status FollowAppends();

  // Prepares a file that was opened for reading to be appended to.
  Status MakeWritable();
  // After an error the file has the whole frames that were written, as size() says. Returns
  // DataLoss if the file has a bad tail, which the caller must truncate first.
  Status Append(std::string_view bytes, const FileKeys& keys);
  // Returns false and changes nothing if `size` lies inside a frame or a bad range.
  StatusOr<bool> Truncate(uint64_t size);

  void NoteRenamed(std::string_view path) { path_ = std::make_shared<const std::string>(path); }
  void NoteRemoved() { named_ = false; }

 private:
  StoredFile(Env& env, std::string_view path, std::unique_ptr<File> file, bool writable)
      : env_(&env),
        path_(std::make_shared<const std::string>(path)),
        file_(std::move(file)),
        writable_(writable) {}

  FrameIndex::Source source() const { return {*file_, *sealing_.cipher, *path_}; }
  Status ReachEnd();
  Status Clear();
  Status AppendFrames(std::string stored, std::string_view bytes);
  void KeepWholeFrames(uint64_t length);
  Status CutExcess();
  // This serves two planted bugs. It cuts the frame with `offset`, and returns its plain bytes.
  StatusOr<std::string> TakeFrameAt(uint64_t offset);

  Env* env_;
  std::shared_ptr<const std::string> path_;
  std::shared_ptr<File> file_;
  bool writable_;
  bool named_ = true;
  // A failed append has left part of a frame, and cutting it has failed too.
  bool has_excess_ = false;
  Sealing sealing_;
  FrameIndex index_;
};

}  // namespace quadraft::seal

#endif  // QUADRAFT_STORE_SEAL_STORED_FILE_H_
