// Keeps zeros behind the end of a file that is appended to and synced in small steps. An append
// then overwrites blocks that exist, so its sync writes neither a new size nor a new extent
// (docs/adr/0048). The class is internal to net/env.
//
//   Padding padding(fd, size);
//   padding.Append(record);
//   padding.Extend();  // Before each fdatasync.
//   padding.End();     // The file has its true size again.
//
// A crash leaves the zeros in the file, so its reader must take them for a torn tail.
// The class is thread-safe.
#ifndef QUADRAFT_NET_ENV_DISK_PADDING_H_
#define QUADRAFT_NET_ENV_DISK_PADDING_H_

#include <sys/types.h>

#include <cstdint>
#include <mutex>
#include <optional>
#include <string_view>

namespace quadraft::net {

// One sync writes this many zeros, and the following ones use them up.
inline constexpr uint64_t kPaddingBytes = 256u << 10;
// Padding writes every byte twice, which costs larger syncs more than it saves them.
inline constexpr uint64_t kPaddedSyncBytesMax = 32u << 10;

// Returns false for file systems on which overwriting is no cheaper than appending, because they
// copy on write or have no disk.
bool PaddingPays(int fd);

class Padding {
 public:
  // `fd` has `size` bytes, was opened without O_APPEND, and outlives this object.
  Padding(int fd, uint64_t size) : fd_(fd), size_(size), stored_(size), extended_at_(size) {}

  // Returns the size without the zeros, or nullopt after End.
  std::optional<uint64_t> size() const;
  // Works like write(2) on a file with O_APPEND.
  ssize_t Append(std::string_view bytes);
  // Adds zeros if none are left and a few bytes were appended since the last Extend or Cut. A full
  // disk only means that there are fewer.
  void Extend();

  // These remove the zeros, and End does so for good. They return 1 if there were any, in which
  // case the new size still needs a sync, and otherwise 0. After an error they return -1 and set
  // errno.
  int Cut();
  int End();

 private:
  int CutLocked();

  const int fd_;
  mutable std::mutex mutex_;  // It guards the members below.
  uint64_t size_;
  uint64_t stored_;       // This is the size with the zeros.
  uint64_t extended_at_;  // This was `size_` at the last Extend or Cut.
  bool ended_ = false;
};

}  // namespace quadraft::net

#endif  // QUADRAFT_NET_ENV_DISK_PADDING_H_
