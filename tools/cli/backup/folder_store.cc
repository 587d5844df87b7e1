// Backups in a folder: calls of the system that wait, since a command has nothing else to do.
#include <errno.h>
#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <sstream>
#include <system_error>
#include <utility>

#include "tools/cli/backup/store.h"

namespace quadraft::cli {
namespace {

namespace fs = std::filesystem;

// Behind the name of a file that is being written.
constexpr std::string_view kUnfinished = ".part";
// A running schedule locks this file. The file itself stays, and means nothing.
constexpr std::string_view kScheduleLockFile = "schedule.lock";
// A listing begins anew if another command removes a folder during it.
constexpr int kListingTriesMax = 10;

Status Failed(const fs::path& path, int error) {
  const std::string text = StrCat(path.string(), ": ", std::generic_category().message(error));
  return error == ENOSPC || error == EDQUOT ? ResourceExhausted(text) : Unavailable(text);
}

Status Sync(const fs::path& path) {
  const int fd = open(path.c_str(), O_RDONLY | O_CLOEXEC);
  const bool synced = fd >= 0 && fsync(fd) == 0;
  const int error = errno;
  if (fd >= 0) close(fd);
  return synced ? OkStatus() : Failed(path, error);
}

Status WriteAndSync(const fs::path& path, const std::string& bytes) {
  std::ofstream file(path, std::ios::binary | std::ios::trunc);
  file.write(bytes.data(), static_cast<std::streamsize>(bytes.size()));
  file.close();
  return file ? Sync(path) : Failed(path, errno);
}

// Returns null if another process holds the lock.
StatusOr<std::shared_ptr<void>> LockPath(const fs::path& path, int flags) {
  const int fd = open(path.c_str(), flags | O_CLOEXEC, 0666);
  if (fd < 0) return Failed(path, errno);
  const std::shared_ptr<int> lock(new int(fd), [](const int* held) {
    close(*held);
    delete held;
  });
  if (flock(fd, LOCK_EX | LOCK_NB) == 0) return std::shared_ptr<void>(lock);
  if (errno == EWOULDBLOCK) return std::shared_ptr<void>();
  return Failed(path, errno);
}

class FolderStore : public BackupStore {
 public:
  explicit FolderStore(fs::path root) : root_(std::move(root)) {}

  Task<StatusOr<std::map<std::string, uint64_t>>> List() override {
    co_return ListFiles(/*partial=*/false);
  }

  Task<StatusOr<std::map<std::string, std::string>>> ListPartial() override {
    QR_CO_ASSIGN_OR_RETURN(const auto files, ListFiles(/*partial=*/true));
    std::map<std::string, std::string> names;
    for (const auto& [name, bytes] : files)
      names[name] = name.substr(0, name.size() - kUnfinished.size());
    co_return names;
  }

  Task<StatusOr<std::string>> Get(std::string name) override {
    std::ifstream file(root_ / name, std::ios::binary);
    if (!file) co_return NotFound((root_ / name).string(), " is not there, or cannot be read");
    std::ostringstream bytes;
    bytes << file.rdbuf();
    if (file.bad()) co_return Failed(root_ / name, errno);
    co_return std::move(bytes).str();
  }

  Task<StatusOr<std::string>> GetHead(std::string name, size_t bytes) override {
    const fs::path path = root_ / name;
    const int fd = open(path.c_str(), O_RDONLY | O_CLOEXEC);
    if (fd < 0 && errno == ENOENT) co_return NotFound(path.string(), " is not there");
    if (fd < 0) co_return Failed(path, errno);
    std::string head(bytes, '\0');
    const ssize_t got = read(fd, head.data(), head.size());
    const int error = errno;
    close(fd);
    if (got < 0) co_return Failed(path, error);
    head.resize(static_cast<size_t>(got));
    co_return head;
  }

  Task<Status> Put(std::string name, std::string bytes) override {
    const fs::path path = root_ / name, part = path.string() + std::string(kUnfinished);
    std::error_code error;
    fs::create_directories(path.parent_path(), error);
    if (error) co_return Failed(path.parent_path(), error.value());
    if (Status written = WriteAndSync(part, bytes); !written.ok()) {
      fs::remove(part, error);
      co_return written;
    }
    fs::rename(part, path, error);
    if (error) co_return Failed(path, error.value());
    QR_CO_RETURN_IF_ERROR(Sync(path.parent_path()));
    co_return Sync(root_);
  }

  Task<Status> Remove(std::string name) override {
    std::error_code error;
    const fs::path path = root_ / name;
    fs::remove(path, error);
    if (error) co_return Failed(path, error.value());
    fs::remove(path.parent_path(), error);  // Once it is empty; else it stays.
    co_return OkStatus();
  }

  Task<Status> RemoveDurably(std::string name) override {
    const fs::path folder = (root_ / name).parent_path();
    QR_CO_RETURN_IF_ERROR(co_await Remove(std::move(name)));
    std::error_code error;
    co_return Sync(fs::exists(folder, error) ? folder : root_);
  }

  StatusOr<std::shared_ptr<void>> Lock() override {
    QR_ASSIGN_OR_RETURN(std::shared_ptr<void> lock, LockPath(root_, O_RDONLY | O_DIRECTORY));
    if (lock != nullptr) return lock;
    return FailedPrecondition("another command takes a backup in ", root_.string(),
                              " at this moment: wait for it");
  }

  StatusOr<std::shared_ptr<void>> LockSchedule() override {
    QR_ASSIGN_OR_RETURN(std::shared_ptr<void> lock,
                        LockPath(root_ / kScheduleLockFile, O_RDWR | O_CREAT));
    if (lock != nullptr) return lock;
    return FailedPrecondition("another `backup schedule` is running at ", root_.string(),
                              ": stop it first, or name another place");
  }

 private:
  StatusOr<std::map<std::string, uint64_t>> ListFiles(bool partial) const {
    std::error_code error;
    for (int tries = 0; tries < kListingTriesMax; ++tries) {
      std::map<std::string, uint64_t> names;
      for (fs::recursive_directory_iterator it(root_, error), end; !error && it != end;
           it.increment(error)) {
        std::error_code gone;
        if (!it->is_regular_file(gone) || (it->path().extension() == kUnfinished) != partial)
          continue;
        const uint64_t bytes = it->file_size(gone);
        if (gone == std::errc::no_such_file_or_directory) continue;
        if (gone) return Failed(it->path(), gone.value());
        names[it->path().lexically_relative(root_).string()] = bytes;
      }
      if (!error) return names;
      if (error != std::errc::no_such_file_or_directory) break;
    }
    return Failed(root_, error.value());
  }

  const fs::path root_;
};

}  // namespace

StatusOr<std::unique_ptr<BackupStore>> OpenBackupStore(Env& env, const std::string& place,
                                                       bool make) {
  if (place.starts_with("s3://")) return OpenS3Store(env, place);
  if (place.empty()) return InvalidArgument("name a folder, or s3://BUCKET/PREFIX");
  std::error_code error;
  if (!make && !fs::is_directory(place, error)) return NotFound("there is no folder ", place);
  if (fs::exists(fs::path(place) / "log" / "identity", error) ||
      fs::exists(fs::path(place) / "log" / "identity-shards", error))
    return InvalidArgument(place,
                           " is the folder of a node: keep backups elsewhere, best on "
                           "another disk");
  fs::create_directories(place, error);
  if (error) return InvalidArgument("the folder ", place, " cannot be made: ", error.message());
  return std::unique_ptr<BackupStore>(
      std::make_unique<FolderStore>(fs::absolute(place).lexically_normal()));
}

}  // namespace quadraft::cli
