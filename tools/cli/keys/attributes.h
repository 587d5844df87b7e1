// Reads the NAME=VALUE pairs of a provider's URI.
#ifndef QUADRAFT_TOOLS_CLI_KEYS_ATTRIBUTES_H_
#define QUADRAFT_TOOLS_CLI_KEYS_ATTRIBUTES_H_

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/status.h"

namespace quadraft::cli {

using ProviderAttributes = std::map<std::string, std::string>;

// Pairs are separated by ';', '?' or '&', and values are percent-encoded. Returns InvalidArgument
// for a name that is repeated or not `known`. No message repeats a value.
StatusOr<ProviderAttributes> ParseProviderAttributes(std::string_view text,
                                                     const std::vector<std::string>& known);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_KEYS_ATTRIBUTES_H_
