// The production Disk: files below one data directory, which this process holds alone.
//
//   QR_ASSIGN_OR_RETURN(auto disk, FileDisk::Open("/var/lib/quadraft/1", executor));
//
// Syncs run on one thread of their own, in the order of asking; those of one file that wait together are one fdatasync. After
// a failed one the file's later syncs fail, too: what the kernel still holds of it is unknown ("fsyncgate", 2018).
// The reserve is a file in the data directory (disk_reserve.h).
//
// After PreallocateLog, the segment of the log that was last opened for writing has zeros behind its end (disk_padding.h).
// No caller sees them. They are durably gone before the next segment is opened, so a crash leaves them only in the newest.
#ifndef QUADRAFT_NET_ENV_FILE_DISK_H_
#define QUADRAFT_NET_ENV_FILE_DISK_H_

#include <chrono>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "core/env/disk_room.h"
#include "core/env/executor.h"
#include "net/env/disk_traffic.h"
#include "net/env/fd.h"

namespace quadraft::net {

class DiskReserve;
class SyncThread;
struct OpenFile;

class FileDisk : public SizedDisk {
 public:
  // Creates the directory (with parents) when absent. FailedPrecondition: another process holds it.
  static StatusOr<std::unique_ptr<FileDisk>> Open(std::string_view data_dir, Executor& executor);
  ~FileDisk() override;  // Waits for the sync under way.

  StatusOr<std::unique_ptr<File>> Open(std::string_view path, OpenMode mode) override;
  Status Remove(std::string_view path) override;
  Status Rename(std::string_view from, std::string_view to) override;
  Status Truncate(std::string_view path, uint64_t size) override;
  Status CreateDirectory(std::string_view path) override;
  StatusOr<std::vector<std::string>> List(std::string_view directory) override;
  Status SyncDirectory(std::string_view directory) override;
  StatusOr<uint64_t> FileSize(std::string_view path) override;
  bool Exists(std::string_view path) override;
  StatusOr<DiskSpace> Space() override;
  Status KeepReserve(uint64_t bytes) override;

  // Applies to the segments that are opened from now on. Returns false, and changes nothing, on a file system where it
  // would not pay.
  bool PreallocateLog();

  const DiskTraffic& traffic() const { return *traffic_; }

 private:
  FileDisk(Fd root, Fd lock, Executor& executor);

  // Removes the zeros for good. The second does so only if `path` is the padded segment.
  Status EndPadding();
  Status EndPaddingOf(std::string_view path);
  std::shared_ptr<OpenFile> padded();

  Fd root_;
  Fd lock_;
  std::shared_ptr<DiskReserve> reserve_;  // Open files share it.
  std::shared_ptr<SyncThread> sync_thread_;
  const std::shared_ptr<DiskTraffic> traffic_ = std::make_shared<DiskTraffic>();  // Open files share it.
  std::mutex space_mutex_;  // Guards the last reading of Space, which workers call too.
  DiskSpace space_;
  std::chrono::steady_clock::time_point space_read_at_;
  bool preallocates_ = false;
  std::mutex padded_mutex_;  // Guards the pointer below, because workers open files too.
  std::shared_ptr<OpenFile> padded_;
};

// A Disk for programs without a data directory: every call fails with FailedPrecondition.
std::unique_ptr<Disk> MakeNoDisk();

}  // namespace quadraft::net

#endif  // QUADRAFT_NET_ENV_FILE_DISK_H_
