#include "node/shard/folder_layout.h"

#include <string>

#include "core/base/bytes.h"
#include "core/base/crc32c.h"
#include "core/env/read_file.h"
#include "core/env/replace_file.h"
#include "store/log/durable_directory.h"

namespace quadraft::node {

StatusOr<uint32_t> ReadNumberFile(Disk& disk, std::string_view path) {
  Status damage;
  for (int attempt = 0; attempt < 2; ++attempt) {  // A reading may be at fault, and not the file.
    QR_ASSIGN_OR_RETURN(const std::string bytes, ReadFile(disk, std::string(path)));
    std::string_view in = bytes;
    uint32_t crc = 0, number = 0;
    if (GetFixed(&in, &crc) && Crc32c(in) == crc && GetFixed(&in, &number) && in.empty())
      return number;
    damage = DataLoss(path, ", ", bytes.size(), " bytes: damaged");
  }
  return damage;
}

Status WriteNumberFile(Disk& disk, std::string_view path, uint32_t number) {
  std::string body, bytes;
  PutFixed<uint32_t>(&body, number);
  PutFixed<uint32_t>(&bytes, Crc32c(body));
  const std::string folder(path.substr(0, path.rfind('/')));
  QR_RETURN_IF_ERROR(store::CreateDirectoryDurably(disk, folder));
  return ReplaceFile(disk, folder, std::string(path), bytes + body).status();
}

}  // namespace quadraft::node
