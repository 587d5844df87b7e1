// Reads the files that the settings of alerts, health checks and traces name. Errors say setting,
// file and line.
#ifndef QUADRAFT_TOOLS_CLI_SERVER_WATCH_OPTIONS_H_
#define QUADRAFT_TOOLS_CLI_SERVER_WATCH_OPTIONS_H_

#include <memory>
#include <string>
#include <vector>

#include "core/base/status.h"
#include "node/alerts/config.h"
#include "node/base/traces.h"
#include "tools/cli/server/start_options.h"

namespace quadraft::cli {

StatusOr<std::shared_ptr<const alerts::Config>> AlertsOf(const StartOptions& options);
// Returns a line for each receiver that is reached without TLS, which `profile strict` forbids.
std::vector<std::string> FindPlainReceivers(const alerts::Config& config);
StatusOr<node::TraceOptions> TracesOf(const StartOptions& options);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_SERVER_WATCH_OPTIONS_H_
