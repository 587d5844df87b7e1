// A .zip of texts that are at hand (PKWARE's APPNOTE, version 2.0: what every system opens).
//
//   ZipFile archive(now_unix_s);
//   archive.Add("node1/status.json", text);
//   QR_RETURN_IF_ERROR(archive.Write("all.zip"));
#ifndef QUADRAFT_TOOLS_CLI_COMMON_ZIP_FILE_H_
#define QUADRAFT_TOOLS_CLI_COMMON_ZIP_FILE_H_

#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/status.h"

namespace quadraft::cli {

class ZipFile {
 public:
  static constexpr size_t kNameBytesMax = 255;
  static constexpr size_t kFilesMax = 65'535;
  static constexpr size_t kBytesMax = UINT32_MAX;  // Of all, packed.

  explicit ZipFile(int64_t unix_s);  // When all of it was made.
  // ResourceExhausted: one of the bounds above, or there is no memory.
  Status Add(std::string_view name, std::string_view text);
  // Into a new file that only its owner may read. AlreadyExists; else what the system says.
  Status Write(const std::string& path) const;

 private:
  uint32_t time_;  // As MS-DOS has it.
  size_t files_ = 0;
  std::string packed_, directory_;
};

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_COMMON_ZIP_FILE_H_
