// The file that holds space back for when the disk is full. Internal to net/env;
// core/env/disk_room.h says what it is for.
//
//   reserve.Keep(64 << 20);                                      // A part at each call.
//   // Called again while it finds no space and there is a reserve.
//   const ssize_t n = reserve.Use([&] { return write(...); });
#ifndef QUADRAFT_NET_ENV_DISK_RESERVE_H_
#define QUADRAFT_NET_ENV_DISK_RESERVE_H_

#include <errno.h>

#include <cstdint>
#include <mutex>

#include "core/base/status.h"
#include "net/env/fd.h"

namespace quadraft::net {

inline constexpr char kReserveName[] = "reserve";
// Taken and given at once: other processes take what is given, too.
inline constexpr uint64_t kReservePartBytes = 8u << 20;

// Thread-safe: LevelDB's background work writes, too.
class DiskReserve {
 public:
  // Of the data directory; what an earlier process kept there is still held.
  explicit DiskReserve(int root);

  uint64_t bytes() const;
  Status Keep(uint64_t bytes);  // As SizedDisk::KeepReserve.
  bool GivePart();              // False: nothing is left.

  // Of a system call that returns -1 and sets errno.
  template <typename Call>
  auto Use(Call call) {
    while (true) {
      const auto result = call();
      if (result >= 0) return result;
      const int error = errno;
      if ((error != ENOSPC && error != EDQUOT) || !GivePart()) {
        errno = error;
        return result;
      }
    }
  }

 private:
  Status Grow(uint64_t to);  // Under mutex_.

  const int root_;
  mutable std::mutex mutex_;
  Fd fd_;               // Under mutex_. Not valid: there is no such file yet.
  uint64_t bytes_ = 0;  // Under mutex_.
};

}  // namespace quadraft::net

#endif  // QUADRAFT_NET_ENV_DISK_RESERVE_H_
