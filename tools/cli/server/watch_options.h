// Reads the files that the settings of alerts and traces name. Errors say setting, file and line.
#ifndef QUADRAFT_TOOLS_CLI_SERVER_WATCH_OPTIONS_H_
#define QUADRAFT_TOOLS_CLI_SERVER_WATCH_OPTIONS_H_

#include <memory>

#include "core/base/status.h"
#include "node/alerts/config.h"
#include "node/base/traces.h"
#include "tools/cli/server/start_options.h"

namespace quadraft::cli {

StatusOr<std::shared_ptr<const alerts::Config>> AlertsOf(const StartOptions& options);
StatusOr<node::TraceOptions> TracesOf(const StartOptions& options);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_SERVER_WATCH_OPTIONS_H_
