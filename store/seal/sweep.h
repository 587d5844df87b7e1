// Copies every file that is not under the current key, and then has the old keys deleted. This one
// procedure turns encryption on, rotates the keys and turns encryption off.
//
//   Sweep sweep(env, folder, &throttle);
//   while (folder.needs_sweep()) QR_CO_RETURN_IF_ERROR(co_await sweep.Step());
//
// The sweep keeps nothing on the disk, because each file's header says whether it is done. After a
// restart or an error the caller simply goes on calling Step. It may change the folder's keys
// between two steps.
#ifndef QUADRAFT_STORE_SEAL_SWEEP_H_
#define QUADRAFT_STORE_SEAL_SWEEP_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>

#include "core/base/status.h"
#include "core/base/task.h"
#include "core/env/env.h"
#include "core/replica/throttle.h"
#include "store/seal/sealed_folder.h"

namespace quadraft::seal {

class Sweep {
 public:
  // `throttle` may be null. All arguments outlive the sweep.
  Sweep(Env& env, SealedFolder& folder, replica::Throttle* throttle)
      : env_(env), folder_(folder), pacer_(throttle) {}

  // Copies one file, or lists the folder and ends the sweep if no file is left. It requires
  // needs_sweep(). A file that fails comes again with the next listing.
  Task<Status> Step();

  // These two describe what is left of the last listing.
  size_t files_left() const { return stale_.size(); }
  uint64_t bytes_left() const;
  // These two count since the start of the process.
  uint64_t copied_files() const { return copied_files_; }
  uint64_t copied_bytes() const { return copied_bytes_; }
  // Returns when a file was last finished, or the present one last grew without an earlier failure.
  MonotonicTime progress_at() const { return progress_at_; }

 private:
  struct StaleFile {
    std::string path;
    uint64_t bytes = 0;
  };

  Task<Status> ListOrEnd();
  Task<Status> CopyFile(StaleFile file);
  Task<Status> CopyBulk(FileCopy& copy);
  Task<Status> CopyPiece(FileCopy& copy);
  Task<void> Rest(MonotonicTime busy_since);

  Env& env_;
  SealedFolder& folder_;
  replica::Pacer pacer_;
  std::deque<StaleFile> stale_;
  uint64_t copied_files_ = 0, copied_bytes_ = 0;
  MonotonicTime progress_at_ = MonotonicTime::min();
  // A file that fails halfway each time must not look like progress.
  bool last_copy_failed_ = false;
};

}  // namespace quadraft::seal

#endif  // QUADRAFT_STORE_SEAL_SWEEP_H_
