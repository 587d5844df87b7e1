// What the users of a disk need to know if it stores files in authenticated frames, as the disk of
// an encrypted node does (store/seal/sealed_disk.h). The functions below work for every disk.
//
//   QR_ASSIGN_OR_RETURN(const auto file, OpenForRecovery(env.disk(), "log/00000001.log"));
#ifndef QUADRAFT_CORE_ENV_FRAMED_DISK_H_
#define QUADRAFT_CORE_ENV_FRAMED_DISK_H_

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

#include "core/base/status.h"
#include "core/env/disk.h"

namespace quadraft {

// A Disk with frames also derives from this class.
class FramedDisk {
 public:
  virtual ~FramedDisk() = default;
  virtual StatusOr<std::unique_ptr<File>> OpenForRecovery(std::string_view path) = 0;
  virtual size_t frame_bytes() const = 0;
};

// Opens a file for reading. A torn or damaged frame reads as zeros instead of DataLoss, and later
// frames keep their offsets. The caller's own checksums must decide what the zeros mean.
StatusOr<std::unique_ptr<File>> OpenForRecovery(Disk& disk, std::string_view path);

// Returns all bytes of a small file that is opened in that way.
StatusOr<std::string> ReadForRecovery(Disk& disk, std::string_view path);

// A file that is appended to in multiples of this size, except at its end, is the cheapest to store
// and to open. The result is 1 for a disk without frames.
size_t FrameBytesOf(Disk& disk);

}  // namespace quadraft

#endif  // QUADRAFT_CORE_ENV_FRAMED_DISK_H_
