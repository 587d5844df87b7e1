// The checks of a node's settings that go beyond the type of each value. PlanStart runs them, so
// `quadraft start` and `quadraft config check` judge a file alike. They create and change nothing.
#ifndef QUADRAFT_TOOLS_CLI_SERVER_START_CHECKS_H_
#define QUADRAFT_TOOLS_CLI_SERVER_START_CHECKS_H_

#include <string>
#include <vector>

#include "core/base/status.h"
#include "core/settings/setting.h"
#include "net/env/epoll_env.h"

namespace quadraft::cli {

// Returns InvalidArgument for the first address or file with which the node could not start. The
// message names the setting and where it was given. `env` was made from `settings`.
Status CheckStartable(const SettingsInForce& settings, const net::EpollOptions& env);

// Returns InvalidArgument with a list of all that `profile strict` misses in the settings and in
// the files that they name. Returns OK under the standard profile.
Status CheckProfile(const SettingsInForce& settings);

// Returns an error for each value with which a node starts and then does not work as meant.
std::vector<Status> FindMistakes(const SettingsInForce& settings, const net::EpollOptions& env);

// Returns whether a node has been started with this data folder before.
bool IsUsedFolder(const std::string& data);

// Puts the file and line, or the variable, of the first setting that `error` names as "--name" and
// that was given there in front of the message.
Status WithOrigin(const Status& error, const SettingsInForce& settings);

// Returns a warning for each QUADRAFT_ variable that the program does not know. `environment` is a
// null-terminated array of NAME=VALUE. The warnings never hold a value.
std::vector<std::string> FindUnknownVariables(const char* const* environment);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_SERVER_START_CHECKS_H_
