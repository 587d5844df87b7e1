// A copy of a file under the current key, which finally takes the place of the original while
// others go on using that. SealedDisk::BeginCopy makes one.
//
//   while (copy->remaining() > 0) QR_RETURN_IF_ERROR(copy->Append(*copy->NextRead(1 << 18)()));
//   QR_RETURN_IF_ERROR(disk.FinishCopy(*copy));
//
// Aborted means that the original was removed, renamed, replaced or truncated meanwhile. Bad frames
// are copied as zeros, so the checksums inside the file still show the damage, and it keeps no old
// key alive. All methods are for the loop. The destructor does not touch the disk.
#ifndef QUADRAFT_STORE_SEAL_FILE_COPY_H_
#define QUADRAFT_STORE_SEAL_FILE_COPY_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "core/base/status.h"
#include "core/base/task.h"
#include "core/env/env.h"
#include "store/seal/shared_file.h"
#include "store/seal/stored_file.h"

namespace quadraft::seal {

class FileCopy {
 public:
  struct Piece {
    std::string bytes;
    bool has_bad_frames = false;
  };
  using PieceRead = absl::AnyInvocable<StatusOr<Piece>()>;

  // `source` must be locked by the caller, and `target` is empty.
  FileCopy(Env& env, std::shared_ptr<SharedFile> source, StoredFile target);

  // Returns how many bytes the original has now beyond those of the copy.
  uint64_t remaining() const;
  bool found_bad_frames() const { return found_bad_frames_; }

  // Returns a function that reads the next piece of at most `length` bytes, on any thread.
  StatusOr<PieceRead> NextRead(size_t length);
  Status Append(const Piece& piece);
  // Makes the copy durable so far, which shortens the final step.
  Task<Status> Sync();

 private:
  friend class SealedDisk;

  // For these two the caller holds the original's lock.
  Status CheckOriginal() const;
  StatusOr<PieceRead> PlanPiece(size_t length);
  // Copies up to `size`, syncs, renames, and switches the handles. The caller holds the locks of
  // the disk and of the original.
  Status Replace(uint64_t size);

  Env& env_;
  const std::shared_ptr<SharedFile> source_;
  const uint64_t version_;
  const std::string path_, copy_path_;
  StoredFile target_;
  bool synced_ = false;
  bool found_bad_frames_ = false;
};

}  // namespace quadraft::seal

#endif  // QUADRAFT_STORE_SEAL_FILE_COPY_H_
