#include "net/env/disk_padding.h"

#include <fcntl.h>
#include <linux/magic.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <algorithm>
#include <string>
#include <utility>

namespace quadraft::net {

bool PaddingPays(int fd) {
  struct statfs info;
  return fstatfs(fd, &info) == 0 &&
         (info.f_type == EXT4_SUPER_MAGIC || info.f_type == XFS_SUPER_MAGIC);
}

std::optional<uint64_t> Padding::size() const {
  const std::lock_guard lock(mutex_);
  return ended_ ? std::nullopt : std::optional(size_);
}

// Linux ignores the offset once End has set O_APPEND.
ssize_t Padding::Append(std::string_view bytes) {
  const std::lock_guard lock(mutex_);
  const ssize_t written = pwrite(fd_, bytes.data(), bytes.size(), static_cast<off_t>(size_));
  if (written > 0) size_ += written;
  stored_ = std::max(stored_, size_);
  return written;
}

// The zeros are written, because fallocate leaves extents that each sync would have to convert.
void Padding::Extend() {
  static const auto& zeros = *new std::string(kPaddingBytes, '\0');
  const std::lock_guard lock(mutex_);
  const uint64_t appended = size_ - std::exchange(extended_at_, size_);
  if (ended_ || stored_ > size_ || appended == 0 || appended > kPaddedSyncBytesMax) return;
  const ssize_t written = pwrite(fd_, zeros.data(), zeros.size(), static_cast<off_t>(size_));
  if (written > 0) stored_ += written;
}

int Padding::CutLocked() {
  extended_at_ = size_;
  if (stored_ == size_) return 0;
  if (ftruncate(fd_, static_cast<off_t>(size_)) != 0) return -1;
  stored_ = size_;
  return 1;
}

int Padding::Cut() {
  const std::lock_guard lock(mutex_);
  return CutLocked();
}

int Padding::End() {
  const std::lock_guard lock(mutex_);
  const int cut = CutLocked();
  if (cut < 0 || fcntl(fd_, F_SETFL, O_APPEND) != 0) return -1;
  ended_ = true;
  return cut;
}

}  // namespace quadraft::net
