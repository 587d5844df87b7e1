#include "tools/cli/security/audit_folder.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <optional>
#include <utility>
#include <vector>

#include "core/env/env.h"
#include "store/seal/sealed_folder.h"
#include "store/seal/stored_file.h"

namespace quadraft::cli {
namespace {

Status OnlyRead() { return FailedPrecondition("the folder is only being read"); }

Status Unreadable(const std::string& path, int error) {
  if (error == ENOENT) return NotFound(path, " does not exist");
  return Unavailable(path, " is not readable: ", std::strerror(error));
}

class UnlockedFile : public File {
 public:
  UnlockedFile(int descriptor, std::string path)
      : descriptor_(descriptor), path_(std::move(path)) {}
  UnlockedFile(const UnlockedFile&) = delete;
  UnlockedFile& operator=(const UnlockedFile&) = delete;
  ~UnlockedFile() override { close(descriptor_); }

  StatusOr<std::string> Read(uint64_t offset, size_t length) const override {
    const uint64_t end = size();
    std::string bytes(std::min<uint64_t>(length, end - std::min(end, offset)), '\0');
    size_t filled = 0;
    while (filled < bytes.size()) {
      const ssize_t got = pread(descriptor_, bytes.data() + filled, bytes.size() - filled,
                                static_cast<off_t>(offset + filled));
      if (got == 0) break;
      if (got < 0 && errno != EINTR) return Unreadable(path_, errno);
      if (got > 0) filled += static_cast<size_t>(got);
    }
    bytes.resize(filled);
    return bytes;
  }
  uint64_t size() const override { return static_cast<uint64_t>(Info().st_size); }
  Status Append(std::string_view) override { return OnlyRead(); }
  void Sync(absl::AnyInvocable<void(Status)> done) override { done(OnlyRead()); }
  Status SyncNow() override { return OnlyRead(); }

  struct stat Info() const {
    struct stat info = {};
    fstat(descriptor_, &info);
    return info;
  }

 private:
  const int descriptor_;
  const std::string path_;
};

class UnlockedDisk : public Disk {
 public:
  explicit UnlockedDisk(std::string data) : data_(std::move(data)) {}

  StatusOr<std::unique_ptr<File>> Open(std::string_view path, OpenMode mode) override {
    if (mode != OpenMode::kRead) return OnlyRead();
    const std::string whole = PathOf(path);
    const int descriptor = open(whole.c_str(), O_RDONLY | O_CLOEXEC);
    if (descriptor < 0) return Unreadable(whole, errno);
    return std::make_unique<UnlockedFile>(descriptor, whole);
  }
  StatusOr<std::vector<std::string>> List(std::string_view directory) override {
    std::vector<std::string> names;
    std::error_code error;
    for (std::filesystem::directory_iterator entry(PathOf(directory), error), end;
         !error && entry != end; entry.increment(error)) {
      names.push_back(entry->path().filename().string());
    }
    // An auditor may be allowed to read only the audit log and the keyring.
    if (error && error != std::errc::permission_denied)
      return Unreadable(PathOf(directory), error.value());
    std::ranges::sort(names);
    return names;
  }
  StatusOr<uint64_t> FileSize(std::string_view path) override {
    QR_ASSIGN_OR_RETURN(const auto file, Open(path, OpenMode::kRead));
    return file->size();
  }
  bool Exists(std::string_view path) override { return access(PathOf(path).c_str(), F_OK) == 0; }
  Status Remove(std::string_view) override { return OnlyRead(); }
  Status Rename(std::string_view, std::string_view) override { return OnlyRead(); }
  Status Truncate(std::string_view, uint64_t) override { return OnlyRead(); }
  Status CreateDirectory(std::string_view) override { return OnlyRead(); }
  Status SyncDirectory(std::string_view) override { return OnlyRead(); }

 private:
  std::string PathOf(std::string_view path) const { return StrCat(data_, "/", path); }

  const std::string data_;
};

// Reading a stored file needs nothing of an Env but its disk.
class DiskOnlyEnv : public Env {
 public:
  explicit DiskOnlyEnv(std::string data) : disk_(std::move(data)) {}
  Disk& disk() override { return disk_; }
  Clock& clock() override { std::abort(); }
  Executor& executor() override { std::abort(); }
  Network& network() override { std::abort(); }
  Random& random(std::string_view) override { std::abort(); }
  void Log(LogLevel, std::string_view) override {}

 private:
  UnlockedDisk disk_;
};

class UnlockedFolder : public AuditFolder {
 public:
  UnlockedFolder(std::string data, KeyringReader read_keys)
      : env_(std::move(data)), read_keys_(std::move(read_keys)) {}

  Status ReadKeys() {
    return read_keys_ ? read_keys_(env_.disk(), &keys_) : seal::CheckReadable(env_.disk());
  }

  StatusOr<std::string> Read(const std::string& path, uint64_t offset, size_t length) override {
    if (!file_ || file_->path() != path) QR_RETURN_IF_ERROR(OpenFile(path));
    QR_ASSIGN_OR_RETURN(const seal::PlannedRead read, file_->PlanRead(offset, length));
    return read.Run(seal::BadFrames::kReadAsZeros);
  }

  // The file has lost its name if the node's sweep has replaced it.
  Status Refresh() override {
    if (!file_) return OkStatus();
    const seal::Sealing::Kind kind = file_->sealing().kind;
    const bool settled =
        kind == seal::Sealing::Kind::kPlain || kind == seal::Sealing::Kind::kSealed;
    const bool named = static_cast<const UnlockedFile&>(*file_->file()).Info().st_nlink > 0;
    if (settled && named) return file_->FollowAppends();
    file_.reset();
    return OkStatus();
  }

 private:
  // The node may have changed its keys since they were read.
  Status OpenFile(const std::string& path) {
    file_.reset();
    auto file = seal::StoredFile::Open(env_, path, OpenMode::kRead, keys_);
    if (absl::IsFailedPrecondition(file.status()) ||
        (file.ok() && file->sealing().kind == seal::Sealing::Kind::kHeaderLost)) {
      QR_RETURN_IF_ERROR(ReadKeys());
      file = seal::StoredFile::Open(env_, path, OpenMode::kRead, keys_);
    }
    if (!file.ok()) return file.status();
    file_ = *std::move(file);
    return OkStatus();
  }

  DiskOnlyEnv env_;
  const KeyringReader read_keys_;
  seal::FileKeys keys_;
  std::optional<seal::StoredFile> file_;
};

}  // namespace

StatusOr<std::unique_ptr<AuditFolder>> AuditFolder::Open(const std::string& data,
                                                         KeyringReader read_keys) {
  auto folder = std::make_unique<UnlockedFolder>(data, std::move(read_keys));
  QR_RETURN_IF_ERROR(folder->ReadKeys());
  return folder;
}

}  // namespace quadraft::cli
