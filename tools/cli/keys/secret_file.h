// Reads a file that holds a master key, a PIN or a token.
#ifndef QUADRAFT_TOOLS_CLI_KEYS_SECRET_FILE_H_
#define QUADRAFT_TOOLS_CLI_KEYS_SECRET_FILE_H_

#include <cstdint>
#include <string>

#include "core/base/status.h"

namespace quadraft::cli {

// Says when the file's group may read it.
enum class GroupAccess : uint8_t {
  // That is how systemd and Kubernetes hand secrets to a service.
  kIfRootOwns,
  // That is how Vault's agent, which runs as another user, hands over a token.
  kAlways,
};

// Returns the content without the white space at its end. The file may be a pipe. Returns
// InvalidArgument if the file cannot be read, is empty or too long, lies inside `protected_folder`,
// or is open to other users.
StatusOr<std::string> ReadSecretFile(const std::string& path, const std::string& protected_folder,
                                     GroupAccess group = GroupAccess::kIfRootOwns);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_KEYS_SECRET_FILE_H_
