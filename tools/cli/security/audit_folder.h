// Reads the files of a node's folder without its lock, so the node may be running. It decrypts them
// if the folder is encrypted.
//
//   QR_ASSIGN_OR_RETURN(const auto folder, AuditFolder::Open("data", read_keys));
//   QR_ASSIGN_OR_RETURN(const std::string bytes, folder->Read("audit/x.jsonl", 0, 1 << 20));
#ifndef QUADRAFT_TOOLS_CLI_SECURITY_AUDIT_FOLDER_H_
#define QUADRAFT_TOOLS_CLI_SECURITY_AUDIT_FOLDER_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "core/base/status.h"

namespace quadraft {
class Disk;
}  // namespace quadraft
namespace quadraft::seal {
struct FileKeys;
}  // namespace quadraft::seal

namespace quadraft::cli {

// Unlocks the keyring on a disk that can only be read.
using KeyringReader = std::function<Status(Disk& disk, seal::FileKeys* keys)>;

class AuditFolder {
 public:
  // `read_keys` is null if no master key was given. FailedPrecondition says which key is needed.
  static StatusOr<std::unique_ptr<AuditFolder>> Open(const std::string& data,
                                                     KeyringReader read_keys);
  virtual ~AuditFolder() = default;

  // Returns up to `length` bytes, and none at the present end of the file. A damaged frame, or one
  // that is still being written, reads as zeros. Returns NotFound if the file is gone.
  virtual StatusOr<std::string> Read(const std::string& path, uint64_t offset, size_t length) = 0;
  // Makes Read see what the node has written since the file was first read.
  virtual Status Refresh() = 0;
};

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_SECURITY_AUDIT_FOLDER_H_
