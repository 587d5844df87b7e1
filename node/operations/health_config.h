// Reads the file of the setting `health-checks` (docs/health-checks.md).
#ifndef QUADRAFT_NODE_OPERATIONS_HEALTH_CONFIG_H_
#define QUADRAFT_NODE_OPERATIONS_HEALTH_CONFIG_H_

#include <cstddef>
#include <string_view>

#include "core/base/status.h"
#include "node/alerts/config.h"

namespace quadraft::node {

inline constexpr size_t kHealthChecksMax = 64;

// Replaces the checks of `config`, whose alerting rules they may name. Returns InvalidArgument with
// the line of the first error.
Status ReadHealthChecks(std::string_view text, alerts::Config* config);

}  // namespace quadraft::node

#endif  // QUADRAFT_NODE_OPERATIONS_HEALTH_CONFIG_H_
