#include "tools/cli/local/scratch_disk.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <filesystem>
#include <map>
#include <mutex>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "core/env/disk_room.h"
#include "net/env/fd.h"

namespace quadraft::cli {
namespace {

Status ScratchError(std::string_view what) {
  const int error = errno;
  const std::string text =
      StrCat(what, " a temporary file: ", std::generic_category().message(error));
  if (error != ENOSPC && error != EDQUOT) return Unavailable(text);
  return ResourceExhausted(text, "; TMPDIR can name a folder with more room");
}

struct NamelessFile {
  net::Fd fd;
  std::atomic<uint64_t> size = 0;
};

StatusOr<std::shared_ptr<NamelessFile>> NewNamelessFile() {
  std::error_code ignored;
  const std::filesystem::path folder = std::filesystem::temp_directory_path(ignored);
  auto file = std::make_shared<NamelessFile>();
  file->fd = net::Fd(open(folder.c_str(), O_TMPFILE | O_EXCL | O_RDWR | O_CLOEXEC, 0600));
  if (!file->fd.valid()) file->fd = net::Fd(memfd_create("quadraft", MFD_CLOEXEC));
  if (!file->fd.valid()) return ScratchError("cannot create");
  return file;
}

class ScratchFile : public File {
 public:
  ScratchFile(std::shared_ptr<NamelessFile> file, bool writable, Executor& executor)
      : file_(std::move(file)), writable_(writable), executor_(executor) {}

  StatusOr<std::string> Read(uint64_t offset, size_t length) const override {
    const uint64_t end = size();
    std::string bytes(std::min<uint64_t>(length, end - std::min(end, offset)), '\0');
    size_t done = 0;
    while (done < bytes.size()) {
      const ssize_t count = pread(file_->fd.get(), bytes.data() + done, bytes.size() - done,
                                  static_cast<off_t>(offset + done));
      if (count < 0 && errno != EINTR) return ScratchError("cannot read");
      if (count == 0) bytes.resize(done);
      if (count > 0) done += static_cast<size_t>(count);
    }
    return bytes;
  }

  Status Append(std::string_view bytes) override {
    if (!writable_) return FailedPrecondition("the file was opened for reading");
    while (!bytes.empty()) {
      const ssize_t count =
          pwrite(file_->fd.get(), bytes.data(), bytes.size(), static_cast<off_t>(size()));
      if (count < 0 && errno == EINTR) continue;
      if (count < 0) return ScratchError("cannot write");
      file_->size += static_cast<uint64_t>(count);
      bytes.remove_prefix(static_cast<size_t>(count));
    }
    return OkStatus();
  }

  void Sync(absl::AnyInvocable<void(Status)> done) override {
    executor_.Post([done = std::move(done)]() mutable { done(OkStatus()); });
  }
  Status SyncNow() override { return OkStatus(); }
  uint64_t size() const override { return file_->size; }

 private:
  const std::shared_ptr<NamelessFile> file_;
  const bool writable_;
  Executor& executor_;
};

class ScratchDisk : public SizedDisk {
 public:
  ScratchDisk(std::shared_ptr<NamelessFile> probe, Executor& executor)
      : probe_(std::move(probe)), executor_(executor) {}

  StatusOr<std::unique_ptr<File>> Open(std::string_view path, OpenMode mode) override {
    StatusOr<std::shared_ptr<NamelessFile>> file = Find(path);
    if (mode == OpenMode::kCreate || (mode == OpenMode::kAppend && !file.ok())) {
      file = NewNamelessFile();
      const std::scoped_lock lock(mutex_);
      if (file.ok()) entries_[std::string(path)] = *file;
    }
    QR_RETURN_IF_ERROR(file.status());
    return std::make_unique<ScratchFile>(*std::move(file), mode != OpenMode::kRead, executor_);
  }

  Status Remove(std::string_view path) override {
    const std::scoped_lock lock(mutex_);
    return entries_.erase(std::string(path)) > 0 ? OkStatus() : NotFound(path, ": no such file");
  }

  Status Rename(std::string_view from, std::string_view to) override {
    QR_ASSIGN_OR_RETURN(auto file, Find(from));
    const std::scoped_lock lock(mutex_);
    entries_.erase(std::string(from));
    entries_[std::string(to)] = std::move(file);
    return OkStatus();
  }

  Status Truncate(std::string_view path, uint64_t size) override {
    QR_ASSIGN_OR_RETURN(const auto file, Find(path));
    if (size > file->size) return InvalidArgument(path, ": truncation beyond the end");
    if (ftruncate(file->fd.get(), static_cast<off_t>(size)) != 0)
      return ScratchError("cannot truncate");
    file->size = size;
    return OkStatus();
  }

  Status CreateDirectory(std::string_view path) override {
    const std::scoped_lock lock(mutex_);
    for (size_t end = path.find('/'); end != path.npos; end = path.find('/', end + 1))
      entries_.try_emplace(std::string(path.substr(0, end)));
    entries_.try_emplace(std::string(path));
    return OkStatus();
  }

  StatusOr<std::vector<std::string>> List(std::string_view directory) override {
    if (!Exists(directory)) return NotFound(directory, ": no such directory");
    const std::string lead = directory.empty() ? "" : StrCat(directory, "/");
    std::vector<std::string> names;
    const std::scoped_lock lock(mutex_);
    for (auto entry = entries_.upper_bound(lead);
         entry != entries_.end() && entry->first.starts_with(lead); ++entry) {
      if (entry->first.find('/', lead.size()) == std::string::npos)
        names.push_back(entry->first.substr(lead.size()));
    }
    return names;
  }

  Status SyncDirectory(std::string_view /*directory*/) override { return OkStatus(); }

  StatusOr<uint64_t> FileSize(std::string_view path) override {
    QR_ASSIGN_OR_RETURN(const auto file, Find(path));
    return file->size.load();
  }

  bool Exists(std::string_view path) override {
    const std::scoped_lock lock(mutex_);
    return path.empty() || entries_.contains(path);
  }

  StatusOr<DiskSpace> Space() override {
    struct statvfs space = {};
    if (fstatvfs(probe_->fd.get(), &space) != 0) return ScratchError("cannot measure");
    // Files in memory have no limit of their own.
    constexpr uint64_t kAmpleBytes = uint64_t{1} << 40;
    if (space.f_blocks == 0)
      return DiskSpace{.total_bytes = kAmpleBytes, .free_bytes = kAmpleBytes};
    return DiskSpace{.total_bytes = space.f_blocks * space.f_frsize,
                     .free_bytes = space.f_bavail * space.f_frsize};
  }

  Status KeepReserve(uint64_t /*bytes*/) override { return OkStatus(); }

 private:
  StatusOr<std::shared_ptr<NamelessFile>> Find(std::string_view path) {
    const std::scoped_lock lock(mutex_);
    const auto found = entries_.find(path);
    if (found == entries_.end() || found->second == nullptr)
      return NotFound(path, ": no such file");
    return found->second;
  }

  // This empty file tells which file system the others are in.
  const std::shared_ptr<NamelessFile> probe_;
  Executor& executor_;
  std::mutex mutex_;
  // A directory maps to null.
  std::map<std::string, std::shared_ptr<NamelessFile>, std::less<>> entries_;
};

}  // namespace

StatusOr<std::unique_ptr<Disk>> NewScratchDisk(Executor& executor) {
  QR_ASSIGN_OR_RETURN(auto probe, NewNamelessFile());
  return std::make_unique<ScratchDisk>(std::move(probe), executor);
}

}  // namespace quadraft::cli
