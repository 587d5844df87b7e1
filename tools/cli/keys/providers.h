// Makes the provider of a master key from the text of --master-key or --backup-key
// (docs/key-providers.md).
//
//   QR_ASSIGN_OR_RETURN(auto provider, MakeKeyProvider("file:/run/keys/master", data_folder));
#ifndef QUADRAFT_TOOLS_CLI_KEYS_PROVIDERS_H_
#define QUADRAFT_TOOLS_CLI_KEYS_PROVIDERS_H_

#include <memory>
#include <string>
#include <string_view>

#include "core/base/status.h"
#include "core/keys/key_provider.h"

namespace quadraft::cli {

// `protected_folder` holds the data that the key protects, and may be empty or not exist yet. No
// file with a secret may lie inside it. This function reads the file of `file:`, and contacts no
// other provider. It returns InvalidArgument for every problem, and the message never repeats a
// text that might be a key.
StatusOr<std::unique_ptr<keys::KeyProvider>> MakeKeyProvider(std::string_view text,
                                                             const std::string& protected_folder);

// Returns a master key as `file:` reads it, which is 64 hexadecimal digits and a line end.
std::string MasterKeyText(const crypto::Key& key);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_KEYS_PROVIDERS_H_
