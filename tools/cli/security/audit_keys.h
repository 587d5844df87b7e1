// Unlocks the keyring of a folder whose node may be running, for `quadraft audit --master-key`.
#ifndef QUADRAFT_TOOLS_CLI_SECURITY_AUDIT_KEYS_H_
#define QUADRAFT_TOOLS_CLI_SECURITY_AUDIT_KEYS_H_

#include <string>

#include "tools/cli/security/audit_folder.h"

namespace quadraft::cli {

// `master_key` names a provider, and `data` is the folder. Returns null if `master_key` is empty.
KeyringReader KeyringReaderOf(const std::string& master_key, const std::string& data);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_SECURITY_AUDIT_KEYS_H_
