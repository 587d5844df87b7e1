// Reads the parameters of operators' requests. Each error is InvalidArgument, and names the
// parameter.
#ifndef QUADRAFT_NODE_HTTP_PARAMETERS_H_
#define QUADRAFT_NODE_HTTP_PARAMETERS_H_

#include <cstdint>
#include <string_view>

#include "core/base/status.h"
#include "core/http/message.h"

namespace quadraft::node {

StatusOr<uint64_t> ParsePositive(std::string_view name, std::string_view text);
StatusOr<bool> ParseTrueOrFalse(std::string_view name, std::string_view text);
// Returns true if the query string has dry-run=true. It ignores other parameters.
StatusOr<bool> AsksForDryRun(const http::Request& request);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_HTTP_PARAMETERS_H_
