#include "tools/cli/keys/secret_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <system_error>

#include "absl/strings/ascii.h"

namespace quadraft::cli {
namespace {

constexpr size_t kSecretFileBytesMax = 16384;

// Compares the identities of folders, so that no link and no second mount hides the answer.
bool LiesInFolder(const std::string& path, const std::string& folder) {
  std::error_code error;
  std::filesystem::path above = std::filesystem::canonical(path, error);
  while (above.has_relative_path()) {
    above = above.parent_path();
    if (std::filesystem::equivalent(above, folder, error)) return true;
  }
  return false;
}

Status CannotReadSecret(const std::string& path) {
  return InvalidArgument(path, " cannot be read: ", std::generic_category().message(errno));
}

StatusOr<std::string> ReadPrivateFile(int fd, const std::string& path, GroupAccess group) {
  struct stat file = {};
  if (fstat(fd, &file) != 0) return CannotReadSecret(path);
  const bool group_may_read = group == GroupAccess::kAlways || file.st_uid == 0;
  const mode_t forbidden = S_IROTH | S_IWOTH | S_IWGRP | (group_may_read ? 0 : S_IRGRP);
  if (!S_ISDIR(file.st_mode) && (file.st_mode & forbidden) != 0) {
    return InvalidArgument("other users may read or change ", path,
                           ", which holds a secret; run `chmod 600` on it");
  }
  std::string content(kSecretFileBytesMax + 1, '\0');
  size_t size = 0;
  while (size < content.size()) {
    const ssize_t got = read(fd, content.data() + size, content.size() - size);
    if (got == 0) break;
    if (got < 0 && errno != EINTR) return CannotReadSecret(path);
    if (got > 0) size += static_cast<size_t>(got);
  }
  if (size > kSecretFileBytesMax)
    return InvalidArgument(path, " has more than ", kSecretFileBytesMax, " bytes");
  content.resize(size);
  absl::StripTrailingAsciiWhitespace(&content);
  if (content.empty()) return InvalidArgument(path, " is empty");
  return content;
}

}  // namespace

StatusOr<std::string> ReadSecretFile(const std::string& path, const std::string& protected_folder,
                                     GroupAccess group) {
  if (!protected_folder.empty() && LiesInFolder(path, protected_folder)) {
    return InvalidArgument(path, " lies inside ", protected_folder,
                           ", so every copy of the data would include the secret that opens it; "
                           "move the file to another disk");
  }
  const int fd = open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (fd < 0) return CannotReadSecret(path);
  StatusOr<std::string> content = ReadPrivateFile(fd, path, group);
  close(fd);
  return content;
}

}  // namespace quadraft::cli
