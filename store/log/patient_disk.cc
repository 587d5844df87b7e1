#include "store/log/patient_disk.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/mutant.h"
#include "core/base/sim_points.h"
#include "core/env/disk_room.h"
#include "core/env/read_hint.h"

namespace quadraft::store {
namespace {

constexpr size_t kWrittenAtOnce = 1u << 20;  // Of what waited, before the loop does something else.

}  // namespace

class PatientFile : public File, public HintedFile {
 public:
  PatientFile(PatientDisk* disk, std::shared_ptr<PatientDisk::OpenFile> file)
      : disk_(disk), file_(std::move(file)) {}

  StatusOr<std::string> Read(uint64_t offset, size_t length) const override {
    if (!file_->waits.load(std::memory_order_acquire)) return file_->file->Read(offset, length);
    std::lock_guard lock(disk_->mutex_);
    const uint64_t begin = file_->size - file_->written;  // Of `waiting`.
    std::string out;
    if (offset < begin) {
      const size_t stored = std::min<uint64_t>(length, begin - offset);
      QR_ASSIGN_OR_RETURN(out, file_->file->Read(offset, stored));
      if (out.size() < stored) return out;
    }
    const uint64_t next = offset + out.size() - begin;
    if (next < file_->waiting.size()) out.append(file_->waiting, next, length - out.size());
    return out;
  }

  void WillRead(uint64_t offset, size_t length) const override {
    if (!file_->waits.load(std::memory_order_acquire)) HintRead(*file_->file, offset, length);
  }

  Status Append(std::string_view bytes) override { return disk_->Append(file_, bytes); }

  void Sync(absl::AnyInvocable<void(Status)> done) override {
    if (!disk_->waits()) return file_->file->Sync(std::move(done));
    disk_->WaitOrTell({.kind = PatientDisk::Kind::kSync, .file = file_, .done = std::move(done)});
  }

  Status SyncNow() override { return disk_->Do({.kind = PatientDisk::Kind::kSync, .file = file_}); }

  uint64_t size() const override {
    if (!file_->waits.load(std::memory_order_acquire)) return file_->file->size();
    std::lock_guard lock(disk_->mutex_);
    return file_->size - file_->written + file_->waiting.size();
  }

 private:
  PatientDisk* const disk_;
  const std::shared_ptr<PatientDisk::OpenFile> file_;
};

PatientDisk::PatientDisk(Env& env, uint64_t leaves_part)
    : env_(env), disk_(env.disk()), leaves_part_(leaves_part) {}
PatientDisk::~PatientDisk() = default;

StatusOr<std::unique_ptr<File>> PatientDisk::Open(std::string_view path, OpenMode mode) {
  if (mode == OpenMode::kRead) return disk_.Open(path, mode);
  auto file = std::make_shared<OpenFile>();
  file->path = path;
  if (mode == OpenMode::kAppend && disk_.Exists(path)) {
    QR_ASSIGN_OR_RETURN(file->file, disk_.Open(path, mode));
    file->size = file->file->size();
  } else {
    QR_RETURN_IF_ERROR(Do({.kind = Kind::kOpen, .file = file}));
  }
  return std::make_unique<PatientFile>(this, std::move(file));
}

Status PatientDisk::Remove(std::string_view path) {
  return Do({.kind = Kind::kRemove, .path = std::string(path)});
}
Status PatientDisk::SyncDirectory(std::string_view path) {
  return Do({.kind = Kind::kSyncDirectory, .path = std::string(path)});
}
Status PatientDisk::Rename(std::string_view from, std::string_view to) {
  return Do({.kind = Kind::kRename, .path = std::string(from), .to = std::string(to)});
}

void PatientDisk::WhenWritten(Done done) {
  WaitOrTell({.kind = Kind::kTell, .done = std::move(done)});
}

bool PatientDisk::HasRoomFor(uint64_t bytes) {
  if (leaves_part_ == 0) return true;
  const StatusOr<DiskSpace> space = SpaceOn(disk_);
  return !space.ok() || space->free_bytes + space->reserve_bytes >=
                            bytes + ReserveFor(space->total_bytes) / leaves_part_;
}

Status PatientDisk::Do(Call call) {
  if (!waits() || (call.kind == Kind::kRemove && QR_MUTANT("removed-before-what-waits"))) {
    Status status = Try(call);
    if (!absl::IsResourceExhausted(status)) return status;
  }
  return Wait(&call, {});
}

Status PatientDisk::Append(const std::shared_ptr<OpenFile>& file, std::string_view bytes) {
  if (!waits()) {
    Status status = Write(*file, &bytes);
    if (!absl::IsResourceExhausted(status)) return status;
  }
  Call call{.kind = Kind::kAppend, .file = file, .bytes = bytes.size()};
  return Wait(&call, bytes);
}

Status PatientDisk::Write(OpenFile& file, std::string_view* bytes) {
  if (!HasRoomFor(bytes->size()))
    return ResourceExhausted(file.path, ": the rest of the disk is for the log");
  Status status = file.file->Append(*bytes);
  if (status.ok()) {
    file.size += bytes->size();
    bytes->remove_prefix(bytes->size());
  } else if (absl::IsResourceExhausted(status)) {
    const uint64_t size = file.file->size();
    if (size < file.size || size > file.size + bytes->size())
      return Unavailable(file.path, ": ", size, " bytes after ", file.size,
                         " and an append without space");
    bytes->remove_prefix(size - file.size);
    file.size = size;
  }
  return status;
}

Status PatientDisk::Try(Call& call) {
  Status status;
  switch (call.kind) {
    case Kind::kOpen: {
      if (!HasRoomFor(0))
        return ResourceExhausted(call.file->path, ": the rest of the disk is for the log");
      QR_ASSIGN_OR_RETURN(call.file->file, disk_.Open(call.file->path, OpenMode::kCreate));
      return OkStatus();
    }
    case Kind::kRename:
      return disk_.Rename(call.path, call.to);
    case Kind::kRemove:
      return disk_.Remove(call.path);
    case Kind::kSync:
      status = call.file->file->SyncNow();
      break;
    case Kind::kSyncDirectory:
      status = disk_.SyncDirectory(call.path);
      break;
    case Kind::kAppend:
    case Kind::kTell:
      QR_CHECK(false) << "not for here";
  }
  // What a failed sync left behind is not known, whatever the reason: waiting does not help.
  return absl::IsResourceExhausted(status) ? Unavailable("a sync found no space: ", Message(status))
                                           : status;
}

Status PatientDisk::Wait(Call* call, std::string_view bytes) {
  std::lock_guard lock(mutex_);
  QR_RETURN_IF_ERROR(failed_);
  if (waiting_bytes_ + bytes.size() > kWaitingBytesMax || calls_.size() >= kWaitingCallsMax) {
    return ResourceExhausted("the disk is full, and ", waiting_bytes_ >> 20, " MB in ",
                             calls_.size(), " calls wait for space already");
  }
  SIM_SOMETIMES(true, "write-waits-for-space");
  if (call->kind == Kind::kOpen) call->file->waits = true;
  if (call->kind == Kind::kAppend) {
    call->file->waiting.append(bytes);
    call->file->waits = true;
    waiting_bytes_ += bytes.size();
  }
  // A log is written to in small pieces.
  if (call->kind == Kind::kAppend && !calls_.empty() && calls_.back().kind == Kind::kAppend &&
      calls_.back().file == call->file) {
    calls_.back().bytes += bytes.size();
  } else {
    calls_.push_back(std::move(*call));
  }
  waits_ = true;
  if (std::exchange(going_on_, true)) return OkStatus();
  env_.executor().Post([this, alive = std::weak_ptr<bool>(alive_)] {
    if (!alive.expired()) GoOn();
  });
  return OkStatus();
}

void PatientDisk::WaitOrTell(Call call) {
  Status status;
  if (!QR_MUTANT("durable-without-space")) {
    status = Wait(&call, {});
    if (status.ok()) return;
  }
  env_.executor().Post([done = std::move(call.done), status]() mutable { done(status); });
}

void PatientDisk::GoOn() {
  Told told;
  Next next;
  {
    std::lock_guard lock(mutex_);
    next = WriteSome(&told);
    if (next == Next::kNoSpace && !std::exchange(no_space_, true)) {
      env_.Log(
          LogLevel::kWarning,
          StrCat("no space is left on the disk: ", waiting_bytes_ >> 10,
                 " KB of writes wait in memory for free space, ",
                 calls_.front().file ? calls_.front().file->path : calls_.front().path, " first"));
    } else if (calls_.empty() && std::exchange(no_space_, false)) {
      env_.Log(LogLevel::kInfo, "the writes that waited for disk space are complete");
    }
  }
  if (next != Next::kNothing) {
    env_.executor().RunAfter(next == Next::kMore ? Duration(0) : kLookForSpaceInterval,
                             [this, alive = std::weak_ptr<bool>(alive_)] {
                               if (!alive.expired()) GoOn();
                             });
  }
  Tell(std::move(told));
}

PatientDisk::Next PatientDisk::WriteSome(Told* told) {
  size_t budget = kWrittenAtOnce;
  while (!calls_.empty()) {
    if (budget == 0) return Next::kMore;
    Call& call = calls_.front();
    if (call.kind == Kind::kSync) {
      call.file->file->Sync([this, alive = std::weak_ptr<bool>(alive_)](const Status& status) {
        if (!alive.expired()) OnSynced(status);
      });
      return Next::kNothing;
    }
    Status status = WriteWaiting(call, &budget);
    if (absl::IsResourceExhausted(status)) return Next::kNoSpace;
    if (!status.ok() || call.bytes == 0) Finish(status, told);
  }
  going_on_ = false;
  return Next::kNothing;
}

Status PatientDisk::WriteWaiting(Call& call, size_t* budget) {
  if (call.kind == Kind::kTell) return OkStatus();
  if (call.kind != Kind::kAppend) {
    const Status status = Try(call);
    if (call.kind == Kind::kOpen && status.ok()) call.file->waits = !call.file->waiting.empty();
    // Whoever lists a directory finds what waits to be removed, and may remove it twice.
    return call.kind == Kind::kRemove && absl::IsNotFound(status) ? OkStatus() : status;
  }
  OpenFile& file = *call.file;
  const size_t size = std::min<size_t>(*budget, call.bytes);
  std::string_view bytes = std::string_view(file.waiting).substr(file.written, size);
  Status status = Write(file, &bytes);
  const size_t written = size - bytes.size();
  file.written += written;
  call.bytes -= written;
  waiting_bytes_ -= written;
  *budget -= written;
  if (file.written == file.waiting.size()) {
    file.waiting = std::string();
    file.written = 0;
    file.waits = false;
  }
  return status;
}

void PatientDisk::Finish(const Status& status, Told* told) {
  const auto finish = [&] {
    if (calls_.front().done) told->emplace_back(std::move(calls_.front().done), status);
    calls_.pop_front();
  };
  finish();
  if (!status.ok()) {
    failed_ = status;  // It goes on waiting, for good: whoever writes comes to hear why.
    while (!calls_.empty()) finish();
  } else if (calls_.empty()) {
    waits_ = false;
  }
}

void PatientDisk::OnSynced(const Status& status) {
  Told told;
  {
    std::lock_guard lock(mutex_);
    Finish(absl::IsResourceExhausted(status)
               ? Unavailable("a sync found no space: ", Message(status))
               : status,
           &told);
  }
  const std::weak_ptr<bool> alive = alive_;
  Tell(std::move(told));
  if (!alive.expired()) GoOn();
}

void PatientDisk::Tell(Told told) {
  const std::weak_ptr<bool> alive = alive_;
  for (auto& [done, status] : told) {
    done(status);
    if (alive.expired()) return;
  }
}

}  // namespace quadraft::store
