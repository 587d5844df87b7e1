// The providers `command:` and `pkcs11:`, which run a program for each key. The program gets `wrap`
// or `unwrap` as its last argument, reads one line, and prints one (docs/key-providers.md).
#ifndef QUADRAFT_TOOLS_CLI_KEYS_COMMAND_PROVIDER_H_
#define QUADRAFT_TOOLS_CLI_KEYS_COMMAND_PROVIDER_H_

#include <memory>
#include <string>

#include "core/keys/key_provider.h"

namespace quadraft::cli {

// `line` is a program with its arguments, as /bin/sh reads them.
StatusOr<std::unique_ptr<keys::KeyProvider>> MakeCommandProvider(const std::string& line);

// `attributes` is what follows "pkcs11:" in a URI of RFC 7512. The program `quadraft-pkcs11` loads
// the module, because modules link OpenSSL, whose symbols clash with BoringSSL's in this process.
StatusOr<std::unique_ptr<keys::KeyProvider>> MakePkcs11Provider(
    const std::string& attributes, const std::string& protected_folder);

// Returns true if the error goes back to a token that has refused the PIN.
bool IsWrongPin(const Status& status);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_KEYS_COMMAND_PROVIDER_H_
