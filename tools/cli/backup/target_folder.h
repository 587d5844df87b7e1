// The folder that a restore turns into a node's. It guards against writing into an existing node,
// and removes what a restore that failed or was killed has left.
#ifndef QUADRAFT_TOOLS_CLI_BACKUP_TARGET_FOLDER_H_
#define QUADRAFT_TOOLS_CLI_BACKUP_TARGET_FOLDER_H_

#include <filesystem>
#include <string>

#include "core/base/status.h"

namespace quadraft::cli {

class TargetFolder {
 public:
  explicit TargetFolder(const std::string& path) : path_(path) {}

  // FailedPrecondition when the folder has a node's log or state. Changes nothing.
  Status Check() const;
  // Checks again, clears the remains of an earlier restore and marks the folder as being restored.
  // The caller holds the folder's lock.
  Status Begin() const;
  // A folder inside for intermediate data. Its existence is the mark.
  std::string scratch() const { return (path_ / "restoring").string(); }
  // Removes the mark, and after a failure everything else that the restore wrote.
  Status End(bool succeeded) const;

 private:
  const std::filesystem::path path_;
};

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_BACKUP_TARGET_FOLDER_H_
