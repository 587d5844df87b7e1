// Who else may say who somebody is, as the settings have it: an identity provider, a directory,
// Kerberos, a command or a proxy.
#ifndef QUADRAFT_TOOLS_CLI_SERVER_LOGIN_SOURCES_H_
#define QUADRAFT_TOOLS_CLI_SERVER_LOGIN_SOURCES_H_

#include "core/base/status.h"
#include "node/auth/logins.h"
#include "tools/cli/server/start_options.h"

namespace quadraft::cli {

// InvalidArgument: settings that do not fit together, or a file that cannot be read. No server is
// asked.
Status SetLoginSources(const StartOptions& options, node::LoginOptions* logins);

}  // namespace quadraft::cli

#endif  // QUADRAFT_TOOLS_CLI_SERVER_LOGIN_SOURCES_H_
