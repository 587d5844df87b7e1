// The common part of the providers whose master key stays outside this process. They exchange one
// line of text for another, in a call that blocks and therefore runs on a worker.
#ifndef QUADRAFT_TOOLS_CLI_KEYS_EXTERNAL_PROVIDER_H_
#define QUADRAFT_TOOLS_CLI_KEYS_EXTERNAL_PROVIDER_H_

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "core/keys/key_provider.h"

namespace quadraft::cli {

// A provider that takes longer than this for one call counts as silent.
inline constexpr std::chrono::seconds kProviderTimeout{30};

enum class KeyOperation : uint8_t {
  // The input is a key in base64, and the answer is its wrapping in printable ASCII.
  kWrap,
  // The input is such a wrapping, and the answer is the key in base64.
  kUnwrap,
};

// The function may run on any thread, and may outlive its provider. Its errors are those of
// core/keys/key_provider.h.
using KeyExchange = std::function<StatusOr<std::string>(KeyOperation, const std::string& input)>;

// Stored wrappings begin with `kind` and a colon. So a provider is never asked about the wrapping
// of another kind, for which it might report a failure that looks transient.
std::unique_ptr<keys::KeyProvider> MakeExternalProvider(std::string_view kind,
                                                        std::string_view description,
                                                        KeyExchange exchange);

// Makes a foreign error text fit for a log. The result is one short line of printable ASCII, in
// which every long run of base64 or hexadecimal digits is replaced, because it may be a key.
std::string SafeErrorText(std::string_view text);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_KEYS_EXTERNAL_PROVIDER_H_
