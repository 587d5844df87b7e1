// `quadraft start`: its flags, and the node that runs until it is told to stop.
#ifndef QUADRAFT_TOOLS_CLI_SERVER_START_H_
#define QUADRAFT_TOOLS_CLI_SERVER_START_H_

#include "net/env/epoll_env.h"
#include "net/env/pinning.h"
#include "node/node.h"
#include "tools/cli/server/setting_sources.h"
#include "tools/cli/server/start_options.h"

namespace CLI {
class App;
}

namespace quadraft::cli {

// Adds the subcommand, which fills `sources`.
void AddStart(CLI::App* app, SettingSources* sources);
// Returns the exit code, as the commands of tools/cli/common/commands.h do.
int RunStart(const SettingSources& sources);
// Does the same, and loads these files or folders before the node answers any client. If that
// fails, the node stops.
int RunStart(const SettingSources& sources, const std::vector<std::string>& load);

StatusOr<net::LogOptions> LogOptionsOf(const StartOptions& options);

// What a node is made of. InvalidArgument: no node can start with the settings. Files are only
// read.
struct StartPlan {
  net::EpollOptions env;
  node::NodeOptions node;
  std::vector<std::string> warnings;
  // Values that cannot work as meant (start_checks.h). Released programs started with them, so they
  // are an error of PlanStart only if the data folder is new. Otherwise they stand here and among
  // the warnings.
  std::vector<Status> mistakes;
  net::Pinning pinning;
  // The cores that the node has once it is pinned.
  uint64_t cores = 1;
};
StatusOr<StartPlan> PlanStart(const SettingsInForce& settings);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_SERVER_START_H_
