// A disk that is never full for those who write to it: what finds no space waits in memory,
// everything that is written later waits behind it, in the order of the calls, and goes to the real
// disk once there is space.
//
// The log and LevelDB take the first failed write as final, and rightly: after an error nobody
// knows what a disk holds. After a wait there is nothing to find out. While something waits, the
// disk holds what a crash at the first write without space would have left there, and every start
// copes with that.
//
//   PatientDisk disk(env, /*leaves_part=*/4);
//   QR_RETURN_IF_ERROR(file->Append(record));  // OK, and Read finds it, although the disk is full.
//   file->Sync([](Status status) { ... });  // Called once it is durable: minutes later, perhaps.
//
// So SyncNow, SyncDirectory, Remove and Rename promise less than core/env/disk.h does: while
// something waits, OK means that they happen after what was called before and ahead of what is
// called later. Before a caller promises durability to anybody else it asks waits(), or has
// WhenWritten call it.
//
// Other errors are final as ever, also those of writes that had waited: every later call returns
// the first one.
//
// Any thread may write (LevelDB's background work does), a file by one at a time. What waited is
// written on the loop. Owned by the log or the store, and outlives its files.
#ifndef QUADRAFT_STORE_LOG_PATIENT_DISK_H_
#define QUADRAFT_STORE_LOG_PATIENT_DISK_H_

#include <atomic>  // lint: allow determinism: as for mutex below
#include <deque>
#include <memory>
#include <mutex>  // lint: allow determinism: LevelDB's work on Offload workers writes, too; nothing waits on it
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/env/env.h"

namespace quadraft::store {

// Beyond these a write without space is an error, and final.
inline constexpr uint64_t kWaitingBytesMax = 512u << 20;
inline constexpr size_t kWaitingCallsMax = 1u << 20;
inline constexpr Duration kLookForSpaceInterval = milliseconds(100);

class PatientDisk : public Disk {
 public:
  using Done = absl::AnyInvocable<void(Status)>;

  // Writes wait, too, that would leave less than a `leaves_part`th of the reserve
  // (core/env/disk_room.h) to others. Zero: none do.
  PatientDisk(Env& env, uint64_t leaves_part);
  ~PatientDisk() override;  // What waits is dropped, as in a crash.

  bool waits() const { return waits_.load(std::memory_order_acquire); }
  // `done` runs on the loop, later: OK when everything that was called before this is on the disk.
  // For the loop.
  void WhenWritten(Done done);

  StatusOr<std::unique_ptr<File>> Open(std::string_view path, OpenMode mode) override;
  Status Remove(std::string_view path) override;
  Status Rename(std::string_view from, std::string_view to) override;
  Status SyncDirectory(std::string_view directory) override;
  // These say what the disk holds, without what waits.
  StatusOr<std::vector<std::string>> List(std::string_view directory) override {
    return disk_.List(directory);
  }
  StatusOr<uint64_t> FileSize(std::string_view path) override { return disk_.FileSize(path); }
  bool Exists(std::string_view path) override { return disk_.Exists(path); }
  // For starting up, before anything waits.
  Status Truncate(std::string_view path, uint64_t size) override {
    return disk_.Truncate(path, size);
  }
  Status CreateDirectory(std::string_view path) override { return disk_.CreateDirectory(path); }

 private:
  friend class PatientFile;
  struct OpenFile {
    std::unique_ptr<File> file;  // Null: its name waits.
    std::string path;
    uint64_t size = 0;    // Of `file`.
    std::string waiting;  // Appended, but not all of it is in `file` yet:
    size_t written = 0;   // this much is.
    // Until all is in `file`, only who holds mutex_ looks at what is above.
    std::atomic<bool> waits = false;
  };
  enum class Kind { kOpen, kAppend, kSync, kSyncDirectory, kRename, kRemove, kTell };
  struct Call {
    Kind kind;
    std::shared_ptr<OpenFile> file;
    uint64_t bytes = 0;  // To append.
    std::string path, to;
    Done done;
  };

  enum class Next { kNothing, kMore, kNoSpace };
  using Told = std::vector<std::pair<Done, Status>>;

  Status Do(Call call);  // Now, or later where there is no space or others wait.
  Status Append(const std::shared_ptr<OpenFile>& file, std::string_view bytes);
  Status Wait(Call* call, std::string_view bytes);        // An error: the call is as it was.
  Status Write(OpenFile& file, std::string_view* bytes);  // Takes off `bytes` what was written.
  Status Try(Call& call);  // ResourceExhausted: there is no space for it.
  bool HasRoomFor(uint64_t bytes);
  void WaitOrTell(Call call);  // Of calls that are answered by their `done`.
  // On the loop; those with `told` under mutex_, which is free again when they are told.
  void GoOn();
  Next WriteSome(Told* told);
  Status WriteWaiting(Call& call, size_t* budget);
  void Finish(const Status& status, Told* told);  // The first call.
  void OnSynced(const Status& status);
  void Tell(Told told);

  Env& env_;
  Disk& disk_;
  const uint64_t leaves_part_;
  std::atomic<bool> waits_ = false;

  std::mutex mutex_;  // Guards what follows.
  std::deque<Call> calls_;
  uint64_t waiting_bytes_ = 0;
  bool going_on_ = false;  // Posted, or waits for a timer or for the sync of the first call.
  bool no_space_ = false;  // As an operator was told.
  Status failed_;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace quadraft::store

#endif  // QUADRAFT_STORE_LOG_PATIENT_DISK_H_
