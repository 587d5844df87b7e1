#include "core/env/framed_disk.h"

namespace quadraft {

StatusOr<std::unique_ptr<File>> OpenForRecovery(Disk& disk, std::string_view path) {
  auto* const framed = dynamic_cast<FramedDisk*>(&disk);
  return framed != nullptr ? framed->OpenForRecovery(path) : disk.Open(path, OpenMode::kRead);
}

StatusOr<std::string> ReadForRecovery(Disk& disk, std::string_view path) {
  QR_ASSIGN_OR_RETURN(const auto file, OpenForRecovery(disk, path));
  return file->Read(0, file->size());
}

size_t FrameBytesOf(Disk& disk) {
  const auto* const framed = dynamic_cast<FramedDisk*>(&disk);
  return framed != nullptr ? framed->frame_bytes() : 1;
}

}  // namespace quadraft
