#include "net/env/file_disk.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include <algorithm>
#include <utility>

#include "core/env/read_hint.h"
#include "net/env/disk_reserve.h"
#include "net/env/sync_thread.h"

namespace quadraft::net {
namespace {

constexpr char kLockName[] = "quadraft.lock";
constexpr size_t kTrustedReadBytes = 256u << 10;  // Up to here a buffer costs less than asking for the size.
constexpr size_t kReadBytesMax = 1u << 30;  // Of one Read: a wild length must not become a wild allocation.
// Every insert asks for the free space. While this much is free, one reading serves for a short
// time. The reserve covers what is accepted in that time if another process takes all the space.
constexpr uint64_t kPlentifulBytes = uint64_t{4} << 30;
constexpr Duration kPlentifulSpaceAge = milliseconds(20);
// LevelDB syncs many megabytes at once, and the log's syncs would queue behind them. So its files go to the disk in
// steps of this size while they are written.
constexpr uint64_t kWriteBackBytes = 256u << 10;

Status CheckPath(std::string_view path) {
  const Status bad = InvalidArgument("bad path '", path, "'");
  if (path.empty() || path.front() == '/' || path.find('\0') != path.npos) return bad;
  for (size_t at = 0; at <= path.size();) {
    const size_t end = std::min(path.find('/', at), path.size());
    const std::string_view part = path.substr(at, end - at);
    if (part.empty() || part == "..") return bad;
    at = end + 1;
  }
  return OkStatus();
}

bool IsRoot(std::string_view directory) { return directory.empty() || directory == "."; }

bool IsLogSegment(std::string_view path) { return path.starts_with("log/") && path.ends_with(".log"); }

std::optional<uint64_t> UnpaddedSize(const OpenFile& file) { return file.padding ? file.padding->size() : std::nullopt; }

StatusOr<Fd> OpenDirectory(int root, std::string_view directory) {
  if (directory.size() > 1 && directory.back() == '/') directory.remove_suffix(1);
  if (!IsRoot(directory)) QR_RETURN_IF_ERROR(CheckPath(directory));
  const std::string path(IsRoot(directory) ? "." : directory);
  Fd fd(openat(root, path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!fd.valid()) return ErrnoStatus(errno, path);
  return fd;
}

class FileOnDisk : public File, public HintedFile {
 public:
  FileOnDisk(std::shared_ptr<OpenFile> file, OpenMode mode, std::shared_ptr<SyncThread> sync_thread,
             std::shared_ptr<DiskReserve> reserve, const std::shared_ptr<DiskTraffic>& traffic)
      : file_(std::move(file)),
        mode_(mode),
        sync_thread_(std::move(sync_thread)),
        reserve_(std::move(reserve)),
        traffic_(traffic, &traffic->AreaOf(file_->path)),
        writes_back_(mode != OpenMode::kRead && file_->path.starts_with("state/")),
        end_(writes_back_ ? FileOnDisk::size() : 0) {}

  StatusOr<std::string> Read(uint64_t offset, size_t length) const override {
    if (length > kTrustedReadBytes || file_->padding) {  // Asks for the rest of the file, likely: how much is there?
      const uint64_t size = this->size();
      length = offset >= size ? 0 : std::min<uint64_t>(length, size - offset);
    }
    if (length > kReadBytesMax) return ResourceExhausted(file_->path, ": a read of ", length, " bytes");
    std::string out(length, '\0');
    size_t got = 0;
    while (got < length) {
      const ssize_t n = pread(file_->fd.get(), out.data() + got, length - got, offset + got);
      if (n == 0) break;
      if (n > 0) {
        got += n;
      } else if (errno != EINTR) {
        return ErrnoStatus(errno, StrCat("read ", file_->path));
      }
    }
    out.resize(got);
    traffic_->read_bytes.fetch_add(got, std::memory_order_relaxed);
    return out;
  }

  void WillRead(uint64_t offset, size_t length) const override {
    if (length > 0) posix_fadvise(file_->fd.get(), static_cast<off_t>(offset), static_cast<off_t>(length), POSIX_FADV_WILLNEED);
  }

  Status Append(std::string_view bytes) override {
    if (mode_ == OpenMode::kRead) return FailedPrecondition(file_->path, " was opened to be read");
    while (!bytes.empty()) {
      const ssize_t n = reserve_->Use([&] {
        return file_->padding ? file_->padding->Append(bytes) : write(file_->fd.get(), bytes.data(), bytes.size());
      });
      if (n >= 0) {
        bytes.remove_prefix(n);
        if (writes_back_) WriteBack(n);
        traffic_->written_bytes.fetch_add(n, std::memory_order_relaxed);
      } else if (errno != EINTR) {
        return ErrnoStatus(errno, StrCat("append to ", file_->path));
      }
    }
    return OkStatus();
  }

  void Sync(absl::AnyInvocable<void(Status)> done) override {
    sync_thread_->Sync(file_, std::move(done));
  }
  // The log calls this when a segment is complete. Cutting the zeros now saves EndPadding a sync of its own.
  Status SyncNow() override {
    if (file_->padding && file_->padding->Cut() < 0) return ErrnoStatus(errno, StrCat("truncate ", file_->path));
    return file_->SyncNow();
  }

  uint64_t size() const override {
    if (const std::optional<uint64_t> size = UnpaddedSize(*file_)) return *size;
    struct stat info;
    return fstat(file_->fd.get(), &info) == 0 ? info.st_size : 0;
  }

 private:
  // Begins to write the steps that an append has completed. This does not wait, so the next sync still reports any error.
  void WriteBack(uint64_t appended) {
    const uint64_t from = end_ - end_ % kWriteBackBytes;
    end_ += appended;
    const uint64_t length = end_ - end_ % kWriteBackBytes - from;
    if (length > 0) sync_file_range(file_->fd.get(), static_cast<off_t>(from), static_cast<off_t>(length), SYNC_FILE_RANGE_WRITE);
  }

  std::shared_ptr<OpenFile> file_;
  OpenMode mode_;
  std::shared_ptr<SyncThread> sync_thread_;
  std::shared_ptr<DiskReserve> reserve_;
  const std::shared_ptr<DiskTraffic::Area> traffic_;
  const bool writes_back_;
  uint64_t end_;  // A truncation makes it wrong, which costs only speed.
};

Status MakeDirectories(int root, const std::string& path) {
  for (size_t end = path.find('/', 1);; end = path.find('/', end + 1)) {
    const std::string part = path.substr(0, end);
    if (mkdirat(root, part.c_str(), 0755) != 0 && errno != EEXIST) {
      return ErrnoStatus(errno, StrCat("create directory ", part));
    }
    if (end == path.npos) return OkStatus();
  }
}

class NoDisk : public Disk {
 public:
  StatusOr<std::unique_ptr<File>> Open(std::string_view, OpenMode) override { return Error(); }
  Status Remove(std::string_view) override { return Error(); }
  Status Rename(std::string_view, std::string_view) override { return Error(); }
  Status Truncate(std::string_view, uint64_t) override { return Error(); }
  Status CreateDirectory(std::string_view) override { return Error(); }
  StatusOr<std::vector<std::string>> List(std::string_view) override { return Error(); }
  Status SyncDirectory(std::string_view) override { return Error(); }
  StatusOr<uint64_t> FileSize(std::string_view) override { return Error(); }
  bool Exists(std::string_view) override { return false; }

 private:
  static Status Error() { return FailedPrecondition("this process has no data directory"); }
};

}  // namespace

std::unique_ptr<Disk> MakeNoDisk() { return std::make_unique<NoDisk>(); }

StatusOr<std::unique_ptr<FileDisk>> FileDisk::Open(std::string_view data_dir, Executor& executor) {
  const std::string path(data_dir);
  QR_RETURN_IF_ERROR(MakeDirectories(AT_FDCWD, path));
  Fd root(open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!root.valid()) return ErrnoStatus(errno, StrCat("data directory ", path));
  Fd lock(openat(root.get(), kLockName, O_RDWR | O_CREAT | O_CLOEXEC, 0644));
  if (!lock.valid()) return ErrnoStatus(errno, StrCat(path, "/", kLockName));
  if (flock(lock.get(), LOCK_EX | LOCK_NB) != 0) {
    if (errno != EWOULDBLOCK) return ErrnoStatus(errno, StrCat(path, "/", kLockName));
    char holder[32] = {};
    (void)!pread(lock.get(), holder, sizeof(holder) - 1, 0);
    const std::string_view pid(holder);
    return FailedPrecondition("data directory ", path, " is in use by process ",
                              pid.substr(0, pid.find('\n')), "; stop it or choose another directory");
  }
  const std::string pid = StrCat(getpid(), "\n");
  if (ftruncate(lock.get(), 0) != 0 || pwrite(lock.get(), pid.data(), pid.size(), 0) < 0) {
    return ErrnoStatus(errno, StrCat(path, "/", kLockName));
  }
  return std::unique_ptr<FileDisk>(new FileDisk(std::move(root), std::move(lock), executor));
}

FileDisk::FileDisk(Fd root, Fd lock, Executor& executor)
    : root_(std::move(root)),
      lock_(std::move(lock)),
      reserve_(std::make_shared<DiskReserve>(root_.get())),
      sync_thread_(std::make_shared<SyncThread>(executor)) {}

// Zeros that stay are cut at the next start, as after a crash.
FileDisk::~FileDisk() { EndPadding().IgnoreError(); }

bool FileDisk::PreallocateLog() { return preallocates_ = PaddingPays(root_.get()); }

std::shared_ptr<OpenFile> FileDisk::padded() {
  const std::lock_guard lock(padded_mutex_);
  return padded_;
}

Status FileDisk::EndPadding() {
  const std::shared_ptr<OpenFile> file = padded();
  if (file == nullptr) return OkStatus();
  const int cut = file->padding->End();
  // The caller must not wait for space and repeat its call, because the state of the file is unknown.
  if (cut < 0) return Unavailable(Message(ErrnoStatus(errno, StrCat("truncate ", file->path))));
  {
    const std::lock_guard lock(padded_mutex_);
    if (padded_ == file) padded_ = nullptr;
  }
  const Status synced = cut > 0 ? file->SyncNow() : OkStatus();
  return synced.ok() ? synced : Unavailable(Message(synced));
}

Status FileDisk::EndPaddingOf(std::string_view path) {
  const std::shared_ptr<OpenFile> file = padded();
  return file != nullptr && file->path == path ? EndPadding() : OkStatus();
}

StatusOr<std::unique_ptr<File>> FileDisk::Open(std::string_view path, OpenMode mode) {
  QR_RETURN_IF_ERROR(CheckPath(path));
  const bool pads = preallocates_ && mode != OpenMode::kRead && IsLogSegment(path);
  QR_RETURN_IF_ERROR(pads ? EndPadding() : EndPaddingOf(path));
  int flags = O_CLOEXEC;
  if (mode == OpenMode::kRead) {
    flags |= O_RDONLY;
  } else {
    flags |= O_RDWR | O_CREAT | (pads ? 0 : O_APPEND) | (mode == OpenMode::kCreate ? O_TRUNC : 0);
  }
  std::string name(path);
  Fd fd(reserve_->Use([&] { return openat(root_.get(), name.c_str(), flags, 0644); }));
  if (!fd.valid()) return ErrnoStatus(errno, name);
  struct stat info;
  if (fstat(fd.get(), &info) != 0) return ErrnoStatus(errno, name);
  if (S_ISDIR(info.st_mode)) return InvalidArgument(name, " is a directory");
  const auto file = std::make_shared<OpenFile>();
  file->fd = std::move(fd);
  file->path = std::move(name);
  if (pads) {
    file->padding.emplace(file->fd.get(), info.st_size);
    const std::lock_guard lock(padded_mutex_);
    padded_ = file;
  }
  return std::unique_ptr<File>(std::make_unique<FileOnDisk>(file, mode, sync_thread_, reserve_, traffic_));
}

Status FileDisk::Remove(std::string_view path) {
  QR_RETURN_IF_ERROR(CheckPath(path));
  QR_RETURN_IF_ERROR(EndPaddingOf(path));
  const std::string name(path);
  if (unlinkat(root_.get(), name.c_str(), 0) == 0) return OkStatus();
  if (errno == EISDIR && unlinkat(root_.get(), name.c_str(), AT_REMOVEDIR) == 0) return OkStatus();
  return ErrnoStatus(errno, StrCat("remove ", name));
}

Status FileDisk::Rename(std::string_view from, std::string_view to) {
  QR_RETURN_IF_ERROR(CheckPath(from));
  QR_RETURN_IF_ERROR(CheckPath(to));
  QR_RETURN_IF_ERROR(EndPaddingOf(from));
  QR_RETURN_IF_ERROR(EndPaddingOf(to));
  const std::string source(from), target(to);
  const auto rename = [&] { return renameat(root_.get(), source.c_str(), root_.get(), target.c_str()); };
  if (reserve_->Use(rename) == 0) return OkStatus();
  return ErrnoStatus(errno, StrCat("rename ", source, " to ", target));
}

Status FileDisk::Truncate(std::string_view path, uint64_t size) {
  QR_RETURN_IF_ERROR(CheckPath(path));
  QR_RETURN_IF_ERROR(EndPaddingOf(path));
  const std::string name(path);
  Fd fd(openat(root_.get(), name.c_str(), O_WRONLY | O_CLOEXEC));
  struct stat info;
  if (!fd.valid() || fstat(fd.get(), &info) != 0) return ErrnoStatus(errno, name);
  if (size > static_cast<uint64_t>(info.st_size)) {
    return InvalidArgument(name, ": truncation beyond the end");
  }
  return ftruncate(fd.get(), size) == 0 ? OkStatus() : ErrnoStatus(errno, StrCat("truncate ", name));
}

Status FileDisk::CreateDirectory(std::string_view path) {
  QR_RETURN_IF_ERROR(CheckPath(path));
  Status made = MakeDirectories(root_.get(), std::string(path));
  if (made.ok()) made = OpenDirectory(root_.get(), path).status();
  if (absl::IsInvalidArgument(made)) return AlreadyExists(path, " is, or lies below, a file");
  return made;
}

StatusOr<std::vector<std::string>> FileDisk::List(std::string_view directory) {
  QR_ASSIGN_OR_RETURN(Fd fd, OpenDirectory(root_.get(), directory));
  DIR* stream = fdopendir(dup(fd.get()));
  if (stream == nullptr) return ErrnoStatus(errno, StrCat("list ", directory));
  std::vector<std::string> names;
  errno = 0;  // readdir says nothing else of an error than this: it must not pass for the end.
  while (const dirent* entry = readdir(stream)) {
    const std::string_view name = entry->d_name;
    if (name == "." || name == ".." || (IsRoot(directory) && (name == kLockName || name == kReserveName))) continue;
    names.emplace_back(name);
    errno = 0;
  }
  const int error = errno;
  closedir(stream);
  if (error != 0) return ErrnoStatus(error, StrCat("cannot list ", IsRoot(directory) ? "the data directory" : directory));
  std::sort(names.begin(), names.end());
  return names;
}

Status FileDisk::SyncDirectory(std::string_view directory) {
  QR_ASSIGN_OR_RETURN(Fd fd, OpenDirectory(root_.get(), directory));
  return fsync(fd.get()) == 0 ? OkStatus() : ErrnoStatus(errno, StrCat("sync ", directory));
}

StatusOr<uint64_t> FileDisk::FileSize(std::string_view path) {
  QR_RETURN_IF_ERROR(CheckPath(path));
  if (const std::shared_ptr<OpenFile> file = padded(); file != nullptr && file->path == path) {
    if (const std::optional<uint64_t> size = UnpaddedSize(*file)) return *size;
  }
  const std::string name(path);
  struct stat info;
  if (fstatat(root_.get(), name.c_str(), &info, 0) != 0) return ErrnoStatus(errno, name);
  return static_cast<uint64_t>(info.st_size);
}

bool FileDisk::Exists(std::string_view path) {
  return CheckPath(path).ok() && faccessat(root_.get(), std::string(path).c_str(), F_OK, 0) == 0;
}

StatusOr<DiskSpace> FileDisk::Space() {
  const std::lock_guard lock(space_mutex_);
  const auto now = std::chrono::steady_clock::now();
  if (space_.free_bytes < kPlentifulBytes || now - space_read_at_ > kPlentifulSpaceAge) {
    struct statvfs info;
    if (fstatvfs(root_.get(), &info) != 0) return ErrnoStatus(errno, "space of the data directory");
    space_ = {.total_bytes = info.f_blocks * info.f_frsize, .free_bytes = info.f_bavail * info.f_frsize};
    space_read_at_ = now;
  }
  space_.reserve_bytes = reserve_->bytes();
  return space_;
}

Status FileDisk::KeepReserve(uint64_t bytes) { return reserve_->Keep(bytes); }

}  // namespace quadraft::net
