// The provider `transit:`, which calls `encrypt` and `decrypt` of the transit engine of Vault or
// OpenBao (docs/key-providers.md).
#ifndef QUADRAFT_TOOLS_CLI_KEYS_TRANSIT_PROVIDER_H_
#define QUADRAFT_TOOLS_CLI_KEYS_TRANSIT_PROVIDER_H_

#include <memory>
#include <string>

#include "core/keys/key_provider.h"

namespace quadraft::cli {

// `url` has the form https://HOST:PORT/MOUNT/KEY?token-file=PATH&ca=PATH&namespace=NAME.
StatusOr<std::unique_ptr<keys::KeyProvider>> MakeTransitProvider(
    const std::string& url, const std::string& protected_folder);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_KEYS_TRANSIT_PROVIDER_H_
