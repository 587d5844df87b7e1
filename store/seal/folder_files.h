// Says what happens to each file of a node's folder when the folder is encrypted.
#ifndef QUADRAFT_STORE_SEAL_FOLDER_FILES_H_
#define QUADRAFT_STORE_SEAL_FOLDER_FILES_H_

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/status.h"
#include "core/env/disk.h"

namespace quadraft::seal {

// The files directly in these directories are sealed under the keyring's data keys.
inline constexpr std::string_view kSealedDirectories[] = {"log", "state", "state-damaged", "audit",
                                                          "monitoring"};

// Released programs exit before they change any data if this directory is not empty
// (node/shard/format_guard.h). They would otherwise take sealed files for damage.
inline constexpr std::string_view kGuardDirectory =
    "state/DO-NOT-REMOVE-this-data-needs-a-newer-quadraft.log.copy";

// A sealed directory may hold these two unfinished copies, which only SealedDisk sees.
inline constexpr std::string_view kSweepCopyName = "sweep.tmp";
inline constexpr std::string_view kTruncationCopyName = "truncation.tmp";
inline bool IsCopyName(std::string_view name) {
  return name == kSweepCopyName || name == kTruncationCopyName;
}

enum class FileClass : uint8_t {
  // The file is never sealed, because it must be readable without a key and holds no user's data.
  kPlain,
  kDurable,
  // The file means nothing to the next process, so its key is never stored.
  kTemporary,
  // The file is in a directory without a rule, which is a mistake of the program.
  kUnknown,
};

FileClass ClassOf(std::string_view path);

// Returns "" for a file at the top of the folder.
std::string_view DirectoryOf(std::string_view path);

// Returns the paths of the entries of class kDurable in a directory, which may be absent.
StatusOr<std::vector<std::string>> DurableFilesIn(Disk& disk, std::string_view directory);

}  // namespace quadraft::seal

#endif  // QUADRAFT_STORE_SEAL_FOLDER_FILES_H_
