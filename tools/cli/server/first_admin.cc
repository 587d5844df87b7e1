#include "tools/cli/server/first_admin.h"

#include <fcntl.h>
#include <sys/random.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

#include "core/auth/secrets.h"
#include "core/base/check.h"

namespace quadraft::cli {

std::string KernelSecret(size_t bytes) {
  std::string secret(bytes, '\0');
  QR_CHECK(getrandom(secret.data(), bytes, 0) == static_cast<ssize_t>(bytes))
      << "getrandom: " << strerror(errno);  // Up to 256 bytes come whole.
  return secret;
}

FirstAdmin::FirstAdmin(const std::string& data_folder)
    : path_(StrCat(data_folder, "/", kFirstAdminFile)),
      token_(auth::MakeToken("first-admin", KernelSecret(auth::kTokenSecretBytes))) {}

Status FirstAdmin::Show(bool good) const {
  if (unlink(path_.c_str()) != 0 && errno != ENOENT)
    return Unavailable(path_, ": ", strerror(errno));
  if (!good) return OkStatus();
  const int file = open(path_.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
  if (file < 0) return Unavailable(path_, ": ", strerror(errno));
  const std::string line = token_ + "\n";
  const bool written = write(file, line.data(), line.size()) == static_cast<ssize_t>(line.size());
  const int why = errno;
  close(file);
  return written ? OkStatus() : Unavailable(path_, ": ", strerror(why));
}

}  // namespace quadraft::cli
