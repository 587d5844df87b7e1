// quadraft alerts: what fires, whether receivers are reached, and silences.
#ifndef QUADRAFT_TOOLS_CLI_ADMIN_ALERTS_H_
#define QUADRAFT_TOOLS_CLI_ADMIN_ALERTS_H_

#include <CLI/CLI.hpp>
#include <string>
#include <vector>

#include "tools/cli/common/commands.h"

namespace quadraft::cli {

struct AlertsOptions {
  ClientCommon common;
  std::string verb = "list";  // list rules test silence unsilence
  std::vector<std::string> names;
  std::string lasts = "1h";
  std::string comment;
  std::string output = "table";  // table json
};
void AddAlerts(CLI::App* app, const AddCommonOptions& common, AlertsOptions* options);
int RunAlerts(const AlertsOptions& options);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_ADMIN_ALERTS_H_
